/** What the simulator needs to run a node on its own platform: `@holdfast/node/simulated`. Not a stable interface. */
export { startNodeOn } from './node.ts';
export type { Instruments, MemberInternals, Platform } from './platform.ts';
