/** All that `/metrics` tells. Names are used in rules and dashboards: none may change. */
import { type BackupStatus, isStalled } from '@holdfast/protocol';
import { counter, gauge, histogram, type Metric, sample } from './metric.ts';
import { redisMetrics } from './redis-metrics.ts';

const about: readonly Metric[] = [
  {
    name: 'holdfast_build_info',
    type: 'gauge',
    help: 'Always 1; the label tells the version of Holdfast.',
    read: ({ gauges }) => sample(1, { version: gauges.process.version }),
  },
  {
    name: 'holdfast_node_info',
    type: 'gauge',
    help: 'Always 1; the labels tell the name of the node and the id of its cluster.',
    read: ({ gauges: { member } }) =>
      member === undefined ? [] : sample(1, { node: member.name, cluster: member.clusterId }),
  },
  {
    name: 'holdfast_serving',
    type: 'gauge',
    help: '1 while the node takes requests; 0 while it starts, stops, or was removed from the cluster.',
    read: ({ gauges: { member } }) => sample(member?.isServing === true),
  },
];

const requests: readonly Metric[] = [
  {
    name: 'holdfast_requests_total',
    type: 'counter',
    help: 'Requests of clients answered by this node, by operation and outcome: ok, or the code of the error.',
    read: ({ meters }) =>
      meters.requests.counts().map(({ operation, outcome, count }) => ({
        value: count,
        labels: { operation, outcome },
      })),
  },
  histogram(
    'holdfast_read_duration_seconds',
    'Time from a request that reads one session to its answer, however it ended.',
    ({ requests: { reads } }) => reads,
  ),
  histogram(
    'holdfast_write_duration_seconds',
    'Time from a request that writes to its answer, however it ended.',
    ({ requests: { writes } }) => writes,
  ),
  histogram(
    'holdfast_write_part_duration_seconds',
    'Where the time of writes goes that are asked of the leader: waiting for a turn, network to a majority and back, disk of a majority, applying and answering.',
    ({ writeParts: { waiting, network, disk, applying } }) => [
      [{ part: 'waiting' }, waiting],
      [{ part: 'network' }, network],
      [{ part: 'disk' }, disk],
      [{ part: 'applying' }, applying],
    ],
  ),
  gauge('holdfast_requests_open', 'Requests taken in and not yet answered.', ({ openRequests }) => openRequests),
  gauge('holdfast_client_connections', 'Clients that are connected to this node.', ({ clients }) => clients),
  gauge(
    'holdfast_waiting_write_bytes',
    'Writes taken in by this node that are not applied yet.',
    ({ waitingWriteBytes }) => waitingWriteBytes,
  ),
  gauge(
    'holdfast_waiting_reply_bytes',
    'Replies that wait for clients to read them.',
    ({ waitingReplyBytes }) => waitingReplyBytes,
  ),
];

const cluster: readonly Metric[] = [
  gauge('holdfast_leader', '1 on the node that leads the cluster.', ({ isLeader }) => isLeader),
  gauge(
    'holdfast_has_leader',
    '1 while this node knows who leads. When no node does, sessions can be neither read nor written.',
    ({ hasLeader }) => hasLeader,
  ),
  gauge('holdfast_term', 'Number of the election that the present leader won.', ({ term }) => term),
  gauge(
    'holdfast_commit_index',
    'Number of the newest log entry that this node knows to be on a majority of disks.',
    ({ commitIndex }) => commitIndex,
  ),
  gauge(
    'holdfast_applied_index',
    'Number of the newest log entry that this node has applied. Far below the commit index of the leader: it lags.',
    ({ appliedIndex }) => appliedIndex,
  ),
  counter('holdfast_elections_total', 'How often this node asked to lead.', ({ elections }) => elections),
  counter(
    'holdfast_leader_changes_total',
    'How often this node found a leader: after a start, an election, or a link that broke.',
    ({ leaderChanges }) => leaderChanges,
  ),
  gauge('holdfast_members', 'Members of the cluster, those that do not vote yet included.', ({ members }) => members),
  gauge('holdfast_voters', 'Members that vote. More than half of them must be up.', ({ voters }) => voters),
  gauge(
    'holdfast_voters_up',
    'Members that vote and can be reached from this node, itself included.',
    ({ votersUp }) => votersUp,
  ),
];

const peers: readonly Metric[] = [
  {
    name: 'holdfast_peer_up',
    type: 'gauge',
    help: '1 while this node has a connection to the member of that name.',
    read: ({ gauges: { member } }) => member?.peers.flatMap(({ name, isUp }) => sample(isUp, { peer: name })) ?? [],
  },
  {
    name: 'holdfast_peer_round_trip_seconds',
    type: 'gauge',
    help: 'Time of a message to the member of that name and back: the shortest of the last minute.',
    read: ({ gauges: { member } }) =>
      member?.peers.flatMap(({ name, roundTripMs }) => sample(seconds(roundTripMs), { peer: name })) ?? [],
  },
  {
    name: 'holdfast_peer_clock_offset_seconds',
    type: 'gauge',
    help: 'Wall clock of the member of that name minus that of this node.',
    read: ({ gauges: { member } }) =>
      member?.peers.flatMap(({ name, clockOffsetMs }) => sample(seconds(clockOffsetMs), { peer: name })) ?? [],
  },
];

