/** The metrics served at `/metrics`. Their names must not change, because alert rules and dashboards use them. */
import { isStalled } from '@holdfast/protocol';
import { healthMetrics } from './health-metrics.ts';
import { counter, gauge, histogram, type Metric, metric, nodeGauge, sample } from './metric.ts';
import { redisMetrics } from './redis-metrics.ts';
import { resourceMetrics } from './resource-metrics.ts';

const about: readonly Metric[] = [
  nodeGauge('holdfast_build_info{version}', 'Always 1. The label carries the Holdfast version.', ({ gauges }) =>
    sample(1, { version: gauges.process.version }),
  ),
  gauge('holdfast_node_info{cluster,node}', 'Always 1. The labels carry the node name and cluster ID.', (member) =>
    sample(1, { node: member.name, cluster: member.clusterId }),
  ),
  nodeGauge(
    'holdfast_serving',
    '1 if the node accepts requests; 0 while it is starting, stopping or removed.',
    ({ gauges: { member } }) => member?.isServing === true,
  ),
];

const requests: readonly Metric[] = [
  counter(
    'holdfast_requests_total{operation,outcome}',
    'Client requests completed by this node, by operation and outcome (ok or an error code).',
    (meters) => meters.requests.counts().flatMap(({ count, ...labels }) => sample(count, labels)),
  ),
  counter(
    'holdfast_requests_shed_total',
    'Requests that this node refused as not executed, because of overload.',
    (meters) => meters.requests.shedRequests,
  ),
  counter(
    'holdfast_linearizable_reads_total{method}',
    'Linearizable reads of keys, by method: lease (served by this node alone) or read_index (confirmed by a quorum). A batched read counts once.',
    ({ leaseReads, confirmedReads }) => [
      ...sample(leaseReads, { method: 'lease' }),
      ...sample(confirmedReads, { method: 'read_index' }),
    ],
  ),
  histogram(
    'holdfast_read_duration_seconds',
    'Latency of lookups and Redis reads, including failed ones. A batched read counts the whole batch.',
    ({ requests: { reads } }) => reads,
  ),
  histogram(
    'holdfast_write_duration_seconds',
    'Latency of writes, including failed ones.',
    ({ requests: { writes } }) => writes,
  ),
  histogram(
    'holdfast_write_part_duration_seconds{part}',
    'Latency of writes sent to the leader, by phase: waiting (queueing), network, disk (quorum fsync) and applying.',
    ({ writeParts }) =>
      (['waiting', 'network', 'disk', 'applying'] as const).map((part) => [{ part }, writeParts[part]]),
  ),
  gauge(
    'holdfast_requests_open',
    'Requests in flight from native clients and proxies.',
    ({ openRequests }) => openRequests,
  ),
  gauge('holdfast_client_connections', 'Open native and Redis client connections.', ({ clients }) => clients),
  nodeGauge(
    'holdfast_connected_proxies',
    'Proxies with at least one connection to this node. A proxy that writes is also connected to the leader.',
    ({ meters }) => meters.info.current.proxies?.length,
  ),
  gauge(
    'holdfast_waiting_write_bytes',
    'Size of writes accepted by this node and not yet applied.',
    ({ waitingWriteBytes }) => waitingWriteBytes,
  ),
  gauge(
    'holdfast_waiting_reply_bytes',
    'Size of replies buffered for slow clients.',
    ({ waitingReplyBytes }) => waitingReplyBytes,
  ),
];

const cluster: readonly Metric[] = [
  gauge('holdfast_leader', '1 if this node is the leader.', ({ isLeader }) => isLeader),
  gauge(
    'holdfast_has_leader',
    '1 if this node knows of a leader. The cluster is unavailable when this is 0 on all nodes.',
    ({ hasLeader }) => hasLeader,
  ),
  gauge('holdfast_term', 'Current Raft term.', ({ term }) => term),
  gauge(
    'holdfast_commit_index',
    'Highest log index that this node knows to be committed.',
    ({ commitIndex }) => commitIndex,
  ),
  gauge('holdfast_applied_index', 'Highest log index applied on this node.', ({ appliedIndex }) => appliedIndex),
  counter('holdfast_elections_total', 'Elections started by this node.', ({ elections }) => elections),
  counter(
    'holdfast_leader_changes_total',
    'Times this node discovered a leader after a start, an election or a lost connection.',
    ({ leaderChanges }) => leaderChanges,
  ),
  gauge('holdfast_members', 'Cluster members, including learners.', ({ members }) => members),
  gauge('holdfast_voters', 'Voting members. A quorum is more than half of them.', ({ voters }) => voters),
  gauge('holdfast_voters_up', 'Voting members reachable from this node, including itself.', ({ votersUp }) => votersUp),
];

