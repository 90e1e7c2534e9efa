/** Utilities that several packages share. */

export * from './accept-backlog.ts';
export * from './address.ts';
export { firstWhere } from './binary-search.ts';
export { compareBytes, copyOf } from './byte-arrays.ts';
export * from './byte-buffer.ts';
export type * from './clock.ts';
export * from './debug-checks.ts';
export * from './elapsed-time.ts';
export * from './evict-oldest.ts';
export { invariant } from './invariant.ts';
export * from './logger.ts';
export type { Cache, MemoryPressure } from './memory.ts';
export * from './path-problem.ts';
export * from './threshold.ts';
export * from './transient-map.ts';
export * from './units.ts';
export { waitAtMost } from './wait-at-most.ts';
