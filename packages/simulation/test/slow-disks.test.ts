import assert from 'node:assert/strict';
import { clientOn, machineIn, startCluster } from './recovery-trial.ts';

describe('a native client of a cluster whose disks are all slow', () => {
  for (const role of ['leader', 'follower'] as const)
    it(`completes every write through a ${role}, although each takes seconds`, async () => {
      const cluster = await startCluster({ redis: false });
      const { client } = clientOn(cluster, machineIn(cluster, role), { timeoutMs: 5_000, leaderWrites: false });
      await cluster.complete(client.store('first', 0));
      for (const [at, { diskHealth }] of cluster.machines.entries()) diskHealth.syncMs = () => 900 + 70 * at;
      const failures: string[] = [];
      const writes: Promise<unknown>[] = [];
      for (let at = 0; at < 600; at += 1) {
        writes.push(client.store(`s${at}`, at).catch(({ code }) => failures.push(code)));
        if (at % 5 === 0) await cluster.run(100);
      }
      await cluster.complete(Promise.all(writes));
      assert.equal(failures.length, 0, [...new Set(failures)].join());
    });
});
