/**
 * A client that gives up on a node closes its connection and goes on through another: it saves again, and logs the user out.
 * The write that it left behind must not take effect after that. Yet a client may also close because it has nothing more to
 * send. So the write of a closed connection is proposed, but only if it is recent.
 */
import { Threshold } from '@holdfast/base';
import { type Failure, isRequestError } from '@holdfast/protocol';
import type { PauseWatch } from './pause-watch.ts';

const lateMs = new Threshold('frontend.lateWriteMs', 3_000, [100, 1_000]);

/** A Redis or HTTP client. It cannot fence off a write that it has abandoned, as a native client does. */
export interface Sender {
  /** When the node read the request in progress. A request with several steps counts from its last completed write. */
  receivedAtMs: number;
  /** Until when it is known to have waited for replies. Infinity while its connection is open. */
  readonly waitedUntilMs: number;
}

export const lateWrite: Failure = {
  code: 'UNREACHABLE',
  addresses: [],
  problem: 'the client has closed its connection, and the write has waited too long',
};

export function isLate(sender: Sender | undefined, pauses: PauseWatch, nowMs: number): boolean {
  if (sender === undefined) return false;
  const wantedAtMs = Math.max(sender.receivedAtMs, sender.waitedUntilMs);
  return lateMs.isExceededBy(nowMs - wantedAtMs) || wantedAtMs <= pauses.caughtUpAtMs;
}

/** Nothing was written. */
export function isLateWrite(error: unknown): boolean {
  return isRequestError(error) && error.failure === lateWrite;
}
