/** The push `MOVING`: a client that asked for it changes to another node before this one stops, and loses no request. */

import { isLoopback, splitHostPort } from '@holdfast/base';
import { Push } from '../protocol/reply.ts';
import type { ClientSession } from './client-session.ts';

/** How long clients have to move. */
export const movingSeconds = 2;

/**
 * Undefined for a client that moving would harm: it connects again when its connection ends, like any other.
 * @param targets `host:port` of other nodes
 */
export function movingPush(session: ClientSession, targets: readonly string[], number: number): Push | undefined {
  const { moving, version, subscriptions, watched, transaction, database } = session;
  if (moving === undefined || version !== 3) return undefined;
  // node-redis takes none of these along, and does not say so.
  if (subscriptions > 0 || watched.size > 0 || transaction !== undefined || database !== moving.database) {
    return undefined;
  }
  // A client that moves might keep its cache, which the next node does not track.
  if (session.tracker !== undefined) return undefined;
  // No address goes only to those who asked for none: in node-redis it would end the process.
  const target = moving.wantsAddress ? targets.find((address) => canUse(session, address)) : null;
  return target === undefined ? undefined : new Push([['MOVING', number, movingSeconds, target]]);
}

function canUse({ isNear, login }: ClientSession, address: string): boolean {
  const { host } = splitHostPort(address);
  // Clients cut the address at its first colon.
  if (host.includes(':')) return false;
  return isLoopback(host) ? isNear : login.hasPassword;
}
