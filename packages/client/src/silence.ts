import { isQuick, type Operation, transferMs } from '@holdfast/protocol';
import type { Connection } from './connection.ts';
import { watchWaitMs } from './watch.ts';

/** A node that owes an answer to a simple request and has said nothing for so long is given up for another. */
const silenceMs = 2_000;
/** The same of a node that has no other beside it. */
const deadMs = 5_000;

/** Gives up a connection whose node owes an answer and has said nothing for too long, whatever it was asked. */
export function leaveIfSilent(connection: Connection, nowMs: number): void {
  if (nowMs - connection.heardAtMs < silenceMs) return;
  for (const { operation, sentAtMs, body } of connection.requests) {
    if (nowMs - sentAtMs < silenceMs) return;
    if (nowMs - sentAtMs < answerWithinMs(operation) + transferMs(body.length)) continue;
    connection.abandon(`${connection.address} stopped responding with a request pending`);
    return;
  }
}

/**
 * Gives up a connection to the only node there is. A node that is slow would be asked again for nothing, so it gets longer.
 * But when its machine was lost, the system finds out only after a quarter of an hour, while the address may serve again.
 */
export function leaveIfDead(connection: Connection, nowMs: number): void {
  if (nowMs - connection.silentSinceMs >= deadMs + transferMs(connection.underWayBytes))
    connection.abandon(`${connection.address} has not responded for too long`);
}

/** A node that says nothing for so long after it was asked is given up; Infinity where the work may take any time. */
function answerWithinMs(operation: Operation): number {
  if (operation === 'watch') return silenceMs + watchWaitMs;
  return isQuick(operation) ? silenceMs : Number.POSITIVE_INFINITY;
}
