import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { ProxyMachine } from '../src/proxies/proxy-machine.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';

describe('the Redis Cluster that a proxy describes', () => {
  for (const fault of ['killed', 'frozen']) {
    it(`stays the same when the leader is ${fault}, and then the quorum is lost`, async () => {
      const cluster = await new ScriptedCluster({ redis: true }).grow(3);
      const proxy = new ProxyMachine(cluster.world, 'p1', [cluster.needLeader().machine.hostAddress]);
      proxy.isClusterMode = true;
      proxy.start();
      await cluster.until(() => proxy.redisListener !== undefined);
      // Cluster clients refresh their topology on new connections.
      const send = (line: string) => cluster.complete(connectRedis(proxy).send(...line.split(' ')));
      const topology = async () => [
        await send('CLUSTER SLOTS'),
        await send('CLUSTER NODES'),
        await send('CLUSTER INFO'),
      ];
      const before = await topology();
      assert.match(String(before), /^0,16383,p1,6379,.*cluster_state:ok/s);
      await cluster.run(2_000);
      const [{ machine }, follower] = [cluster.needLeader(), cluster.followers[0] ?? assert.fail()];
      if (fault === 'killed') machine.kill();
      else machine.incarnation?.pause();
      assert.deepEqual(await topology(), before);
      assert.deepEqual([await send('MSET a 1 b 2'), await send('MGET a b')], ['OK', ['1', '2']]);
      follower.machine.kill();
      await cluster.run(2_000);
      assert.deepEqual(await topology(), before);
      assert.match(String(await send('GET a')), /^Error: CLUSTERDOWN /);
    });
  }

  it('replies CLUSTERDOWN only if a client may repeat the whole pipeline', async () => {
    const cluster = await new ScriptedCluster({ redis: true }).grow(3);
    const proxy = new ProxyMachine(cluster.world, 'p1', [cluster.needLeader().machine.hostAddress]);
    proxy.isClusterMode = true;
    proxy.start();
    await cluster.until(() => proxy.redisListener !== undefined);
    const codes = async (...lines: string[]): Promise<string> => {
      const client = connectRedis(proxy);
      const replies = await Promise.all(lines.map((line) => client.send(...line.split(' '))));
      return replies.map((reply) => /^(?:Error: )?(\S+)/.exec(String(reply))?.[1]).join(' ');
    };
    assert.equal(await cluster.complete(codes('SET k 1')), 'OK');
    for (const [lines, expected] of [
      [['WATCH k'], 'CLUSTERDOWN'],
      [['INCR k', 'WATCH k'], '2 ERR'],
      [['WATCH k', 'INCR k'], 'ERR 3'],
    ] as const) {
      assert.equal(
        await withThresholds({ 'replica.pendingReadsMax': 0 }, () => cluster.complete(codes(...lines))),
        expected,
      );
      await cluster.run(5_000);
    }
    for (const { machine } of cluster.followers) machine.kill();
    await cluster.run(2_000);
    const replies = await cluster.complete(Promise.all(['GET k', 'DBSIZE', 'INCR k'].map((line) => codes(line))));
    // The outcome of the write is unknown, so no client may repeat it.
    assert.deepEqual(replies, ['CLUSTERDOWN', 'CLUSTERDOWN', 'ERR']);
  });
});
