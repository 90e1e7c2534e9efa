/**
 * A focus is a workload with a matching set of faults. Most bugs need such a combination, which independent random
 * draws seldom produce. So by default each seed starts from a focus, adds random workloads and faults, and lowers
 * random thresholds (the product's internal limits and intervals).
 */
import { PREVIOUS_VERSION } from '@holdfast/sessions';
import { Random } from '../world/random.ts';
import { type FaultKind, slowFaultKinds, type WorkloadKind, workloadKinds } from './kinds.ts';

type Size =
  | 'entries'
  | 'firstVersion'
  | 'tickMs'
  | 'stallMsMax'
  | 'engineWriteMsMax'
  | 'cleanupIntervalMs'
  | `${'block' | 'checkpoint' | 'logSegment' | 'logKeep'}Bytes`
  | 'inputBytesMax';
type Fixed = Partial<
  Record<Size, number> & Record<'awaitsLeader' | 'hasDiskEngine' | 'hasPolicies' | 'leaseReads', boolean>
> & { readonly leaselessMachines?: readonly string[] };

export interface Focus {
  readonly workload: WorkloadKind;
  /** The workloads that run beside it. If undefined, the seed draws them. */
  readonly companions?: readonly WorkloadKind[];
  /** If undefined, the seed draws all faults. */
  readonly faults?: readonly FaultKind[];
  readonly nodes?: number;
  /** The number of proxies, which most Redis clients then use. If undefined, some seeds have proxies for some clients. */
  readonly proxies?: number;
  readonly seconds?: number;
  /** Mean time between two faults of one kind. */
  readonly faultEveryMs?: number;
  /** Thresholds that this focus always lowers. */
  readonly thresholds?: readonly string[];
  /** Thresholds that only half of the seeds lower, because a low value can keep the load from reaching other thresholds. */
  readonly someThresholds?: readonly string[];
  /** Simulation settings to use instead of the seed's random choices. */
  readonly fixed?: Fixed;
}

/** Settings for a cheap run. CPU cost grows with the number of log entries, and hardly with idle time. */
const quick = (entries: number): Fixed => ({ entries, tickMs: 50, awaitsLeader: true });
/** Frequent checkpoints, compactions and snapshot transfers. */
const small = (entries: number): Fixed => ({
  ...quick(entries),
  ...{ hasDiskEngine: true, blockBytes: 256, checkpointBytes: 4_096, logSegmentBytes: 4_096, logKeepBytes: 4_096 },
});
const raft = { workload: 'reads', nodes: 3, seconds: 6, faultEveryMs: 700, fixed: quick(40) } as const;
/** Every node has lease reads. The seeds of other focuses mix nodes with and without them. */
const leases = {
  ...raft,
  faultEveryMs: 250,
  fixed: { ...quick(80), leaseReads: true, leaselessMachines: [] },
} as const;
const moves = {
  faults: ['drain', 'delay'],
  faultEveryMs: 700,
  thresholds: ['client.balanceMs'],
  someThresholds: ['client.lagMs'],
} as const;
const alone = { nodes: 1, seconds: 3, faults: [], fixed: quick(80) } as const;
/** A single node under heavy load. It checks three times as many requests as a cluster in the same CPU time. */
const busy = {
  ...alone,
  faults: ['stream-reset', 'slow-disk', 'pause', 'clock-drift'],
  faultEveryMs: 400,
  fixed: quick(400),
} as const;
const three = { nodes: 3, seconds: 4, faultEveryMs: 1_500, fixed: quick(60) } as const;
/** A long single-node run. Each timeout takes seconds of virtual time, which costs little CPU on one idle node. */
const timeouts = { ...alone, seconds: 60, faults: ['timeout'], faultEveryMs: 2_000 } as const;
const chunks = ['sessions.snapshotChunkBytes'];
const steps = [...chunks, 'sessions.restoreCopyBytes'];
const failovers = ['node.localAttemptMs'];
const smallVolumes = {
  seconds: 6,
  thresholds: ['replica.tombstoneBytesMin', 'replica.temporaryDataCleanupMs'],
  fixed: small(100),
} as const;
const caching = { workload: 'caching', thresholds: ['redis.changeLagMs'] } as const;
const proxied = { ...three, proxies: 2, seconds: 10, faultEveryMs: 4_000 } as const;
const outages = ['proxy-crash', 'proxy-partition', 'kill', 'pause'] as const;
const credentials = ['proxy.tokenGraceMs', 'proxy.credentialChecks', 'proxy.idleUpstreamMs'];
/**
 * Long runs, kept cheap by a slow Raft tick. Their listed faults kill no process, so one process can meet each many
 * times.
 */