const peers: readonly Metric[] = [
  gauge('holdfast_clock_error_seconds', "Wall clock of this node minus the cluster's time.", (member) =>
    seconds(member.clockErrorMs),
  ),
  gauge('holdfast_peer_up{peer}', '1 if this node is connected to the peer.', (member) =>
    member.peers.flatMap(({ name, isUp }) => sample(isUp, { peer: name })),
  ),
  gauge(
    'holdfast_peer_round_trip_seconds{peer}',
    'Minimum round-trip time to the peer over the last minute.',
    (member) => member.peers.flatMap(({ name, roundTripMs }) => sample(seconds(roundTripMs), { peer: name })),
  ),
  gauge(
    'holdfast_peer_clock_offset_seconds{peer}',
    'Wall clock of the peer minus the wall clock of this node.',
    (member) => member.peers.flatMap(({ name, clockOffsetMs }) => sample(seconds(clockOffsetMs), { peer: name })),
  ),
];

const sessions: readonly Metric[] = [
  gauge(
    'holdfast_sessions',
    'Sessions on this replica, including expired ones that await cleanup.',
    ({ sessions: count }) => count,
  ),
  gauge('holdfast_session_data_bytes', 'Uncompressed size of all session data.', ({ sessionBytes }) => sessionBytes),
  counter(
    'holdfast_expired_sessions_total',
    'Expired sessions removed by cleanups that this node proposed. Sum over all nodes.',
    ({ expiredSessions }) => expiredSessions,
  ),
  gauge(
    'holdfast_session_memory_bytes',
    'Memory used by the session cache.',
    ({ sessionMemoryBytes }) => sessionMemoryBytes,
  ),
  gauge(
    'holdfast_session_memory_limit_bytes',
    'Limit of the session cache (--session-memory).',
    ({ sessionMemoryBytesMax }) => sessionMemoryBytesMax,
  ),
  gauge(
    'holdfast_tombstones',
    'Estimated number of records of deleted keys, which keep a restore from undoing logouts.',
    ({ tombstones }) => tombstones.count,
  ),
  gauge(
    'holdfast_tombstone_stored_bytes',
    'Size of the tombstones in the storage engine, before compression.',
    ({ tombstones }) => tombstones.storedBytes,
  ),
  gauge('holdfast_tombstone_memory_bytes', 'Memory used for tombstones.', ({ tombstones }) => tombstones.memoryBytes),
  gauge(
    'holdfast_tombstone_limit_ratio',
    'Share of their disk or memory limit that tombstones take. At 1, the older half is dropped.',
    ({ tombstones }) => tombstones.limitRatio,
  ),
  gauge(
    'holdfast_tombstone_cutoff_timestamp_seconds',
    'Time up to which tombstones were dropped, or 0. Only later backups can be merged safely.',
    ({ tombstones }) => tombstones.cutoffMs / 1_000,
  ),
];

