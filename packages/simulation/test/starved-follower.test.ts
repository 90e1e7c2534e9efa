import assert from 'node:assert/strict';
import { encodeValue, storeCommand } from '@holdfast/protocol';
import { ScriptedCluster, type ScriptedNode } from '../../../test-kit/src/scripted-cluster.ts';
import { ProxyMachine } from '../src/proxies/proxy-machine.ts';
import { connectRedis, type RedisServer } from '../src/redis/simulated-socket.ts';
import { ClientProcess } from '../src/workload/native-client.ts';

for (const route of ['a proxy', 'the native client']) {
  describe(`a save that ${route} sends through a starved follower`, () => {
    let cluster: ScriptedCluster;
    let leader: ScriptedNode;
    let follower: ScriptedNode;
    /** Resolves with whether the save was acknowledged. */
    let save: (timeoutMs?: number) => Promise<boolean>;

    const sendCommand = (server: RedisServer, ...command: string[]) =>
      cluster.complete(connectRedis(server).send(...command));

    beforeEach(async () => {
      cluster = await new ScriptedCluster({ redis: true, turnMsMax: 0.5, tickMs: 200 }).grow(3);
      leader = cluster.needLeader();
      follower = cluster.followers[0] ?? assert.fail();
      if (route === 'the native client') {
        const client = new ClientProcess(cluster.world, [follower.machine]);
        await cluster.complete(client.call({ type: 'get', id: 's', stale: false }));
        save = async (timeoutMs) => (await client.call(storeCommand('s', encodeValue(1), {}), timeoutMs)).ok;
        return;
      }
      const proxy = new ProxyMachine(cluster.world, 'p1', [follower.machine.hostAddress]);
      for (const { name } of cluster.machines) {
        if (name !== follower.machine.name) cluster.world.network.setLink(proxy.name, name, 'broken');
      }
      proxy.start();
      await cluster.until(() => proxy.redisListener !== undefined);
      await sendCommand(proxy, 'GET', 's');
      save = async (timeoutMs) => {
        const client = connectRedis(proxy);
        if (timeoutMs !== undefined) cluster.world.scheduler.after(timeoutMs, () => client.end());
        return (await client.send('SET', 's', 'ann')) === 'OK';
      };
    });

    /** The follower runs for 10 ms after each pause. */
    function starve(pauseMs: number, pauses: number): void {
      const incarnation = follower.machine.incarnation ?? assert.fail();
      incarnation.pause();
      cluster.world.scheduler.after(pauseMs, () => incarnation.resume());
      if (pauses > 1) cluster.world.scheduler.after(pauseMs + 10, () => starve(pauseMs, pauses - 1));
    }

    for (const pauseMs of [130, 230, 330, 480]) {
      for (const pauses of [1, 6]) {
        it(`undoes no logout if its proposals are held, with ${pauses} × ${pauseMs} ms of pauses`, async () => {
          cluster.holds = (from, _, { type }) => from === follower.nodeId && type === 'MsgProp';
          starve(pauseMs, pauses);
          void save(1_000);
          await cluster.run(1_005);
          assert.equal(await sendCommand(leader.machine, 'DEL', 's'), 0);
          cluster.release();
          await cluster.run(4_000);
          assert.equal(await sendCommand(leader.machine, 'EXISTS', 's'), 0);
        });
      }

      it(`succeeds with the default timeout, 300 ms from the leader and with pauses of ${pauseMs} ms`, async () => {
        cluster.world.network.link(follower.machine.name, leader.machine.name).lagMs = () => 300;
        starve(pauseMs, 6);
        const saved = save();
        await cluster.run(pauseMs + 350);
        assert.equal(await sendCommand(leader.machine, 'EXISTS', 's'), 1, 'the first proposal is accepted');
        assert.equal(await cluster.complete(saved), true);
      });
    }
  });
}