const sessions: readonly Metric[] = [
  gauge(
    'holdfast_sessions',
    'Sessions in the cluster, as this node has them; expired ones count until they are removed.',
    ({ sessions: count }) => count,
  ),
  gauge('holdfast_session_data_bytes', 'Data of all sessions, before compression.', ({ sessionBytes }) => sessionBytes),
  counter(
    'holdfast_expired_sessions_total',
    'Expired sessions that this node had removed from the cluster. Add up all nodes.',
    ({ expiredSessions }) => expiredSessions,
  ),
  gauge(
    'holdfast_session_memory_bytes',
    'Memory taken by sessions. What does not fit is read from disk.',
    ({ sessionMemoryBytes }) => sessionMemoryBytes,
  ),
  gauge(
    'holdfast_session_memory_limit_bytes',
    'Memory that sessions may take (--session-memory).',
    ({ sessionMemoryBytesMax }) => sessionMemoryBytesMax,
  ),
];

const disk: readonly Metric[] = [
  histogram(
    'holdfast_log_sync_duration_seconds',
    'Time that the disk takes to make a write of the log durable. Every write of a session waits for it.',
    ({ logSyncs }) => logSyncs.durations,
  ),
  {
    name: 'holdfast_log_sync_running_seconds',
    type: 'gauge',
    help: 'How long the disk has been working on the write of the log that is under way; 0: there is none. Grows while the disk hangs.',
    read: ({ meters }) => sample(meters.logSyncs.runningMs / 1_000),
  },
  gauge('holdfast_log_size_bytes', 'Size of the log on disk.', ({ logBytes }) => logBytes),
  histogram(
    'holdfast_engine_write_duration_seconds',
    'Time to write a batch of changes to the stored state. It runs in the background.',
    ({ engineWrites }) => engineWrites,
  ),
  gauge(
    'holdfast_engine_unwritten_bytes',
    'Changes that are in the log and in memory, and not yet in the stored state.',
    ({ unwrittenBytes }) => unwrittenBytes,
  ),
  gauge('holdfast_disk_free_bytes', 'Free room on the disk of the data directory.', (member) => member.diskFreeBytes),
  {
    name: 'holdfast_disk_state',
    type: 'gauge',
    help: '1 for the state in which the disk is: ok, low (less free than --disk-reserve) or full.',
    read: ({ gauges: { member } }) =>
      member === undefined
        ? []
        : (['ok', 'low', 'full'] as const).flatMap((state) => sample(member.disk === state, { state })),
  },
];

/** Of nodes that take backups by themselves. */
const backups: readonly Metric[] = [
  gauge(
    'holdfast_backup_last_timestamp_seconds',
    'When the newest backup that this node knows of was taken, in seconds since 1970.',
    ({ backup }) => seconds(backup?.timeMs),
  ),
  gauge('holdfast_backup_interval_seconds', 'How often a backup is to be taken.', ({ backupEveryMs }) =>
    seconds(backupEveryMs),
  ),
  gauge(
    'holdfast_backup_failed',
    '1 when the last backup that this node tried failed; holdfast status tells why.',
    ({ backup }) => ofBackup(backup, ({ problem }) => problem !== null),
  ),
  gauge('holdfast_backup_running', '1 while this node takes a backup.', ({ backup }) =>
    ofBackup(backup, ({ runningMs }) => runningMs !== null),
  ),
  {
    name: 'holdfast_backup_stalled',
    type: 'gauge',
    help: '1 when the backup that this node takes has not come on for minutes: its disk may hang.',
    read: ({ gauges: { member, process } }) =>
      member === undefined ? [] : sample(ofBackup(member.backup, (backup) => isStalled(backup, process.wallMs))),
  },
];

const processes: readonly Metric[] = [
  histogram(
    'holdfast_event_loop_delay_seconds',
    'How much later than asked for a timer ran: whoever asks this node for something waits that long in any case.',
    ({ eventLoopDelays }) => eventLoopDelays,
  ),
  {
    name: 'holdfast_memory_limit_bytes',
    type: 'gauge',
    help: 'Memory of the machine, or of the container that limits this process.',
    read: ({ gauges }) => sample(gauges.process.memoryBytesMax),
  },
  // Known by these names from every process that Prometheus watches.
  {
    name: 'process_start_time_seconds',
    type: 'gauge',
    help: 'When the process began, in seconds since 1970.',
    read: ({ gauges }) => sample(gauges.process.startedAtMs / 1_000),
  },
  {
    name: 'process_resident_memory_bytes',
    type: 'gauge',
    help: 'Memory that the process has in the machine.',
    read: ({ gauges }) => sample(gauges.process.memoryBytes),
  },
  {
    name: 'process_cpu_seconds_total',
    type: 'counter',
    help: 'Processor time that the process has used.',
    read: ({ gauges }) => sample(gauges.process.processorMs / 1_000),
  },
];

export const nodeMetrics: readonly Metric[] = [
  ...about,
  ...requests,
  {
    name: 'holdfast_token_requests_total',
    type: 'counter',
    help: 'Requests by token name and outcome (ok, forbidden, error), over all protocols.',
    read: ({ meters }) =>
      [...meters.requests.byToken].flatMap(([token, counts]) =>
        Object.entries(counts).flatMap(([outcome, count]) => sample(count, { token, outcome })),
      ),
  },
  ...redisMetrics,
  ...cluster,
  ...peers,
  ...sessions,
  ...disk,
  ...backups,
  ...processes,
];

function seconds(ms: number | null | undefined): number | undefined {
  return ms === null || ms === undefined ? undefined : ms / 1_000;
}

function ofBackup(backup: BackupStatus | null, isSo: (backup: BackupStatus) => boolean): boolean | undefined {
  return backup === null ? undefined : isSo(backup);
}
