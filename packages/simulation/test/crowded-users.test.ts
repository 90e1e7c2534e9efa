import assert from 'node:assert/strict';
import type { Operations } from '@holdfast/client/internal';
import { limits, type UserLimit } from '@holdfast/protocol';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { ClientProcess } from '../src/workload/native-client.ts';

describe('a limit with a prefix, for a user with over 1,000 sessions under another', () => {
  const user = 'ann';
  const limited = (prefix: string, whenFull: UserLimit['whenFull'] = 'drop-oldest') => ({
    user,
    userLimit: { sessions: 1, whenFull, prefix },
  });
  let cluster: ScriptedCluster;
  let client: Operations;
  beforeEach(async () => {
    cluster = await new ScriptedCluster().grow(3);
    client = new ClientProcess(cluster.world, [cluster.followers[0]?.machine ?? assert.fail()]).client;
  });

  const crowd = (): Promise<unknown> =>
    Promise.all(
      Array.from({ length: limits.sessionsPerUserMax + 1 }, (_, i) => client.store(`blog:${i}`, 1, { user })),
    );
  const counts = (...prefixes: string[]): Promise<number[]> =>
    cluster.complete(Promise.all(prefixes.map((prefix) => client.count({ user, prefix }))));

  it('holds for simultaneous logins through every node and protocol', async () => {
    await cluster.complete(crowd().then(() => client.store('shop:old', 1, { user })));
    await assert.rejects(cluster.complete(client.store('shop:new', 1, limited('shop:', 'reject'))), {
      code: 'USER_LIMIT',
    });
    const callers = [client, ...cluster.live.map(({ machine }) => cluster.requester(machine))];
    await cluster.complete(Promise.all(callers.map((each, i) => each.store(`shop:${i}`, 1, limited('shop:')))));
    assert.deepEqual(await counts('shop:old', 'shop:', 'blog:'), [0, 1, limits.sessionsPerUserMax + 1]);
  });

  it('holds for each prefix of a transaction', async () => {
    await cluster.complete(crowd());
    for (const id of ['shop:old', 'wiki:old']) await cluster.complete(client.store(id, 1, { user }));
    const thenDo = ['shop:', 'wiki:'].map(
      (prefix) => ({ type: 'store', id: `${prefix}new`, data: 1, ...limited(prefix) }) as const,
    );
    await cluster.complete(client.txn({ thenDo }));
    assert.deepEqual(await counts('shop:old', 'wiki:old', 'shop:new', 'wiki:new'), [0, 0, 1, 1]);
  });

  it('holds if the node has not seen those sessions when it proposes the login', async () => {
    await cluster.complete(client.store('shop:old', 1, { user }));
    const others = crowd();
    await cluster.complete(Promise.all([others, client.store('shop:new', 1, limited('shop:'))]));
    assert.deepEqual(await counts('shop:old', 'shop:new'), [0, 1]);
  });
});
