import assert from 'node:assert/strict';
import { decodeBatch } from '@holdfast/protocol';
import type { Machine } from '../src/cluster/machine.ts';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';

describe("a write's token and reason in virtual time", () => {
  let cluster: VirtualCluster;
  let leader: Machine;
  let follower: Machine;

  async function start(): Promise<void> {
    cluster = await VirtualCluster.start();
    leader = cluster.leader?.machine ?? assert.fail();
    follower = cluster.running.find(({ machine }) => machine !== leader)?.machine ?? assert.fail();
    await cluster.complete(cluster.requester(leader).store('a', 1, { user: 'ann' }));
    await cluster.settle();
  }

  const logOut = () => cluster.requester(follower, 20_000).delete('a', { reason: 'ticket 4711' });

  async function assertRecorded(expected: readonly [string | null, string | null]): Promise<void> {
    for (const { machine } of cluster.running) {
      const { items } = await cluster.complete(cluster.requester(machine).endedSessions('ann'));
      assert.deepEqual(
        items.map(({ by, reason }) => [by, reason]),
        [expected],
      );
    }
  }

  it('pass through a peer', async () => {
    await start();
    cluster.world.network.setLink(leader.name, follower.name, 'lossy');
    // The first write finds the local replica unavailable.
    await cluster.complete(cluster.requester(follower).store('other', 1));
    const { forwardedFrames } = cluster.world.counts;
    assert.equal(await cluster.complete(logOut()), 1);
    assert.ok(cluster.world.counts.forwardedFrames > forwardedFrames);
    cluster.world.network.heal();
    await cluster.settle();
    await assertRecorded(['root', 'ticket 4711']);
  });

  it('outlast a change of leader', async () => {
    await start();
    const deleted = logOut();
    leader.kill();
    assert.equal(await cluster.complete(deleted), 1);
    await assertRecorded(['root', 'ticket 4711']);
  });

  it('are left out of the log entry of a SET, and only the name of the token is in that of a DEL', async () => {
    const lines = ['SET k v', 'SET k v EX 60', 'SET n v NX', 'MSET x 1 y 2', 'HSET h f v', 'EXPIRE k 90', 'DEL k'];
    await start();
    const redis = connectRedis(leader);
    const { machine } = leader.node?.replica ?? assert.fail();
    const apply = machine.apply.bind(machine);
    const actors: unknown[] = [];
    machine.apply = (entry, ...rest) => {
      const identity = entry.payload.length > 0 ? decodeBatch(entry.payload).commands[0]?.identity : undefined;
      if (identity !== undefined) actors.push(identity.actor && [identity.actor.by, identity.actor.reason ?? null]);
      return apply(entry, ...rest);
    };
    for (const line of lines) await cluster.complete(redis.send(...line.split(' ')));
    assert.deepEqual(actors, [...new Array(6).fill(undefined), ['local', null]]);
  });
});
