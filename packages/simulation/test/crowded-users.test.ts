import assert from 'node:assert/strict';
import type { Operations } from '@holdfast/client/internal';
import { formatToken, limits, TOKEN_SECRET_BYTES, type UserLimit, verifierOf } from '@holdfast/protocol';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { ClientProcess } from '../src/workload/native-client.ts';

const user = 'ann';
const limited = (prefix: string, whenFull: UserLimit['whenFull'] = 'drop-oldest') => ({
  user,
  userLimit: { sessions: 1, whenFull, prefix },
});
const login = (id: string, prefix: string) => ({ type: 'store', id, data: 1, ...limited(prefix) }) as const;

async function clientsOf(cluster: ScriptedCluster, isScoped: boolean) {
  const machines = [cluster.followers[0]?.machine ?? assert.fail()];
  const admin = new ClientProcess(cluster.world, machines);
  const token = formatToken('web', new Uint8Array(TOKEN_SECRET_BYTES));
  const rights = { name: 'web', role: 'app', prefix: 'web:', db: 0, validMs: null } as const;
  await cluster.complete(admin.call({ type: 'create-token', ...rights, ...verifierOf(Buffer.from(token)) }));
  const connect = () => new ClientProcess(cluster.world, machines, isScoped ? token : undefined).client;
  return { root: admin.client, connect };
}

for (const isScoped of [false, true]) {
  describe(`${isScoped ? 'a scoped' : 'an unscoped'} token's limit with a prefix, for a user with over 1,000 sessions under another`, () => {
    const [blog, shop, wiki] = ['web:blog:', 'web:shop:', 'web:wiki:'];
    let cluster: ScriptedCluster;
    let root: Operations;
    let client: Operations;
    let connect: () => Operations;
    beforeEach(async () => {
      cluster = await new ScriptedCluster().grow(3);
      ({ root, connect } = await clientsOf(cluster, isScoped));
      client = connect();
    });

    const crowd = (): Promise<unknown> =>
      Promise.all(Array.from({ length: limits.sessionsPerUserMax + 1 }, (_, i) => client.store(blog + i, 1, { user })));
    const counts = (...prefixes: string[]): Promise<number[]> =>
      cluster.complete(Promise.all(prefixes.map((prefix) => root.count({ prefix }))));

    async function crowdOut(...ids: string[]): Promise<void> {
      await cluster.complete(crowd());
      for (const id of ids) await cluster.complete(client.store(id, 1, { user }));
    }

    it('holds for simultaneous logins through every node and protocol', async () => {
      await crowdOut(`${shop}old`);
      await assert.rejects(cluster.complete(client.store(`${shop}new`, 1, limited(shop, 'reject'))), {
        code: 'USER_LIMIT',
      });
      const callers = [client, connect(), ...cluster.live.map(({ machine }) => cluster.requester(machine))];
      const logins = callers.flatMap((each, i) =>
        Array.from({ length: 10 }, (_, k) => each.store(`${shop}${i}:${k}`, 1, limited(shop))),
      );
      await cluster.complete(Promise.all(logins));
      assert.deepEqual(await counts(`${shop}old`, shop, blog), [0, 1, limits.sessionsPerUserMax + 1]);
    });

    for (const whenFull of ['drop-oldest', 'reject'] as const) {
      it(`holds with ${whenFull} if a session is regenerated during the login`, async () => {
        await crowdOut(`${shop}old`);
        const calls = [
          client.store(`${shop}new`, 1, limited(shop, whenFull)),
          root.execute({ type: 'regenerate', id: `${shop}old`, newId: `${shop}moved` }),
        ];
        const [, move] = await cluster.complete(Promise.allSettled(calls));
        assert.equal(move?.status, 'fulfilled');
        assert.deepEqual(await counts(`${shop}new`, `${shop}moved`), whenFull === 'reject' ? [0, 1] : [1, 0]);
      });
    }

    it('holds for each prefix of a transaction', async () => {
      await crowdOut(`${shop}old`, `${wiki}old`);
      await cluster.complete(client.txn({ thenDo: [shop, wiki].map((prefix) => login(`${prefix}new`, prefix)) }));
      assert.deepEqual(await counts(`${shop}old`, `${wiki}old`, `${shop}new`, `${wiki}new`), [0, 0, 1, 1]);
    });

    it("holds in a transaction with another user's limit without a prefix", async () => {
      await crowdOut(`${shop}old`);
      const outside = '\u00101:bob';
      for (const id of ['web:bob:old', outside]) await cluster.complete(root.store(id, 1, { user: 'bob' }));
      const thenDo = [login(`${shop}new`, shop), { ...login('web:bob:new', ''), user: 'bob' }];
      await cluster.complete(client.txn({ thenDo }));
      assert.deepEqual(await counts(`${shop}old`, shop, 'web:bob:', outside), [0, 1, 1, isScoped ? 1 : 0]);
    });

    for (const prefix of ['', blog]) {
      it(`holds in a transaction whose other branch limits too many sessions, with the prefix "${prefix}"`, async () => {
        await crowdOut(`${shop}old`);
        const [narrow, wide] = [login(`${shop}new`, shop), login(`${blog}new`, prefix)];
        await cluster.complete(client.txn({ thenDo: [narrow], elseDo: [wide] }));
        assert.deepEqual(await counts(`${shop}old`, `${shop}new`), [0, 1]);
      });
    }

    it('holds if the node has not seen those sessions when it proposes the login', async () => {
      await cluster.complete(client.store(`${shop}old`, 1, { user }));
      await cluster.complete(Promise.all([crowd(), client.store(`${shop}new`, 1, limited(shop))]));
      assert.deepEqual(await counts(`${shop}old`, `${shop}new`), [0, 1]);
    });
  });
}

describe("a scoped token's deletion, for a user whose index is full of sessions from another scope", () => {
  const deletions = {
    'by user': (client: Operations) => client.deleteByUser(user),
    'by user and prefix': (client: Operations) => client.deleteMatching({ user, prefix: 'web:' }),
  };
  for (const [name, logOut] of Object.entries(deletions)) {
    it(`${name} finds a session that is regenerated meanwhile`, async () => {
      const cluster = await new ScriptedCluster().grow(3);
      const { root, connect } = await clientsOf(cluster, true);
      const client = connect();
      const others = Array.from({ length: limits.sessionsPerUserMax }, (_, i) => root.store(`api:${i}`, 1, { user }));
      await cluster.complete(Promise.all(others));
      for (const id of ['web:idle', 'web:old']) await cluster.complete(client.store(id, 1, { user }));
      const move = { type: 'regenerate', id: 'web:old', newId: 'web:moved' } as const;
      const [deleted] = await cluster.complete(Promise.all([logOut(client), root.execute(move)]));
      assert.deepEqual([deleted, await cluster.complete(root.count())], [2, others.length]);
      const again = await cluster.complete(client.execute({ type: 'delete-by-user', user }));
      assert.deepEqual(again, { deleted: 0, left: 0 });
    });
  }
});
