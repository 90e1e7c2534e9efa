import assert from 'node:assert/strict';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { ProxyMachine } from '../src/proxies/proxy-machine.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';

describe('a proxy whose path to its node slows down', () => {
  it('moves although its own process pauses briefly every second', async () => {
    const cluster = await new ScriptedCluster({ redis: true }).grow(3);
    const { machine } = cluster.followers[0] ?? assert.fail();
    const proxy = new ProxyMachine(cluster.world, 'p1', [machine.hostAddress]);
    proxy.start();
    await cluster.until(() => proxy.redisListener !== undefined);
    const read = () => connectRedis(proxy).send('GET', 'key');
    await cluster.complete(read());
    const slowSinceMs = cluster.nowMs;
    cluster.world.network.link(machine.name, 'p1').lagMs = () => Math.min(1_500, 0.3 * (cluster.nowMs - slowSinceMs));
    for (let step = 1; step <= 80; step++) {
      void read();
      if (step % 9 === 0) proxy.incarnation?.pause();
      await cluster.run(110);
      if (step % 9 === 0) proxy.incarnation?.resume();
    }
    const sentAtMs = cluster.nowMs;
    await cluster.complete(read());
    assert.ok(cluster.nowMs - sentAtMs < 100, `a read takes ${cluster.nowMs - sentAtMs} ms`);
  });
});
