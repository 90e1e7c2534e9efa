import type { TokenLifetime } from '@holdfast/monitoring';
import type { Clock, Replica } from '@holdfast/replica';

/** The access tokens that expire, with their times converted from the cluster's clock to this node's wall clock. */
export function tokenLifetimes(replica: Pick<Replica, 'machine' | 'clusterClock'>, clock: Clock): TokenLifetime[] {
  return replica.machine.tokens.list().flatMap(({ name, createdAt, expiresAt }) => {
    if (expiresAt === null) return [];
    // In whole seconds, so that the metrics do not jitter.
    const offsetMs = 1_000 * Math.round((clock.wallMs() - replica.clusterClock.nowMs()) / 1_000);
    return [{ name, createdAtMs: createdAt + offsetMs, expiresAtMs: expiresAt + offsetMs }];
  });
}
