import assert from 'node:assert/strict';
import { ScriptedCluster, type ScriptedNode } from '../../../test-kit/src/scripted-cluster.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';

const DAY_MS = 86_400_000;

describe('a wall clock and an uptime that jump together, as after a sleep', () => {
  let cluster: ScriptedCluster;
  const send = ({ machine }: ScriptedNode, ...args: unknown[]) =>
    cluster.complete(connectRedis(machine).send(...args.map(String)));

  /** Sets a key, and returns a check that it has aged by true time. */
  async function setKey(node: ScriptedNode, key: string): Promise<() => Promise<void>> {
    // A request that meets the jump may time out.
    if ((await send(node, 'SET', key, 1, 'PX', DAY_MS / 2).catch(String)) !== 'OK')
      assert.equal(await send(node, 'SET', key, 1, 'PX', DAY_MS / 2), 'OK');
    const endsAtMs = cluster.nowMs + DAY_MS / 2;
    return async () => {
      for (const each of cluster.live) {
        const errorMs = Number(await send(each, 'PTTL', key)) - (endsAtMs - cluster.nowMs);
        assert.ok(Math.abs(errorMs) < 2_000, `the TTL of ${key} is off by ${errorMs} ms`);
      }
    };
  }

  for (const byMs of [8_000, DAY_MS])
    for (const role of ['leader', 'next leader'])
      it(`shorten no TTL if only the ${role} sees the jump of ${byMs} ms`, async () => {
        cluster = await new ScriptedCluster({ redis: true }).grow(3);
        const leader = cluster.needLeader();
        const node = role === 'leader' ? leader : (cluster.followers[0] ?? assert.fail());
        const checkEarlier = await setKey(leader, 'earlier');
        node.machine.clock.jump(byMs);
        node.machine.clock.jumpUptime(byMs);
        if (node !== leader) leader.replica.raft.transferLeader(node.replica.raft.id);
        const checkLater = await setKey(node, 'later');
        await cluster.run(5_000);
        await checkEarlier();
        await checkLater();
      });

  for (const size of [1, 3])
    it(`age the sessions if all of ${size} nodes have slept`, async () => {
      cluster = await new ScriptedCluster({ redis: true }).grow(size);
      const leader = cluster.needLeader();
      const checkEarlier = await setKey(leader, 'earlier');
      const wakes = cluster.live.map(({ machine }) => machine.sleep());
      await cluster.run(120_000);
      for (const wake of wakes) wake();
      const checkLater = await setKey(leader, 'later');
      await checkEarlier();
      await checkLater();
    });
});
