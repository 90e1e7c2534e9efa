import type { FaultKind, ProfileOptions } from '../faults/profile.ts';
import type { SourcePatch } from '../patching/source-patch.ts';

const file = 'packages/simulation/src/faults/profile.ts';

/** Frequent requests, faults and expiries, for races whose window is a few milliseconds. */
export const busyCluster: readonly SourcePatch[] = [
  { file, find: 'pauseMsMax: random.pick([400, 1_000, 2_500]),', replace: 'pauseMsMax: 60,' },
  { file, find: 'faultEveryMs: random.pick([3_000, 8_000, 20_000]),', replace: 'faultEveryMs: 1_000,' },
  { file, find: 'ttlMsMax: random.pick([0, 1_000, 5_000, 20_000]),', replace: 'ttlMsMax: 200,' },
  { file, find: 'cleanupIntervalMs: random.pick([0, 500, 3_000, 10_000]),', replace: 'cleanupIntervalMs: 100,' },
];

/** A short run in which these faults follow each other quickly, and every write is read back from every node. */
export function aimedAt(faults: readonly FaultKind[], nodes = 3): ProfileOptions {
  return { workload: 'reads', nodes, seconds: 5, faults, faultEveryMs: 700, thresholds: [] };
}

/** A session that is about to expire is often prolonged by far more than the checker's tolerance. */
export const lastMomentWrites: readonly SourcePatch[] = [
  ...busyCluster,
  {
    file: 'packages/simulation/src/workload/operations.ts',
    find: '1 + random.below(ttlMsMax)',
    replace: 'random.pick([30, 100, 60_000])',
  },
];

/** Many sealed log files, which every start replays. */
export const longReplays: readonly SourcePatch[] = [
  { file, find: 'random.pick([4, 4, 8, 32, 256])', replace: '4' },
  { file, find: 'logSegmentBytes * random.pick([1, 2])', replace: '1_024 * KIBIBYTE' },
  { file, find: 'hasDiskEngine: random.chance(0.75)', replace: 'hasDiskEngine: false' },
];

/** So many expiring sessions that writes with an unknown outcome leave most of them alone. */
export const manySessions: readonly SourcePatch[] = [
  { file, find: 'keys: random.pick([2, 4, 8]),', replace: 'keys: 64,' },
  { file, find: 'pauseMsMax: random.pick([400, 1_000, 2_500]),', replace: 'pauseMsMax: 100,' },
  { file, find: 'ttlMsMax: random.pick([0, 1_000, 5_000, 20_000]),', replace: 'ttlMsMax: 5_000,' },
];
