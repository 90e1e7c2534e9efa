import assert from 'node:assert/strict';
import { Meters } from '@holdfast/monitoring';
import { reportingSlowSyncs } from '../src/status/slow-syncs.ts';

describe('slow fsync calls', () => {
  it('are reported at most once in ten seconds for each level', () => {
    let timeMs = 0;
    const nowMs = () => timeMs;
    const reports: string[] = [];
    const syncs = reportingSlowSyncs(new Meters(nowMs).logSyncs, nowMs, (level, _, fields) => {
      reports.push(`${level} ${fields?.tookMs}`);
    });
    for (const tookMs of [99, 100, 200, 1_000, 9_000, 300]) {
      syncs.start();
      timeMs += tookMs;
      syncs.stop();
    }
    assert.deepEqual(reports, ['info 100', 'warn 1000', 'info 300']);
  });
});
