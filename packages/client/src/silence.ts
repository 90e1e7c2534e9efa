import { Threshold } from '@holdfast/base';
import { failoverAfterMs, isQuick, type Operation, transferMs } from '@holdfast/protocol';
import type { Connection } from './connection.ts';
import type { Link } from './link.ts';
import { watchWaitMs } from './watch.ts';

const silenceMs = new Threshold('client.silenceMs', failoverAfterMs, [20, 500]);
/** Replaces `silenceMs` for a node that has no alternative. */
const deadMs = 5_000;

/**
 * Gives up the connections whose nodes owe an answer and have said nothing for too long.
 * @returns whether a node still owes an answer
 */
export function leaveSilentNodes(link: Link, leader: Connection | undefined, nowMs: number): boolean {
  const main = link.connection;
  let isOwed = false;
  for (const connection of [main, leader]) {
    if (connection === undefined) continue;
    const hasAlternative = connection !== main || link.hasAlternatives;
    if (hasAlternative ? isSilent(connection, nowMs) : isDead(connection, nowMs)) {
      connection.abandon(`${connection.address} stopped responding`);
    } else isOwed ||= Number.isFinite(connection.silentSinceMs);
  }
  return isOwed;
}

function isSilent(connection: Connection, nowMs: number): boolean {
  if (!silenceMs.isReachedBy(nowMs - connection.heardAtMs)) return false;
  // The node also owes an answer to a request whose caller has stopped waiting.
  if (nowMs - connection.silentSinceMs >= silenceMs.value + transferMs(connection.underWayBytes)) return true;
  for (const { operation, sentAtMs, body } of connection.requests) {
    if (nowMs - sentAtMs < silenceMs.value) return false;
    if (nowMs - sentAtMs >= answerWithinMs(operation) + transferMs(body.length)) return true;
  }
  return false;
}

/**
 * For the only node there is. A node that is slow would be asked again for nothing, so it gets longer. But when its machine
 * was lost, the system finds out only after a quarter of an hour, while the address may serve again.
 */
function isDead(connection: Connection, nowMs: number): boolean {
  return nowMs - connection.silentSinceMs >= deadMs + transferMs(connection.underWayBytes);
}

/** A node that says nothing for so long after it was asked is given up; Infinity where the work may take any time. */
function answerWithinMs(operation: Operation): number {
  if (operation === 'watch') return silenceMs.value + watchWaitMs;
  return isQuick(operation) ? silenceMs.value : Number.POSITIVE_INFINITY;
}
