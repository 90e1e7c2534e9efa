import assert from 'node:assert/strict';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';

describe('an unchanged save under a policy with touch-after', function () {
  this.timeout(120_000);

  it('does not overwrite a change that arrives during its read, and counts as a request', async () => {
    const cluster = await VirtualCluster.start({ nodes: 3 });
    const policy = { type: 'set-policy', pattern: '*', db: 0, stayDeletedMs: 60_000, touchAfterPercent: 1 } as const;
    await cluster.complete(cluster.requester(cluster.machines[0] ?? assert.fail()).execute(policy));
    for (const machine of cluster.machines.filter(({ node }) => node !== undefined)) {
      const [reader, writer] = [connectRedis(machine), connectRedis(machine)];
      const { meter } = cluster.requester(machine).service;
      const requests = (): number => [...meter.byToken.values()].reduce((sum, { ok }) => sum + ok, 0);
      await cluster.complete(reader.send('SET', 'k', 'old', 'EX', '10000'));
      await cluster.run(100);
      const before = requests();
      const saves = [reader.send('SET', 'k', 'old', 'EX', '10000'), writer.send('SET', 'k', 'new', 'EX', '10000')];
      await cluster.complete(Promise.all(saves));
      await cluster.run(100);
      assert.equal(requests() - before, 2);
      assert.equal(machine.node?.replica.machine.policies.all[0]?.skippedTotal, 1);
      assert.equal(await cluster.complete(reader.send('GET', 'k')), 'new');
    }
  });
});
