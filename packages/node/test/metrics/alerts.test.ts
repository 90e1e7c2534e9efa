import assert from 'node:assert/strict';
import { skip } from '../../../base/test/skip.ts';
import { hasPromtool, promtool } from './promtool.ts';
import { rulesFile } from './scrapes.ts';
import { WatchedCluster } from './watched-cluster.ts';

describe('the alerts', function () {
  this.timeout(60_000);

  before(function () {
    if (!hasPromtool()) skip(this, 'requires promtool');
  });

  it('are rules that Prometheus takes', () => {
    assert.equal(promtool(['check', 'rules', rulesFile]), undefined);
  });

  it('fire each for its cause, about the node that has it, and not before', async () => {
    const cluster = await WatchedCluster.start(4);
    const backup = { timeMs: 0, runningMs: null, problem: null, warning: null };
    cluster.trouble('n1').backup = backup;
    await cluster.pass(2);
    cluster.assertFiring([]);

    cluster.trouble('n1').backup = { ...backup, problem: 'no such directory' };
    cluster.trouble('n3').isDiskHung = true;
    cluster.trouble('n4').isDiskLow = true;
    cluster.trouble('n4').isMemoryShort = true;
    await cluster.kill('n2');
    await cluster.restart('n2', 5_000);
    cluster.trouble('n2').isDiskSlow = true;
    await cluster.pass(7);
    cluster.assertFiring([
      ['HoldfastBackupFailed', { instance: 'n1' }],
      ['HoldfastBackupOld'],
      ['HoldfastClockOff', { peer: 'n2' }],
      ['HoldfastDiskLow', { instance: 'n4' }],
      ['HoldfastDiskSlow', { instance: 'n2' }],
      ['HoldfastDiskSlow', { instance: 'n3' }],
      ['HoldfastMemoryLow', { instance: 'n4' }],
      ['HoldfastNodeBehind', { instance: 'n3' }],
    ]);
    await cluster.stop();
  });

  it('tell at once that there is no majority, and then who is down', async () => {
    const cluster = await WatchedCluster.start(3);
    await cluster.pass(1);
    await cluster.kill('n1', 'n2');
    await cluster.pass(1);
    cluster.assertFiring([['HoldfastNoMajority']]);
    await cluster.pass(2);
    cluster.assertFiring([
      ['HoldfastNoMajority'],
      ['HoldfastNodeDown', { instance: 'n1' }],
      ['HoldfastNodeDown', { instance: 'n2' }],
    ]);
    await cluster.stop();
  });
});
