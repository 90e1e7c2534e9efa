/** Who ended a session and why, through each listener. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { holdfast } from '../../src/cluster-process.ts';
import { EmbeddedCluster, type TokenHolder } from './embedded-cluster.ts';

describe('the token and the reason of an ending', () => {
  const cluster = new EmbeddedCluster();
  const REASON = '<b>"ticket" é&4711</b>';
  const query = `reason=${encodeURIComponent(REASON)}`;
  let shop: TokenHolder;
  let logins = 0;
  before(async () => {
    await cluster.start(2);
    shop = await cluster.createToken('shop', { role: 'app', prefix: 'shop:' });
  });
  after(() => cluster.stop());

  async function logIn() {
    const [id, user] = [`shop:${++logins}`, `user${logins}`];
    const { revision } = await shop.native.store(id, 1, { user, tags: ['address:192.0.2.7'] });
    return { id, user, revision };
  }
  type Login = Awaited<ReturnType<typeof logIn>>;

  async function runCommand(...args: string[]) {
    await using scratch = await temporaryDirectory();
    const tokenFile = join(scratch.path, 'token');
    await writeFile(tokenFile, cluster.rootSecret, { mode: 0o600 });
    return await holdfast([...args, '--node', cluster.nodes[0]?.address ?? '', '--token-file', tokenFile]);
  }

  /** Checks the history's row and the event. */
  async function assertEnded({ user, revision }: Login, by: string, reason: string | null): Promise<void> {
    const [row, ...others] = (await cluster.root.http(`GET /v1/history?user=${user}`)).json.items;
    assert.deepEqual([row.by, row.reason, row.user, row.addresses, others], [by, reason, user, ['192.0.2.7'], []]);
    assert.ok(row.description.includes(`by ${by}`), row.description);
    await using watch = cluster.root.native.watch({ user, fromRevision: revision + 1 });
    const { value: event } = await watch.next();
    assert.deepEqual([event?.type, event?.cause, event?.by, event?.reason], ['delete', row.cause, by, reason]);
  }

  const options = { reason: REASON };
  const limit = { sessions: 1, whenFull: 'drop-oldest' } as const;
  const withReason: Record<string, (login: Login) => Promise<unknown>> = {
    delete: ({ id }) => shop.native.delete(id, options),
    take: ({ id }) => shop.native.take(id, options),
    txn: ({ id }) => shop.native.txn({ thenDo: [{ type: 'delete', ids: [id] }] }, options),
    deleteByUser: ({ user }) => shop.native.deleteByUser(user, options),
    deleteMatching: ({ user }) => shop.native.deleteMatching({ user, tag: 'address:192.0.2.7' }, options),
    'a store over a limit': ({ id, user }) => shop.native.store(`${id}+`, 1, { user, userLimit: limit, ...options }),
    'a save over a limit': async ({ id, user }) => {
      const { revision } = await shop.native.store(`${id}+`, {});
      await shop.native.save(`${id}+`, revision, {}, { labels: { user, userLimit: limit }, ...options });
    },
    'DELETE of a session': ({ id }) => shop.http(`DELETE /v1/sessions/${id}?${query}`),
    'DELETE with a revision': ({ id, revision }) =>
      shop.http(`DELETE /v1/sessions/${id}?ifRevision=${revision}&${query}`),
    'DELETE of a user': ({ user }) => shop.http(`DELETE /v1/sessions?user=${user}&db=0&${query}`),
    'POST /v1/delete': ({ id }) => shop.http(`POST /v1/delete?${query}`, { ids: [id] }),
    'POST of take': ({ id }) => shop.http(`POST /v1/sessions/${id}/take?${query}`),
    'POST /v1/txn': ({ id }) =>
      shop.http(`POST /v1/txn?${query}`, JSON.parse(`{"then": [{"type": "delete", "ids": ["${id}"]}]}`)),
    'SESSION.END': ({ id }) => shop.redis.call('SESSION.END', id, 'REASON', REASON),
    'SESSION.DELUSER': ({ user }) => shop.redis.call('SESSION.DELUSER', user, 'REASON', REASON),
  };
  for (const [way, end] of Object.entries(withReason)) {
    it(`are recorded for ${way}`, async () => {
      const login = await logIn();
      await end(login);
      await assertEnded(login, 'shop', REASON);
    });
  }

  const withoutReason: Record<string, (login: Login) => Promise<unknown>> = {
    DEL: ({ id }) => shop.redis.del(id),
    'a script': ({ id }) => shop.redis.eval("return redis.call('del', KEYS[1])", 1, id),
    'an EXPIRE in the past': ({ id }) => shop.redis.multi().expire(id, -1).exec(),
    FLUSHDB: () => shop.redis.flushdb(),
  };
  for (const [way, end] of Object.entries(withoutReason)) {
    it(`names the token of ${way}`, async () => {
      const login = await logIn();
      await end(login);
      await assertEnded(login, 'shop', null);
    });
  }

  it('are recorded for the command line', async () => {
    const [first, second] = [await logIn(), await logIn()];
    await runCommand('delete', first.id, '--reason', REASON);
    await runCommand('delete', '--user', second.user, '--reason', REASON);
    for (const login of [first, second]) await assertEnded(login, 'root', REASON);
  });

  it('are those of the first attempt of a write', async () => {
    const login = await logIn();
    const requestId = `${randomBytes(16).toString('hex')}:1`;
    for (const reason of ['first', 'second']) {
      const { json } = await shop.http(`DELETE /v1/sessions/${login.id}?requestId=${requestId}&reason=${reason}`);
      assert.equal(json.deleted, 1);
    }
    await assertEnded(login, 'shop', 'first');
  });

  it("show an operator's token, even if the operator gives the reason of a logout", async () => {
    const [login, alice] = [await logIn(), await cluster.createToken('alice', { role: 'app' })];
    assert.equal(await alice.httpStatus('DELETE', `/v1/sessions/${login.id}?by=shop`), 400);
    await alice.native.delete(login.id, { reason: 'logout', ...{ by: 'shop', actor: { by: 'shop' } } });
    await assertEnded(login, 'alice', 'logout');
  });

  it("explain a package's reason, and only quote the same word from the command line or HTTP", async () => {
    const [first, second, third] = [await logIn(), await logIn(), await logIn()];
    await shop.redis.call('SESSION.END', first.id, 'REASON', 'logout ');
    await shop.http(`DELETE /v1/sessions/${second.id}?reason=logout`);
    await runCommand('delete', third.id, '--reason', 'logout');
    for (const [login, by, description] of [
      [first, 'shop', 'logged out (by shop)'],
      [second, 'shop', 'ended by shop: "logout"'],
      [third, 'root', 'ended by root: "logout"'],
    ] as const) {
      await assertEnded(login, by, 'logout');
      assert.equal(
        (await cluster.root.http(`GET /v1/history?user=${login.user}`)).json.items[0].description,
        description,
      );
    }
    assert.match((await runCommand('history', '--user', third.user)).stdout, /ended by root: 'logout'/);
  });

  it('refuse a bad reason before anything is deleted', async () => {
    const { id, user } = await logIn();
    for (const reason of ['', 'x'.repeat(101), 'two\nlines']) {
      const refusal = { code: 'VALIDATION', message: /the reason/ };
      await assert.rejects(shop.native.delete(id, { reason }), refusal);
      await assert.rejects(shop.native.deleteMatching({ prefix: id }, { reason }), refusal);
      await assert.rejects(cluster.nodes[0]?.client().deleteByUser(user, { reason }) ?? assert.fail(), refusal);
      const { status, json } = await shop.http(`DELETE /v1/sessions?user=${user}&reason=${encodeURIComponent(reason)}`);
      assert.deepEqual([status, /the reason/.test(json.error.message)], [400, true]);
    }
    const { code, stderr } = await runCommand('delete', '--user', user, '--reason', '\u001b[2J');
    assert.deepEqual(
      [code, /the reason .* is not printable/.test(stderr), stderr.includes('\u001b')],
      [2, true, false],
    );
    // A reason is no filter.
    assert.equal(await shop.httpStatus('DELETE', '/v1/sessions?reason=all'), 400);
    assert.notEqual(await shop.native.meta(id), undefined);
  });
});
