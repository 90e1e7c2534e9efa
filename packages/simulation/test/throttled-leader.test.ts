import assert from 'node:assert/strict';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { ProxyMachine } from '../src/proxies/proxy-machine.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';
import { machineIn } from './recovery-trial.ts';

describe('a leader that is paused again before each tick, and cannot hand over,', () => {
  it("proposes a proxy's writes as soon as it has caught up", async () => {
    const cluster = new VirtualCluster({ redis: true });
    for (const { config } of cluster.machines) Object.assign(config, { slowNodePolicy: 'report' });
    cluster.operator.bootstrap();
    await cluster.settle();
    const leader = machineIn(cluster, 'leader');
    const proxy = new ProxyMachine(cluster.world, 'p1', [leader.hostAddress]);
    proxy.start();
    await cluster.run(500);
    const replies: Promise<unknown>[] = [connectRedis(proxy).send('SET', 'first', 'value')];
    await cluster.run(500);
    for (let period = 0; period < 25; period++) {
      leader.incarnation?.pause();
      replies.push(connectRedis(proxy).send('SET', `key${period}`, 'value'));
      // Replicating another client's write prevents an election.
      void cluster.requester(machineIn(cluster, 'follower')).store('other', period);
      await cluster.run(450);
      leader.incarnation?.resume();
      // A catch-up then ends in the middle of every second run.
      await cluster.run(12);
    }
    assert.equal(machineIn(cluster, 'leader').name, leader.name);
    assert.deepEqual(new Set((await cluster.complete(Promise.all(replies))).map(String)), new Set(['OK']));
  });
});