const disk: readonly Metric[] = [
  histogram(
    'holdfast_log_sync_duration_seconds',
    'Fsync latency of the write-ahead log, excluding time for which the node was too busy to notice the result.',
    ({ logSyncs }) => logSyncs.durations,
  ),
  nodeGauge(
    'holdfast_log_sync_running_seconds',
    'Duration of the log fsync in progress, or 0. Grows while the disk is stalled.',
    ({ meters }) => meters.logSyncs.runningMs / 1_000,
  ),
  gauge('holdfast_log_size_bytes', 'Size of the write-ahead log on disk.', ({ logBytes }) => logBytes),
  histogram(
    'holdfast_engine_write_duration_seconds',
    'Latency of background flushes to the storage engine, excluding pauses for requests.',
    ({ engineWrites }) => engineWrites,
  ),
  gauge(
    'holdfast_engine_unwritten_bytes',
    'Size of logged changes not yet flushed to the storage engine.',
    ({ unwrittenBytes }) => unwrittenBytes,
  ),
  gauge('holdfast_disk_free_bytes', 'Free space on the data volume.', (member) => member.diskFreeBytes),
  gauge(
    'holdfast_disk_state{state}',
    '1 for the current state of the data volume: ok, low (below --disk-reserve) or full.',
    (member) => (['ok', 'low', 'full'] as const).flatMap((state) => sample(member.disk === state, { state })),
  ),
];

const backups: readonly Metric[] = [
  gauge(
    'holdfast_backup_last_timestamp_seconds',
    'Unix time of the last scheduled backup known to this node.',
    ({ backup }) => seconds(backup?.timeMs),
  ),
  gauge('holdfast_backup_interval_seconds', 'Interval of scheduled backups (--backup-every).', ({ backupEveryMs }) =>
    seconds(backupEveryMs),
  ),
  gauge(
    'holdfast_backup_failed',
    '1 if the last backup attempt on this node failed. holdfast status shows the cause.',
    ({ backup }) => backup && backup.problem !== null,
  ),
  gauge(
    'holdfast_backup_running',
    '1 while a backup is running on this node.',
    ({ backup }) => backup && backup.runningMs !== null,
  ),
  nodeGauge(
    'holdfast_backup_stalled',
    '1 if the running backup has made no progress for 5 minutes.',
    ({ gauges: { member, process } }) => member?.backup && isStalled(member.backup, process.wallMs),
  ),
  nodeGauge(
    'holdfast_offsite_copy_timestamp_seconds',
    'Unix time of the last backup that the off-site job reported as copied, or 0.',
    ({ meters }) => seconds(meters.offsite.current?.copiedAtMs ?? 0),
  ),
  nodeGauge(
    'holdfast_offsite_copy_max_age_seconds',
    'Age at which that copy is overdue. Absent before the first report, and 0 after backup report --forget.',
    ({ meters: { offsite } }) => offsite.info.offsiteReportedAtMs && seconds(offsite.current?.staleAfterMs ?? 0),
  ),
];

const processes: readonly Metric[] = [
  histogram(
    'holdfast_event_loop_delay_seconds',
    'Event loop delay, which adds to the latency of every request.',
    ({ eventLoop }) => eventLoop.delays,
  ),
  nodeGauge(
    'holdfast_memory_limit_bytes',
    'Memory limit of the container, or total memory of the machine.',
    ({ gauges }) => gauges.process.memoryBytesMax,
  ),
  // These are Prometheus's standard process metrics.
  nodeGauge(
    'process_start_time_seconds',
    'Unix time at which the process started.',
    ({ gauges }) => gauges.process.startedAtMs / 1_000,
  ),
  nodeGauge(
    'process_resident_memory_bytes',
    'Resident memory, including mapped files.',
    ({ gauges }) => gauges.process.memoryBytes,
  ),
  metric(
    'counter',
    'process_cpu_seconds_total',
    'User and system CPU time used by the process.',
    ({ gauges }) => gauges.process.processorMs / 1_000,
  ),
];

export const nodeMetrics: readonly Metric[] = [
  ...about,
  ...requests,
  counter(
    'holdfast_token_requests_total{outcome,token}',
    'Requests by token name and outcome (ok, forbidden, error), over all protocols.',
    (meters) =>
      [...meters.requests.byToken].flatMap(([token, counts]) =>
        Object.entries(counts).flatMap(([outcome, count]) => sample(count, { token, outcome })),
      ),
  ),
  ...redisMetrics,
  ...cluster,
  ...peers,
  ...sessions,
  ...disk,
  ...backups,
  ...healthMetrics,
  ...resourceMetrics,
  ...processes,
];

function seconds(ms: number | null | undefined): number | undefined {
  return ms === null || ms === undefined ? undefined : ms / 1_000;
}
