/** Coverage counters, which show that a run reached the code that it is meant to test. */
export function newCounts() {
  return {
    /** Most workload requests. Retries under the same request ID are excluded. */
    operations: 0,
    /** Native client processes started. */
    clients: 0,
    /** Connections of native clients after their first. */
    clientReconnections: 0,
    clientMoves: 0,
    /** Bursts of requests that a client abandoned midway, and clients that then stopped for good. */
    abandonedBursts: 0,
    departedCallers: 0,
    /** Idle periods that were long enough to expire the clients' deduplication state. */
    longIdlePeriods: 0,
    repeatedRequests: 0,
    /** Calls of the stores for frameworks that succeeded, and that failed. */
    storeCalls: 0,
    failedStoreCalls: 0,
    /** Native writes of the `overload` workload that load shedding refused. */
    shedNative: 0,
    /** How often a node tried to switch HTTP and Redis requests to a peer. `forwardedFrames` counts that traffic. */
    failovers: 0,
    forwardedFrames: 0,
    /** Redis clients of ordinary proxies, and of the proxy that treats everyone as root. */
    proxyClients: 0,
    compromisedProxyClients: 0,
    proxyCrashes: 0,
    proxyPartitions: 0,
    /**
     * Writes that a proxy stopped retrying because their clients had gone, and all proxied writes with an unknown
     * outcome.
     */
    abandonedProxyWrites: 0,
    unknownProxyWrites: 0,
    /** Keyspace notifications and messages that subscribers got. */
    notifications: 0,
    /** Entries that blocked readers and consumers of streams got. */
    streamDeliveries: 0,
    /** Messages that had to reach a subscriber, or else be counted as lost. */
    owedMessages: 0,
    tenantLogins: 0,
    tokensCreated: 0,
    tokenRefusals: 0,
    /** Requests with a long-revoked token that failed because the node was unavailable. */
    tokensUnverified: 0,
    /** Stale reads that a partitioned node served with a revoked token during its grace period (`--stale-read-grace`). */
    readsInGrace: 0,
    /** Lease reads that a node served while committed writes of other keys were still unapplied there. */
    readsBesideWrites: 0,
    /** Followers that were cut off while they held a lease. */
    strandedHolders: 0,
    faults: 0,
    /** Faults that were timed to interrupt the recovery from another fault. */
    secondFaults: 0,
    /** Those among them that hit a retried write or a resumed subscription. */
    interruptedRetries: 0,
    /** Failures of one node during which no request of a proxy or native client failed. */
    hiddenFailures: 0,
    /** Stops that `drain --wait` approved, and after which a write succeeded. */
    approvedStops: 0,
    /** Events that native watches delivered. `iterations` counts completed scans and bulk deletions. */
    watchedEvents: 0,
    iterations: 0,
    entries: 0,
    /** Injected CPU stalls. */
    stalls: 0,
    /** Disk or network stalls injected to make a request time out. */
    outages: 0,
    crashes: 0,
    stops: 0,
    /** Snapshots that a running node installed. */
    statesSent: 0,
    resumedSnapshots: 0,
    /**
     * Node starts that requested a snapshot after losing their state. `lostLogs` counts starts that requested a new
     * node ID after losing the log.
     */
    lostStates: 0,
    lostLogs: 0,
    engineRepairs: 0,
    /** Nodes that bootstrapped the cluster, and nodes that joined it later. */
    bootstraps: 0,
    joins: 0,
    /** Disks that were wiped after their node had agreed to bootstrap the cluster. */
    wipesInBootstrap: 0,
    wipesAfterRemoval: 0,
    /** `crash-in-start` faults that hit a node's bootstrap or join, and a later start. */
    crashesBeforeJoining: 0,
    crashesInStart: 0,
    selfReplacements: 0,
    /** Member replacements that the operator requested. */
    replacements: 0,
    addressChanges: 0,
    gracefulStops: 0,
    copies: 0,
    /** Nodes on a copied disk that refused to start, and connections from those nodes that a member refused. */
    copiesRefused: 0,
    copiesRefusedByPeers: 0,
    /** Injected resets of network streams: of the join protocol, and (`streamResets`) of other protocols. */
    joinResets: 0,
    streamResets: 0,
    /** These three count frames of Raft messages. */
    lostFrames: 0,
    duplicatedFrames: 0,
    reorderedFrames: 0,
    /** Writes with a definite result, even an error such as CONFLICT. Some workloads do not count theirs. */
    acknowledged: 0,
    refusedWrites: 0,
    redisAcknowledged: 0,
    invalidations: 0,
    auditedCacheEntries: 0,
    /** Logouts that were sent with CLIENT REPLY OFF or SKIP, and then verified. */
    suppressedLogouts: 0,
    reads: 0,
    unknown: 0,
    /** Native and HTTP writes refused for lack of disk space or memory. */
    noSpace: 0,
    /** Writes that a policy dropped, and conditional ones that it refused. */
    droppedWrites: 0,
    refusedCreations: 0,
    /** Writes that were answered by a read, under a policy's `touchAfter`. */
    skippedWrites: 0,
    /** Deletions under a policy whose tombstones a cutoff dropped. */
    forgottenDeletions: 0,
    /** Restores that were refused, and snapshot transfers that failed, for lack of disk space. */
    restoresWithoutSpace: 0,
    snapshotsWithoutSpace: 0,
    quotaRefusals: 0,
    quotaEvictions: 0,
    cacheShrinks: 0,
    clientsDisconnectedForMemory: 0,
    lostMinorities: 0,
    /** Nodes that found themselves slow, and leaders that handed over for that reason. */
    slowNodes: 0,
    slowHandOvers: 0,
    /** Times that client latency recovered although a node stayed slow. */
    latencyRecoveries: 0,
    membershipChanges: 0,
    concurrentRemovals: 0,
    /** Recoveries from quorum loss. A recovery is lossless if the surviving node had every committed entry. */
    losslessRecoveries: 0,
    lossyRecoveries: 0,
    salvages: 0,
    salvagesOfBrokenLogs: 0,
    sessionsLostInSalvages: 0,
    checkpoints: 0,
    /** Trial starts from a copy of a disk after a simulated power cut. */
    checkedRestarts: 0,
    startsFromCheckpoint: 0,
    /** Node starts that found a half-written checkpoint of the storage engine. */
    interruptedCheckpoints: 0,
    blocksWritten: 0,
    blocksRead: 0,
    blocksDeleted: 0,
    swept: 0,
    fullBackups: 0,
    incrementalBackups: 0,
    chainRestores: 0,
    restoredSessions: 0,
    /** Blocking pops that got an element from a restore. */
    restoredPops: 0,
    /** Sessions that existed only in a backup, and were not restored because a client had deleted them. */
    logoutsOfMissingSessions: 0,
    /** Restores that asked what to do with their logins, and the logins that restores and recoveries ended. */
    loginQuestions: 0,
    loginsEndedInRestores: 0,
    loginsEndedInRecoveries: 0,
    replacingRestores: 0,
    mergingRestores: 0,
    emptyRestores: 0,
    pagesFreed: 0,
    /** Endings that a user's history had to list, and histories that lacked earlier ones. */
    checkedEndings: 0,
    historyGaps: 0,
    /** Deletions that the log has with their token and reason, and those that came too early for that. */
    namedSenders: 0,
  };
}

