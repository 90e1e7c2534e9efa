/** Metrics and health rules. */
export { boundsMs, Durations } from './durations.ts';
export { type NodeFacts, parseFacts } from './facts.ts';
export type { Gauges, MemberGauges, PeerGauges, ProcessGauges, ReplicaGauges } from './gauges.ts';
export { type JudgedCluster, type JudgedNode, judgedStatus } from './health/cluster.ts';
export { type Health, judge } from './health/judgement.ts';
export { quorumMargin } from './health/quorum.ts';
export { Meters } from './meters.ts';
export type { RedisMeter } from './redis-meter.ts';
export type { RequestCount, RequestMeter } from './request-meter.ts';
export {
  ConnectionMeter,
  type ListenerCounts,
  type ListenerName,
  MemoryMeter,
  type MemoryStep,
} from './resource-meters.ts';
export type { Stopwatch } from './stopwatch.ts';
export type { WriteParts } from './write-parts.ts';
