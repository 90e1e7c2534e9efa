import assert from 'node:assert/strict';
import type { BackupReportQuery } from '@holdfast/protocol';
import { hasPromtool } from '../../../test-kit/src/promtool.ts';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { skip } from '../../../test-kit/src/skip.ts';
import { WatchedCluster } from './metrics/watched-cluster.ts';

async function report(cluster: ScriptedCluster, node: number, fields: Partial<BackupReportQuery>): Promise<void> {
  const query = { type: 'backup-report', copyAgeMs: null, problem: null, staleAfterMs: 120_000, ...fields } as const;
  await cluster.complete(cluster.requester(cluster.node(node).machine).execute(query));
}

async function assertFindings(cluster: ScriptedCluster, ...codes: string[]): Promise<void> {
  await cluster.run(7_000);
  for (const { internals } of cluster.live) {
    const check = internals.observation.overview().checks?.find(({ name }) => name === 'backups');
    assert.deepEqual(
      check?.findings.map(({ code }) => code),
      codes,
    );
  }
}

describe('reports of the off-site backup job', () => {
  it('reach every node, and survive a rolling restart and a restart of all nodes', async () => {
    const cluster = await new ScriptedCluster().grow(3);
    await report(cluster, 2, { copyAgeMs: 0 });
    await assertFindings(cluster);
    await report(cluster, 3, { copyAgeMs: 120_000 });
    await assertFindings(cluster, 'offsite-backup-old');
    await report(cluster, 1, { problem: 'x'.repeat(10_000) });
    await cluster.run(7_000);
    for (const node of cluster.live) {
      await cluster.reboot(node);
      await assertFindings(cluster, 'offsite-backup-failed', 'offsite-backup-old');
    }
    await cluster.reboot(...cluster.live);
    await assertFindings(cluster, 'offsite-backup-failed', 'offsite-backup-old');
  });

  it('survive an immediate restart of the node that received them', async () => {
    const cluster = await new ScriptedCluster().grow(3);
    await report(cluster, 2, { problem: 'no bucket' });
    await cluster.reboot(cluster.node(2));
    await assertFindings(cluster, 'offsite-backup-failed');
    await report(cluster, 1, { staleAfterMs: null });
    await cluster.reboot(...cluster.live);
    await assertFindings(cluster, 'backup-unscheduled');
  });

  it('are forgotten on request, even if a clock that is ahead has stamped them', async () => {
    const cluster = await new ScriptedCluster().grow(3);
    cluster.node(3).machine.clock.jump(3_600_000);
    await report(cluster, 3, { problem: 'no bucket' });
    await assertFindings(cluster, 'offsite-backup-failed');
    await report(cluster, 1, { staleAfterMs: null });
    await assertFindings(cluster, 'backup-unscheduled');
  });

  it('raise one alert for the cluster, which outlasts its restart', async function () {
    if (!hasPromtool()) skip(this, 'requires promtool');
    const cluster = new WatchedCluster();
    for (const machine of cluster.machines) machine.config = {};
    await cluster.grow(3);
    await report(cluster, 1, { copyAgeMs: 0, staleAfterMs: 30_000 });
    await cluster.pass(1);
    await cluster.reboot(...cluster.live);
    await cluster.pass(5);
    cluster.assertFiring([['HoldfastOffsiteBackupOld']]);
    await report(cluster, 2, { staleAfterMs: null });
    await cluster.pass(1);
    cluster.assertFiring([]);
  });
});
