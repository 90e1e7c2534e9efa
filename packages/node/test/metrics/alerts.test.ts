import assert from 'node:assert/strict';
import { hasPromtool, promtool } from '../../../../test-kit/src/promtool.ts';
import { rulesFile } from '../../../../test-kit/src/scrapes.ts';
import { skip } from '../../../../test-kit/src/skip.ts';
import { WatchedCluster } from './watched-cluster.ts';

describe('the alerts', () => {
  before(function () {
    if (!hasPromtool()) skip(this, 'requires promtool');
  });

  it('are rules that Prometheus accepts', () => {
    assert.equal(promtool(['check', 'rules', rulesFile]), undefined);
  });

  it('each fire for their cause and the affected node, and not earlier', async () => {
    const cluster = new WatchedCluster();
    let problem: string | null = null;
    const backupStatus = () => ({ timeMs: 0, runningMs: null, problem, warning: null });
    Object.assign(cluster.node(1).machine.config, { backupStatus });
    await cluster.grow(4);
    await cluster.pass(2);
    cluster.assertFiring([]);

    problem = 'no such directory';
    cluster.node(3).machine.diskHealth.hang();
    cluster.node(4).machine.diskHealth.isLow = true;
    cluster.shortOfMemory.add(cluster.node(4));
    cluster.node(2).machine.clock.jump(5_000);
    await cluster.reboot(cluster.node(2));
    cluster.node(2).machine.diskHealth.slowMs = 800;
    await cluster.pass(7);
    cluster.assertFiring([
      ['HoldfastBackupFailed', { instance: 'm1' }],
      ['HoldfastBackupOld'],
      ['HoldfastClockOff', { instance: 'm2' }],
      ['HoldfastDiskLow', { instance: 'm4' }],
      ['HoldfastDiskSlow', { instance: 'm2' }],
      ['HoldfastDiskSlow', { instance: 'm3' }],
      ['HoldfastMemoryLow', { instance: 'm4' }],
      ['HoldfastNodeBehind', { instance: 'm3' }],
    ]);
  });

  it('report a lost quorum at once, and then the nodes that are down', async () => {
    const cluster = await new WatchedCluster().grow(3);
    await cluster.pass(1);
    for (const machine of cluster.machines.slice(0, 2)) machine.kill();
    await cluster.pass(1);
    cluster.assertFiring([['HoldfastNoMajority']]);
    await cluster.pass(2);
    cluster.assertFiring([
      ['HoldfastNoMajority'],
      ['HoldfastNodeDown', { instance: 'm1' }],
      ['HoldfastNodeDown', { instance: 'm2' }],
    ]);
  });
});
