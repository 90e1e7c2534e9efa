/** Decides which runs of different connections share a request to the leader. */
import { mayBeRefresh } from './refreshes.ts';
import { exemptMs } from './short-scripts.ts';
import { hasBulkWork } from './slow-units.ts';
import type { Run } from './unit.ts';

/** With more commands, the leader would not take a request for interactive. With more bytes, it could wait behind large writes. */
const mixedMax = { calls: 16, bytes: 3_072 };

/** Runs can share a request only if they have the same access token. */
export function groupOf({ requester: { principal } }: Run, subject: string | undefined): string {
  return `${principal.name}\n${principal.role}\n${principal.scope?.db}\n${principal.scope?.prefix}\n${subject}`;
}

/** The fraction that a run fills of a request with unrelated keys. Above 1 unless the run is small and quick. */
export function mixedShareOf({ units, sizeBytes }: Run): number {
  const isSlow = hasBulkWork(units, () => 0) && exemptMs(units) === 0;
  // A node can skip a refresh only if it is alone in its request.
  if (isSlow || mayBeRefresh(units)) return Number.POSITIVE_INFINITY;
  const calls = units.reduce((sum, unit) => sum + unit.calls.length, 0);
  return Math.max(calls / mixedMax.calls, Math.max(sizeBytes, units[0]?.resultBytes ?? 0) / mixedMax.bytes);
}
