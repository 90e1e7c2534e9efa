/**
 * Tells the scripts of a web request, such as a rate limiter's or a lock's, from those of a job queue. A visitor waits for
 * the former as for the session, and they often share its connection. If they yielded to sessions, they would delay them.
 */
import { Threshold } from '@holdfast/base';
import { isScript } from './slow-units.ts';
import type { Unit } from './unit.ts';

/** The scripts that add or move BullMQ's jobs are several times as long. */
const shortScriptBytes = new Threshold('redis.shortScriptBytes', 2_048, [0, 64]);
/** A longer run is a bulk load. */
const shortRunCalls = new Threshold('redis.shortRunCalls', 32, [1, 4]);
/** A short text can still loop, so the time is limited too. */
const MS_PER_CALL = 0.5;

/** For how long a run may execute without counting as bulk work. 0 unless it is a few short scripts and quick commands. */
export function exemptMs(units: readonly Unit[]): number {
  let count = 0;
  let hasScript = false;
  for (const { calls } of units) {
    for (const call of calls) {
      count += 1;
      if (call.mayBeSlow || shortRunCalls.isExceededBy(count)) return 0;
      if (!isScript(call)) continue;
      if (shortScriptBytes.isExceededBy(call.bytes(1).length)) return 0;
      hasScript = true;
    }
  }
  return hasScript ? count * MS_PER_CALL : 0;
}
