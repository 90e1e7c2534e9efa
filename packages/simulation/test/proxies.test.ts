import assert from 'node:assert/strict';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { ProxyMachine } from '../src/proxies/proxy-machine.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';
import { checkUntil } from './run-seeds.ts';

describe('simulated proxies', function () {
  this.timeout(600_000);

  it('serve the mix through their own crashes and partitions', async () => {
    await checkUntil(
      { workload: 'strings', nodes: 1, seconds: 10, faults: ['proxy-crash', 'proxy-partition'] },
      { proxyClients: 10, compromisedProxyClients: 1, proxyCrashes: 3, proxyPartitions: 3 },
    );
  });

  it('deliver the messages of several tokens, although the replies to their retries are lost', async () => {
    await checkUntil(
      { workload: 'notifications', nodes: 1, proxies: 2, seconds: 2, faults: ['lost-reply'], thresholds: [] },
      { owedMessages: 5, tenantLogins: 5, interruptedRetries: 1 },
    );
  });

  it('abandon the saves of clients that have gone on to log out', async () => {
    await checkUntil(
      { workload: 'late-writes', nodes: 3, proxies: 1, seconds: 10, faults: [] },
      { abandonedProxyWrites: 3, unknownProxyWrites: 1 },
    );
  });
});

describe('a proxy that reaches the cluster only in the middle of a pipeline', () => {
  for (const first of [['SELECT', '1'], ['MULTI'], ['WATCH', 'key']]) {
    it(`runs no command that relies on a refused ${first[0]}`, async () => {
      const cluster = await VirtualCluster.start({ nodes: 1 });
      const { machine } = cluster.leader ?? assert.fail('no leader');
      const proxy = new ProxyMachine(cluster.world, 'p1', [machine.hostAddress]);
      cluster.world.network.setLink(proxy.name, machine.name, 'broken');
      proxy.start();
      await cluster.until(() => proxy.redisListener !== undefined);
      const client = connectRedis(proxy);
      const [refusal, write] = [client.send(...first), client.send('SET', 'key', 'value')];
      assert.match(String(await cluster.complete(refusal)), /cannot authenticate this connection now/);
      cluster.world.network.heal();
      assert.equal(await cluster.complete(write), undefined);
      assert.equal(await cluster.complete(connectRedis(proxy).send('GET', 'key')), null);
    });
  }
});
