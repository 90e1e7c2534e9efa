import assert from 'node:assert/strict';
import type { BackupPart } from '@holdfast/storage';
import { restorePoint } from '../src/restore-point.ts';
import { shiftBetween } from '../src/time-shift.ts';

const HOUR_MS = 3_600_000;
const nowMs = 1_700_000_000_000;

describe('the times in a backup', () => {
  it('lose the time that has passed on the wall clocks, whatever the two log times are', () => {
    const backup = { logTimeMs: nowMs + 5 * HOUR_MS, wallOffsetMs: -6 * HOUR_MS };
    const target = { logTimeMs: nowMs - 9 * HOUR_MS, wallOffsetMs: 9 * HOUR_MS };
    assert.equal(target.logTimeMs - (backup.logTimeMs + shiftBetween(backup, target)), HOUR_MS);
  });

  it('gain no time if the backup is from the future', () => {
    const backup = { logTimeMs: nowMs + HOUR_MS, wallOffsetMs: 0 };
    assert.equal(shiftBetween(backup, { logTimeMs: nowMs, wallOffsetMs: 0 }), -HOUR_MS);
  });

  it('are found by the corrected clocks, with a warning', () => {
    const full = { logTimeMs: nowMs + HOUR_MS } as BackupPart;
    const next = { logTimeMs: full.logTimeMs + 9_000, wallOffsetMs: -HOUR_MS } as BackupPart;
    const warnings: string[] = [];
    const point = restorePoint([full, next], { at: nowMs + 5, warn: (text) => warnings.push(text) });
    assert.deepEqual([point.timeMsMax, point.replayed, warnings.length], [full.logTimeMs + 5, [next], 1]);
  });
});
