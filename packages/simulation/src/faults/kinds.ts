/** Faults that are chosen only in runs with Redis proxies. */
export const proxyFaultKinds = ['proxy-crash', 'proxy-pause', 'proxy-partition'] as const;

/** Faults that slow one machine down for seconds, while other faults continue. */
export const slowFaultKinds = ['throttled-disk', 'starved-cpu', 'slow-links', 'bandwidth'] as const;

/**
 * Faults that run alone, before the workload, and check latency, elections, Pub/Sub delivery or maintenance procedures.
 * They need 3 or more nodes.
 */
export const timedFaultKinds = [
  'even-slowness',
  'slow-node',
  'slow-leaders',
  'message-moves',
  'failing-node',
  'maintenance',
] as const;
export type TimedFaultKind = (typeof timedFaultKinds)[number];

/** Each seed uses only some kinds of fault, because one fault can hide the bugs that another reveals (swarm testing). */
export const faultKinds = [
  'loss',
  'duplication',
  'reordering',
  'delay',
  'unnoticed',
  'partition',
  'isolation',
  'one-way',
  'clog',
  'lag',
  'stragglers',
  'timeout',
  'lost-reply',
  'crash',
  'kill',
  'crash-at-effect',
  'crash-in-checkpoint',
  'crash-in-sync',
  'crash-many',
  'pause',
  'sleep',
  'clock-jump',
  'clock-drift',
  'skewed-start',
  'uptime-jump',
  'fsync-error',
  'disk-full',
  'small-volume',
  'slow-disk',
  'hung-disk',
  'bit-flip',
  'wipe',
  'rollback',
  'transfer',
  'membership',
  'upgrade',
  'copy',
  'lost-quorum',
  'lost-minority',
  'idle',
  'removals',
  'bootstrap',
  'crash-in-start',
  'stream-reset',
  'restart',
  'drain',
  'move',
  'engine-damage',
  'memory-pressure',
  'split-vote',
  'deposal',
  'stalled-change',
  'early-election',
  'late-transfer',
  'stranded-holder',
  'crash-after-step',
  'forwarding',
  ...proxyFaultKinds,
  ...slowFaultKinds,
  ...timedFaultKinds,
] as const;
export type FaultKind = (typeof faultKinds)[number];

/** Faults that act quickly enough to interrupt a node's recovery from an earlier fault. */
export const secondFaultKinds: readonly FaultKind[] = [
  'crash',
  'kill',
  'crash-at-effect',
  'crash-many',
  'pause',
  'isolation',
  'one-way',
  'stream-reset',
  'restart',
  'drain',
  'transfer',
];

/** Subsets of the mixed random workload: see `mix/presets.ts`. */
const presets = [
  'mix',
  'sessions',
  'crowd',
  'reads',
  'population',
  'boundaries',
  'counters',
  'strings',
  'collections',
  'callers',
  'scripts',
  'policies',
  'refreshes',
] as const;
type Preset = (typeof presets)[number];
/** All client workloads. The presets select parts of the mixed workload. The others run beside it, with their own checks. */
export const workloadKinds = [
  ...presets,
  'restores',
  'quotas',
  'overload',
  'queues',
  'streams',
  'tokens',
  'caching',
  'late-writes',
  'notifications',
  'iterators',
  'stores',
] as const;
export type WorkloadKind = (typeof workloadKinds)[number];

export function isPreset(workload: WorkloadKind): workload is Preset {
  return presets.some((preset) => preset === workload);
}
