/** `@holdfast/node/simulated` runs a node on a simulated clock, disk and network. Not a stable interface. */
export { startNodeOn } from './node.ts';
export type { Instruments, MemberInternals, Platform } from './platform.ts';
