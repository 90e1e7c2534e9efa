/** The MOVING push tells clients that opted in to switch nodes before this one stops, so that they lose no request. */

import { isLoopback, splitHostPort } from '@holdfast/base';
import { Push } from '../protocol/reply.ts';
import type { ClientSession } from './client-session.ts';

/** How long clients have to move. */
export const MOVING_SECONDS = 2;

/**
 * Returns undefined if the client cannot move safely. It then reconnects when its connection closes.
 * @param targets `host:port` of other nodes
 */
export function movingPush(session: ClientSession, targets: readonly string[], number: number): Push | undefined {
  const { moving, version, subscriptions, watched, transaction, database } = session;
  if (moving === undefined || version !== 3) return undefined;
  // Do not move a client with any of this state, because node-redis would silently drop it.
  if (subscriptions > 0 || watched.size > 0 || transaction !== undefined || database !== moving.database) {
    return undefined;
  }
  // The next node would send replies that the client does not expect, or count its reads as accesses.
  if (!session.replyMode.isOn || session.isNoTouch) return undefined;
  // A client that moves might keep its cache, which the next node does not track.
  if (session.tracker !== undefined) return undefined;
  // A null address crashes node-redis, so send null only to a client that asked for it.
  const target = moving.wantsAddress ? targets.find((address) => canUse(session, address)) : null;
  return target === undefined ? undefined : new Push([['MOVING', number, MOVING_SECONDS, target]]);
}

function canUse({ isNear, login }: ClientSession, address: string): boolean {
  const { host } = splitHostPort(address);
  // Skip IPv6 addresses, because clients cut the address at its first colon.
  if (host.includes(':')) return false;
  return isLoopback(host) ? isNear : login.hasPassword;
}
