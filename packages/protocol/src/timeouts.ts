/**
 * The timeouts on the path of a request, from a client or proxy to the log, and how they depend on each other.
 *
 * Only the total wait for a request grows with `--election-timeout`. The other times limit how long an abandoned write or a
 * revoked token stays effective, and the timeouts of applications do not grow either.
 */
import { limits } from './limits/limits.ts';

export const timeouts = {
  /** The default and the largest `--election-timeout`. A follower waits between one and two of them for a silent leader. */
  electionMs: 500,
  electionMsMax: 4_000,

  /** The total wait of a native client, a proxy or an HTTP request. An attempt of their writes never lasts longer. */
  requestMs: 5_000,
  /** The total wait of a Redis command on a direct connection. */
  redisMs: 3_000,
  /** How long a node submits a write anew that the leader keeps deferring. */
  deferralsMs: 5_000,

  /** An attempt of a Redis or HTTP client's write ends after this time, and so do its proposals. */
  attemptMsMax: 3_000,
  /** With less time than this left, a proxy's write would only end with an unknown outcome. */
  attemptMsMin: 500,
  /** A node whose replica has not answered a quick request for this long tries a peer. */
  failoverMs: 2_000,
  /** A proposal that has not been applied for this long may be lost, and is sent again. */
  resendMs: 1_000,
  /** Each layer waits this much longer than the one below, whose failure names the cause. */
  replyMarginMs: 300,

  /** Redis and HTTP clients whose own timeout is at least this long are protected from late writes. */
  shortClientMs: 1_000,
  /** A first proposal expires just before that, because the client's timer started before the node read the write. */
  firstValidityMs: 950,
  /** Other usual timeouts of clients. A proposal from before one of them outlasts it only by `overrunMs`. */
  usualClientMs: [2_000, 3_000],
  overrunMs: 100,
  /** A client that closes its connection after a longer wait has given up. */
  gaveUpMs: 850,
  /** A client that closed sooner is served until it has waited this long. */
  closedClientMs: 3_000,

  /** A client ID that has not written for this long is replaced before its next write. */
  quietClientMs: 240_000,

  /** How long a node or a proxy trusts a token that the leader has not confirmed. */
  tokenGraceMs: 10_000,
  /** While tokens are in use, a node confirms them this often, and waits this long for the confirmation. */
  tokenRefreshMs: 2_000,
  tokenSyncMs: 2_000,
};

/** Covers the longest wait for a silent leader, and a second one after a split vote. */
const ELECTION_TIMEOUTS_PER_FAILOVER = 4;

/**
 * The total wait in a cluster with this election timeout.
 * @param defaultMs the wait at the default election timeout
 */
export function totalWaitMs(defaultMs: number, electionTimeoutMs: number): number {
  const addedMs = Math.min(electionTimeoutMs, timeouts.electionMsMax) - timeouts.electionMs;
  return addedMs > 0 ? defaultMs + ELECTION_TIMEOUTS_PER_FAILOVER * addedMs : defaultMs;
}

function assertAscending(rule: string, ...timesMs: number[]): void {
  if (timesMs.some((timeMs, at) => timeMs < (timesMs[at - 1] ?? 0))) throw new Error(`timeouts break a rule: ${rule}`);
}

for (const electionMs of [timeouts.electionMs, timeouts.electionMsMax]) {
  assertAscending(
    'a request outlasts a failover, and the cluster remembers a write for as long as it is retried',
    ELECTION_TIMEOUTS_PER_FAILOVER * electionMs + timeouts.attemptMsMin,
    totalWaitMs(timeouts.redisMs, electionMs),
    totalWaitMs(timeouts.requestMs, electionMs),
    timeouts.quietClientMs,
    limits.clientIdleMs / 2,
  );
}
assertAscending(
  'a lost proposal is resent before a peer is tried, and the peer has time to answer',
  timeouts.resendMs,
  timeouts.failoverMs,
  timeouts.attemptMsMax - timeouts.attemptMsMin - timeouts.replyMarginMs,
);
assertAscending('an attempt fits into the total wait', timeouts.attemptMsMax, timeouts.redisMs, timeouts.deferralsMs);
assertAscending(
  'a client with a short timeout counts as having given up, and its first proposal has expired by then',
  timeouts.gaveUpMs,
  timeouts.firstValidityMs,
  timeouts.shortClientMs,
  ...timeouts.usualClientMs,
  timeouts.closedClientMs,
);
assertAscending(
  'a failover at the default election timeout disconnects no holder of a token',
  timeouts.tokenRefreshMs + ELECTION_TIMEOUTS_PER_FAILOVER * timeouts.electionMs + timeouts.tokenSyncMs,
  timeouts.tokenGraceMs,
);
