/** Metrics and health rules. */
export { boundsMs, Durations } from './durations.ts';
export type { EventLoopMeter } from './event-loop-meter.ts';
export type { Gauges, MemberGauges, PeerGauges, ProcessGauges, ReplicaGauges } from './gauges.ts';
export { isVoter, type JudgedCluster, type JudgedNode, judgedStatus, type TokenLifetime } from './health/cluster.ts';
export { isShortOfCpu } from './health/cpu.ts';
export { type Health, judge, withClientClock } from './health/judgement.ts';
export { reusedIdsFinding } from './health/policies.ts';
export { quorumMargin } from './health/quorum.ts';
export { LoadSampler } from './load-sampler.ts';
export { Meters } from './meters.ts';
export { cacheDatabases, type NodeInfo, parseNodeInfo, reloadProblems } from './node-info.ts';
export { formatTouchAfter, policyRemoveCommand, policySetCommand, UNBLOCKING_MS } from './policy-commands.ts';
export type { CommandStats, RedisMeter } from './redis-meter.ts';
export { isErrorCode, type RequestCount, type RequestMeter } from './request-meter.ts';
export {
  ConnectionMeter,
  type ListenerCounts,
  type ListenerName,
  MemoryMeter,
  type MemoryStep,
} from './resource-meters.ts';
export { SLOW_ENTRIES_MAX, type SlowLog, type SlowRequest, slowReasons } from './slow-log.ts';
export type { Stopwatch } from './stopwatch.ts';
export type { Mark } from './timeline.ts';
export { mergeTraffic } from './traffic-report.ts';
export type { WriteParts } from './write-parts.ts';
