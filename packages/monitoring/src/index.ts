/** What a node measures of itself. */
export { boundsMs, Durations } from './durations.ts';
export type { Gauges, MemberGauges, PeerGauges, ProcessGauges, ReplicaGauges } from './gauges.ts';
export * from './health/judgement.ts';
export { Meters } from './meters.ts';
export type { RequestCount, RequestMeter } from './request-meter.ts';
export type { Stopwatch } from './stopwatch.ts';
export type { WriteParts } from './write-parts.ts';