export type Counts = ReturnType<typeof newCounts>;

/** Maps a node's log messages to counters, for events that cannot be observed otherwise. */
const logged = new Map<string, keyof Counts>([
  ['the local replica is unavailable; trying a peer for HTTP and Redis requests', 'failovers'],
  ['this node is much slower than its peers', 'slowNodes'],
  ['transferring leadership because this node is slow', 'slowHandOvers'],
  ['resuming a snapshot transfer', 'resumedSnapshots'],
  ['this node has lost its state; requesting a snapshot from the other members', 'lostStates'],
  ['this node has lost its data; requesting to rejoin the cluster', 'lostLogs'],
  ['the storage engine is damaged; restarting the node to rebuild it', 'engineRepairs'],
  ['memory is low: shrank the caches', 'cacheShrinks'],
  ['memory is low: disconnected the client with the largest buffers', 'clientsDisconnectedForMemory'],
]);

/** @returns the counter of that message, if it has one */
export function countLogged(counts: Counts, message: string): keyof Counts | undefined {
  const name = logged.get(message);
  if (name !== undefined) counts[name] += 1;
  return name;
}

export function addCounts(total: Counts, counts: Counts): void {
  for (const name of Object.keys(total) as (keyof Counts)[]) total[name] += counts[name];
}
