import assert from 'node:assert/strict';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { ProxyMachine } from '../src/proxies/proxy-machine.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';

describe('an unchanged save under a policy with touch-after', function () {
  this.timeout(600_000);
  const save = (value: string) => ['SET', 'session', value, 'EX', '10000'];
  let cluster: VirtualCluster;
  const nodes = () => cluster.machines.filter(({ node }) => node !== undefined);

  beforeEach(async () => {
    cluster = await VirtualCluster.start({ nodes: 3 });
    const policy = { type: 'set-policy', pattern: '*', db: 0, stayDeletedMs: 60_000, touchAfterPercent: 1 } as const;
    await cluster.complete(cluster.requester(nodes()[0] ?? assert.fail()).execute(policy));
  });

  it('counts as a request and as a skip', async () => {
    const machine = nodes()[0] ?? assert.fail();
    const { meter } = cluster.requester(machine).service;
    await cluster.run(100);
    const before = meter.done.writes;
    for (const _ of ['written', 'skipped']) {
      await cluster.complete(connectRedis(machine).send(...save('old')));
      await cluster.run(100);
    }
    assert.equal(meter.done.writes - before, 2);
    assert.equal(machine.node?.replica.machine.policies.all[0]?.skippedTotal, 1);
  });

  it('does not overwrite a change that arrives during its read, however long that takes', async () => {
    const leader = cluster.leader?.machine ?? assert.fail();
    const proxy = new ProxyMachine(cluster.world, 'p1', [leader.hostAddress]);
    proxy.start();
    await cluster.until(() => proxy.redisListener !== undefined);
    for (const server of [...nodes(), proxy]) {
      for (const [pauseMs, isAbsolute] of [[0], [30], [300], [300, true]] as const) {
        const [reader, writer] = [connectRedis(server), connectRedis(server)];
        await cluster.complete(Promise.all([reader.send(...save('old')), writer.send('PING')]));
        const expiresAt = await cluster.complete(reader.send('PEXPIRETIME', 'session'));
        await cluster.run(1_500);
        const paused = nodes().filter((machine) => machine !== (server === proxy ? leader : server));
        for (const { incarnation } of paused) incarnation?.pause();
        const first = reader.send(...(isAbsolute ? ['SET', 'session', 'old', 'PXAT', `${expiresAt}`] : save('old')));
        await cluster.run(Math.min(pauseMs, 10));
        const second = writer.send(...save('new'));
        await cluster.run(pauseMs);
        for (const { incarnation } of paused) incarnation?.resume();
        await cluster.complete(Promise.all([first, second]));
        assert.equal(await cluster.complete(reader.send('GET', 'session')), 'new', `${server.who}, ${pauseMs} ms`);
      }
    }
  });
});
