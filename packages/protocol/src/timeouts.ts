/**
 * The timeouts on the path of a request, from a client or proxy to the log, and how they depend on each other.
 *
 * The total wait for a request and a client's failure detection grow with `--election-timeout`. The rest are fixed:
 * they bound how long an abandoned write or a revoked token stays effective, or match applications' own timeouts.
 */
import { limits } from './limits/limits.ts';

export const timeouts = {
  /** The default and the largest `--election-timeout`. A follower campaigns after one to two timeouts without a leader. */
  electionMs: 500,
  electionMsMax: 4_000,

  /**
   * The default request timeout of native clients, proxies and HTTP. This plus transfer time also caps each attempt of
   * a write, unless a native client sets its own timeout.
   */
  requestMs: 5_000,
  /** The timeout of a Redis command that is sent directly to a node, without a proxy. */
  redisMs: 3_000,
  /** How long a node keeps resubmitting a write for which the leader replies "not applied, try again". */
  deferralsMs: 5_000,

  /**
   * A node's timeout for one attempt of a Redis or HTTP write, excluding transfer time. Its Raft proposals expire by
   * then too.
   */
  attemptMsMax: 3_000,
  /** A proxy refuses a write with less than this left of its timeout, because sending it would risk an unknown outcome. */
  attemptMsMin: 500,
  /** If the local replica has not answered an `isQuick` query or small write after this long, the node tries a peer. */
  failoverMs: 2_000,
  /** A forwarded proposal that is still unapplied after this long may be lost, and is resent. */
  resendMs: 1_000,
  /**
   * A caller waits up to this much longer than the timeout that it passes on, so that the callee's more specific error
   * arrives first.
   */
  replyMarginMs: 300,

  /**
   * If a Redis or HTTP client's own timeout is at least this long, nodes guard against applying a write that it gave up
   * on.
   */
  shortClientMs: 1_000,
  /**
   * A write's first proposal must reach the leader within this time. It is just under `shortClientMs`, because the
   * client's timer started before the node read the write.
   */
  firstValidityMs: 950,
  /**
   * Other common client timeouts. A proposal must not stay valid for long after its client may have given up. For
   * example, one that is made 1,900 ms after the write arrived expires no later than 2,000 ms + `overrunMs`.
   */
  usualClientMs: [2_000, 3_000],
  overrunMs: 100,
  /** A client that closes its connection after waiting longer than this has given up on its write. */
  gaveUpMs: 850,
  /** A client that disconnects within `gaveUpMs` may still want its write. Attempts continue until the write is this old. */
  closedClientMs: 3_000,

  /** The cluster forgets idle client IDs, so an ID that has not written for this long is replaced before its next write. */
  quietClientMs: 240_000,

  /**
   * How long a node or proxy accepts an access token after the leader last confirmed it. `--stale-read-grace` extends
   * this for stale reads.
   */
  tokenGraceMs: 10_000,
  /** While tokens are in use, a node confirms them every `tokenRefreshMs`, and waits up to `tokenSyncMs` for the leader. */
  tokenRefreshMs: 2_000,
  tokenSyncMs: 2_000,

  client: {
    /** A dial and its handshake may take `dialMs`, but the next address is tried after `staggerMs`. */
    dialMs: 3_000,
    staggerMs: 250,
    /** For this long, an address that has failed is dialled only as a last resort. */
    justFailedMs: 2_000,
    /**
     * In an outage, the client dials the nodes in rounds, and pauses `roundStepMs` longer after each round. A watch
     * retries after `watchRetryMs`, and doubles that pause each time. Neither pause exceeds `retryMsMax`.
     */
    roundStepMs: 10,
    watchRetryMs: 50,
    retryMsMax: 1_000,
    /**
     * The range of the backoff for dials that no request waits for. Every `balanceMs`, the client considers changing
     * nodes to spread load or reduce latency.
     */
    redialMsMin: 1_000,
    redialMsMax: 60_000,
    balanceMs: 50_000,
    /**
     * The client probes a node's liveness once a write or `isQuick` query has waited `probeAfterMs`, and every
     * `streamProbeMs` while a watch or scan waits. The probe times out after `probeMs`.
     */
    probeAfterMs: 100,
    streamProbeMs: 300,
    probeMs: 1_000,
    /**
     * How long a probe may go unanswered before the client tries other nodes. This time grows with each attempt of the
     * waiting request, up to `patienceMsMax`. A node that recently answered a probe slowly gets up to `busyMsMax`
     * extra.
     */
    patienceMs: 150,
    patienceMsMax: 2_000,
    busyMsMax: 1_500,
    /**
     * A connection that is silent for this long is dropped, even if no better node was found. `soleSilenceMs` applies
     * if no other node is known.
     */
    silenceMs: 2_500,
    soleSilenceMs: 5_000,
    /**
     * If replies keep taking this long, the client looks for a faster node. After switching nodes, it resends requests
     * that have waited this long on the old one.
     */
    lagMs: 250,
    /** The most time that a request gets, once, after the client's process was paused past its deadline. */
    graceMsMax: 250,
    /** How long a node waits for an event before it tells a watch that there was none. */
    watchWaitMs: 2_000,
  },
};

/** A follower waits up to two election timeouts for a silent leader, and up to two more after a split vote. */
const ELECTION_TIMEOUTS_PER_FAILOVER = 4;

/**
 * Extends a request timeout so that it still outlasts a failover with a longer election timeout.
 * @param defaultMs the request timeout at the default election timeout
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
assertAscending(
  'a client suspects a node before its peers do, waits for their election, and then has time for another attempt',
  timeouts.client.probeAfterMs + timeouts.client.patienceMs,
  timeouts.electionMs,
  ELECTION_TIMEOUTS_PER_FAILOVER * timeouts.electionMs,
  timeouts.client.justFailedMs,
  timeouts.client.silenceMs,
  timeouts.requestMs - timeouts.attemptMsMin,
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