const long = {
  seconds: 45,
  faultEveryMs: 6_000,
  fixed: { ...small(100), tickMs: 200, cleanupIntervalMs: 10_000, inputBytesMax: 3_000 },
} as const;
/** Runs long enough for two nodes in turn to be detected as slow, and for their clients to move away. */
const slow = { nodes: 3, seconds: 20, faults: slowFaultKinds, faultEveryMs: 3_000, fixed: quick(80) } as const;
/** For faults that run in a separate phase with their own clients and checks. The ordinary workload is kept minimal. */
const timed = { workload: 'counters', nodes: 3, seconds: 1, fixed: quick(10) } as const;
/** Long enough for the stores' sessions to expire. Without CPU stalls, their deadlines are checked too. */
const stores = { workload: 'stores', seconds: 16, faultEveryMs: 5_000, fixed: { ...quick(1), stallMsMax: 0 } } as const;

/** Other workloads would use up the log entries, on keys that no policy covers. */
const policies = { workload: 'policies', companions: [] } as const;

const focuses: readonly Focus[] = [
  { ...alone, workload: 'sessions', faults: ['stream-reset', 'slow-disk'], faultEveryMs: 1_000 },
  { ...raft, faults: ['split-vote', 'deposal'] },
  { ...alone, workload: 'collections' },
  { ...raft, nodes: 5, seconds: 3, faults: ['membership', 'removals'], faultEveryMs: 1_000, fixed: quick(1) },
  {
    ...alone,
    workload: 'restores',
    seconds: 8,
    faults: ['kill'],
    faultEveryMs: 1_500,
    thresholds: steps,
    fixed: small(80),
  },
  { ...alone, workload: 'reads', seconds: 25, faults: ['crash-after-step'], faultEveryMs: 6_000, fixed: quick(5) },
  { ...raft, faults: ['early-election', 'late-transfer'], fixed: { ...quick(40), leaseReads: true } },
  { ...leases, workload: 'reads', faults: ['stranded-holder', 'clock-drift'] },
  {
    ...leases,
    workload: 'mix',
    faults: ['stranded-holder', 'slow-disk'],
    someThresholds: ['replica.leaseUnappliedMax'],
  },
  { ...leases, workload: 'reads', faults: ['stranded-holder', 'membership'], faultEveryMs: 500 },
  { ...leases, workload: 'reads', nodes: 5, seconds: 2, faults: ['stranded-holder', 'early-election'] },
  { ...leases, workload: 'collections', proxies: 1, faults: ['delay', 'slow-disk'], faultEveryMs: 700 },
  {
    ...three,
    workload: 'population',
    seconds: 8,
    faults: ['wipe', 'stream-reset'],
    faultEveryMs: 500,
    thresholds: chunks,
    fixed: small(30),
  },
  { ...three, workload: 'tokens', seconds: 16, faults: ['delay'], faultEveryMs: 5_000, fixed: { entries: 1 } },
  { ...alone, workload: 'population', seconds: 8, faults: ['kill', 'crash-in-checkpoint'], fixed: small(100) },
  { ...three, workload: 'counters', faults: ['forwarding', 'stream-reset'], thresholds: failovers },
  {
    ...alone,
    workload: 'counters',
    faults: ['pause', 'crash-at-effect', 'crash-in-sync', 'fsync-error'],
    faultEveryMs: 500,
    thresholds: ['storage.syncsPerFloor'],
    fixed: { ...small(60), hasDiskEngine: false },
  },
  {
    ...raft,
    faults: ['delay', 'reordering', 'duplication', 'clog', 'slow-disk', 'stragglers'],
    faultEveryMs: 1_500,
    thresholds: ['replica.readRetryMs'],
  },
  { ...raft, faults: ['lag'], faultEveryMs: 1_200, thresholds: ['replica.readRetryMs'], fixed: quick(80) },
  { ...timeouts, workload: 'queues' },
  { ...alone, workload: 'restores', seconds: 10 },
  { ...alone, workload: 'quotas', faults: ['slow-disk'], fixed: { entries: 1 } },
  { workload: 'late-writes', nodes: 3, seconds: 50, faults: [], fixed: { entries: 1, tickMs: 200 } },
  {
    ...alone,
    workload: 'callers',
    thresholds: ['sessions.clientTableBytes'],
    fixed: { entries: 30, inputBytesMax: 3_000 },
  },
  { ...alone, ...caching, fixed: { ...quick(1), cleanupIntervalMs: 0 } },
  { ...raft, faults: ['crash', 'crash-many', 'bit-flip', 'copy'], faultEveryMs: 2_000, fixed: small(20) },
  { ...alone, workload: 'reads', seconds: 15, faults: ['sleep', 'clock-jump'], faultEveryMs: 3_000, fixed: quick(25) },
  { ...alone, workload: 'population', faults: ['lost-quorum'], fixed: small(50) },
  { ...three, workload: 'overload', seconds: 1, faults: ['stream-reset'], faultEveryMs: 300, fixed: quick(1) },
  { ...raft, seconds: 8, faults: ['membership', 'stalled-change', 'clock-jump'], fixed: quick(1) },
  { ...raft, faults: ['isolation', 'one-way', 'kill', 'hung-disk'], faultEveryMs: 1_500 },
  { ...three, workload: 'counters', faults: ['transfer', 'isolation', 'slow-disk', 'drain', 'uptime-jump'] },
  { ...three, workload: 'queues', faults: ['isolation', 'partition'], fixed: small(30) },
  { ...three, ...caching, seconds: 10, faults: ['delay', 'isolation', 'forwarding'], fixed: quick(1) },
  { ...alone, workload: 'boundaries', fixed: { entries: 80, inputBytesMax: 200_000 } },
  { ...busy, workload: 'strings' },
  // This workload checks that an abandoned write cannot overwrite a later one, but only between faults, so keep them
  // rare.
  { ...proxied, workload: 'late-writes', seconds: 15, faults: [], faultEveryMs: 60_000, fixed: { entries: 1 } },
  { ...timeouts, workload: 'strings' },
  { ...three, workload: 'counters', seconds: 20, faults: ['lag', 'timeout'], faultEveryMs: 4_000 },
  { ...busy, workload: 'sessions' },
  { ...busy, workload: 'mix' },
  { ...three, workload: 'crowd', seconds: 2, faults: ['transfer'] },
  {
    ...three,
    workload: 'restores',
    seconds: 6,
    faults: ['kill', 'transfer', 'stream-reset', 'drain'],
    faultEveryMs: 3_000,
  },
  { ...busy, workload: 'population' },
  { ...three, workload: 'mix', faults: ['upgrade', 'restart', 'move', 'crash-in-start', 'loss'] },
  { ...three, workload: 'strings', faults: ['memory-pressure', 'disk-full', 'engine-damage', 'unnoticed'] },
  { ...raft, seconds: 12, faults: ['bootstrap', 'rollback', 'crash-after-step'], faultEveryMs: 3_000 },
  { ...raft, seconds: 30, faults: ['skewed-start'], faultEveryMs: 1_500, fixed: quick(10) },
  { ...proxied, workload: 'strings', faults: [...outages, 'isolation'], fixed: quick(100) },
  { ...timeouts, proxies: 1, workload: 'strings', faults: ['timeout', 'proxy-partition'], faultEveryMs: 10_000 },
  { workload: 'late-writes', nodes: 3, proxies: 2, seconds: 40, faults: [], fixed: quick(1) },
  { ...busy, proxies: 1, workload: 'strings', faults: ['stream-reset', 'proxy-crash'], fixed: quick(200) },
  { ...proxied, workload: 'tokens', faults: ['proxy-partition'], thresholds: credentials, fixed: quick(1) },
  { ...proxied, ...caching, faults: [...outages, 'proxy-pause'], fixed: quick(1) },
  { ...proxied, workload: 'queues', faults: [...outages, 'drain'], fixed: quick(20) },
  { ...proxied, workload: 'notifications', faults: [...outages, 'isolation', 'drain'], fixed: quick(1) },
  { ...proxied, workload: 'iterators', seconds: 6, faults: [...outages, 'drain'], fixed: quick(30) },
  {
    ...three,
    workload: 'sessions',
    faults: ['slow-disk'],
    faultEveryMs: 300,
    fixed: { ...small(100), engineWriteMsMax: 1 },
  },
  { ...long, workload: 'mix', nodes: 1, proxies: 1, faults: ['idle', 'timeout', 'pause', 'proxy-partition'] },
  { ...long, workload: 'counters', nodes: 3, faults: ['idle', 'isolation', 'transfer', 'forwarding'] },
  { ...proxied, workload: 'counters', nodes: 5, seconds: 3, faults: ['lost-minority', 'partition'], fixed: quick(20) },
  {
    ...alone,
    workload: 'restores',
    seconds: 8,
    thresholds: [...steps, 'backup.blockingMergeMs', 'sessions.checkedPagesPerPass', 'sessions.backupHoldsMax'],
    someThresholds: [
      'sessions.missedDeletionBytes',
      'sessions.restoreIdleMs',
      'replica.openBackupsMax',
      'replica.tombstoneBytesMax',
    ],
  },
  {
    ...alone,
    workload: 'mix',
    thresholds: ['replica.readSliceBytes', 'replica.loadSliceMs', 'replica.slowReadTurnMs', 'sessions.keptTouches'],
    someThresholds: [
      'replica.readsAwaitingTimeMax',
      'node.openRequests',
      'frontend.admissionBytes',
      'frontend.waitingBytes',
    ],
  },
  {
    ...alone,
    workload: 'collections',
    proxies: 2,
    thresholds: ['redis.changedMembers', 'redis.localNoticeMs', 'redis.scriptMs'],
    someThresholds: ['redis.openCommands', 'sessions.longOutputBytes', 'sessions.commandWorkBytes'],
  },
  { ...alone, workload: 'reads', seconds: 15, faults: ['uptime-jump', 'sleep'], faultEveryMs: 3_000, fixed: quick(25) },
  { ...timed, faults: ['slow-node'] },
  { ...slow, workload: 'counters', proxies: 2, someThresholds: ['node.slowWaitMs', 'node.slowRecoveredAfterMs'] },
  { ...timed, faults: ['even-slowness'] },
  { ...slow, workload: 'reads', fixed: { ...quick(50), leaseReads: true } },
  { ...timed, faults: ['slow-leaders'] },
  { ...slow, workload: 'late-writes', proxies: 2, faults: ['throttled-disk', 'starved-cpu'], fixed: quick(1) },
  { ...timed, faults: ['failing-node'] },
  { ...timed, faults: ['maintenance', 'one-way', 'crash', 'disk-full', 'stream-reset'] },
  { ...timed, nodes: 5, faults: ['maintenance', 'partition', 'kill', 'pause', 'transfer'] },
  { ...timed, faults: ['failing-node', 'message-moves'] },
  { ...raft, faults: ['uptime-jump', 'transfer'], faultEveryMs: 1_500, fixed: quick(20) },
  { ...proxied, ...moves, workload: 'counters', fixed: quick(100) },
  { ...timed, faults: ['message-moves'], someThresholds: ['client.balanceMs'] },
  { ...busy, workload: 'streams', seconds: 6, fixed: quick(200) },
  { ...proxied, workload: 'streams', faults: [...outages, 'drain', 'isolation'], fixed: small(30) },
  {
    ...three,
    workload: 'streams',
    faults: ['upgrade', 'transfer'],
    faultEveryMs: 700,
    fixed: { ...quick(40), firstVersion: PREVIOUS_VERSION },
  },
  { ...stores, nodes: 1, faults: [] },
  { ...stores, nodes: 1, faults: ['slow-disk', 'stream-reset', 'kill'] },
  { ...stores, nodes: 3, faults: ['pause', 'isolation', 'transfer', 'lost-quorum'] },
  { ...stores, nodes: 3, seconds: 6, faults: ['upgrade', 'stream-reset'], faultEveryMs: 1_500 },
  { ...alone, workload: 'restores', companions: ['stores'], seconds: 12, fixed: quick(1) },
  { ...alone, workload: 'restores', companions: ['notifications', 'iterators'], seconds: 5, fixed: small(30) },
  {
    ...proxied,
    workload: 'notifications',
    seconds: 5,
    faults: ['lost-reply', 'restart'],
    faultEveryMs: 1_500,
    fixed: small(1),
  },
  { ...three, proxies: 2, workload: 'scripts', faults: ['lost-reply', 'transfer'] },
  { ...alone, ...policies, proxies: 0, seconds: 5, fixed: quick(250) },
  { ...alone, ...policies, proxies: 0, thresholds: ['replica.tombstoneBytesMax'], fixed: quick(200) },
  { ...three, ...policies, proxies: 2, faults: ['kill', 'transfer', 'wipe'], fixed: small(80) },
  {
    ...three,
    ...policies,
    faults: ['upgrade', 'transfer'],
    faultEveryMs: 500,
    fixed: { ...quick(60), firstVersion: PREVIOUS_VERSION },
  },
  {
    ...three,
    workload: 'refreshes',
    companions: [],
    proxies: 2,
    faults: ['throttled-disk', 'stream-reset', 'clog'],
    faultEveryMs: 700,
    someThresholds: ['replica.skipReadMs'],
  },
  { ...alone, ...policies, faults: ['lost-quorum'], fixed: small(100) },
  {
    ...alone,
    workload: 'restores',
    seconds: 8,
    someThresholds: ['replica.tombstoneBytesMax'],
    fixed: { ...quick(120), hasPolicies: true },
  },
  { ...smallVolumes, workload: 'restores', nodes: 1, faults: ['small-volume'], faultEveryMs: 300 },
  {
    ...smallVolumes,
    workload: 'sessions',
    nodes: 3,
    faults: ['small-volume', 'isolation', 'kill'],
    faultEveryMs: 1_500,
  },
];

/** Seeds are grouped into blocks of this size. A block has one seed per focus, plus nine entirely random seeds. */
export const SEEDS_PER_ROUND = focuses.length + 9;

/** The seed's focus. Each block of seeds shuffles the focuses, so that short searches do not all miss the same ones. */
export function focusOf(seed: number): Focus {
  const random = new Random(Math.ceil(seed / SEEDS_PER_ROUND), 'focuses');
  const order: number[] = [];
  while (order.length < SEEDS_PER_ROUND) order.splice(random.below(order.length + 1), 0, order.length);
  return (
    focuses[order[seed % SEEDS_PER_ROUND] as number] ?? { workload: new Random(seed, 'workload').pick(workloadKinds) }
  );
}
