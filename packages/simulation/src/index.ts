/** A whole cluster in one process, replayed from a seed. */
export { type FaultKind, faultKinds } from './faults/kinds.ts';
export { type Profile, type ProfileOptions, profileOf } from './faults/profile.ts';
export { thresholdNames } from './faults/thresholds.ts';
export { explain, runSeed } from './replay.ts';
export { type FoundViolation, type RunResult, Simulation } from './simulation.ts';
