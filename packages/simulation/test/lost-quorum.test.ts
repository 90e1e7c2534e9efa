import assert from 'node:assert/strict';
import { WALL_START_MS } from '../src/cluster/machine-clock.ts';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { destroyQuorum, recoverCluster } from '../src/faults/lost-quorum.ts';
import { checkUntil } from './run-seeds.ts';

describe('a simulated cluster that loses its quorum', () => {
  it('is recovered through crashes, from a complete survivor and from one that lags', async function () {
    this.timeout(600_000);
    const options = {
      workload: 'sessions',
      nodes: 3,
      seconds: 6,
      faults: ['lost-quorum', 'isolation', 'delay', 'crash'],
    } as const;
    await checkUntil(options, {
      losslessRecoveries: 1,
      lossyRecoveries: 1,
      salvages: 1,
      salvagesOfBrokenLogs: 1,
      loginsEndedInRecoveries: 1,
    });
  });

  it('continues from its last entry if the clock of the survivor is behind, and may neither lose nor gain that time', async () => {
    const hourMs = 3_600_000;
    const cluster = await VirtualCluster.start();
    const { world, operator } = cluster;
    for (const { clock } of cluster.machines) clock.jump(-hourMs);
    const disaster = destroyQuorum({ world, cluster, operator });
    assert.ok(disaster !== undefined);
    await cluster.complete(recoverCluster(world, disaster));
    await cluster.until(() => disaster.machine.serving !== undefined && cluster.leader !== undefined);
    await cluster.complete(cluster.requester(disaster.machine).store('id', 1));
    const timeMs = cluster.leader?.node.replica.clusterClock.nowMs() ?? 0;
    assert.ok(Math.abs(timeMs - WALL_START_MS - world.scheduler.nowMs) < 2_000);
    const check = (errorMs: number) => () => world.time.check(timeMs + errorMs, world.scheduler.nowMs, new Set());
    assert.throws(check(5_000), /sessions end \d+ ms early/);
    assert.throws(check(-20_000), /sessions end \d+ ms late/);
  });
});
