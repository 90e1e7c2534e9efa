import type { SessionRecord } from '@holdfast/sessions';
import { FOLLOWER_LEASE_MS } from '../driver/raft-config.ts';

/** The holder of a lease takes its time from the leader's messages, so it lags by less than the lease's length, plus clock drift. */
const CLOCK_LAG_MAX_MS = 1.2 * FOLLOWER_LEASE_MS;

/** Whether a session that is live at this node's time may already have expired on the leader. */
export function mayHaveExpired({ expiresAt }: Pick<SessionRecord, 'expiresAt'>, nowMs: number): boolean {
  return expiresAt !== null && expiresAt > nowMs && expiresAt <= nowMs + CLOCK_LAG_MAX_MS;
}
