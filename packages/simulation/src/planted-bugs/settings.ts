import type { FaultKind, ProfileOptions } from '../faults/profile.ts';
import type { SourcePatch } from '../patching/source-patch.ts';

const file = 'packages/simulation/src/faults/profile.ts';
const operations = 'packages/simulation/src/workload/operations.ts';
const redisWorkload = 'packages/simulation/src/redis/redis-workload.ts';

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
    file: operations,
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

/** Many sessions and a short log, which cannot rebuild them. The survivor is salvaged repeatedly, each time without another block. */
export const manySalvages: readonly SourcePatch[] = [
  ...manySessions,
  { file, find: 'random.pick([4, 4, 8, 32, 256])', replace: '4' },
  { file, find: 'hasDiskEngine: random.chance(0.75)', replace: 'hasDiskEngine: true' },
  {
    file: 'packages/simulation/src/faults/lost-quorum.ts',
    find: 'await trySalvage(world, disaster);',
    replace: 'for (let count = 0; count < 8; count += 1) await trySalvage(world, disaster);',
  },
];

/** Mostly reads, which do not wait for the disk, of sessions that are stored for a moment and then touched for long. */
export const readsBesideTouches: readonly SourcePatch[] = [
  ...busyCluster,
  { file, find: 'sessions: [2, 4, 4, 6],', replace: 'sessions: [8],' },
  { file: operations, find: 'dice = random.next();', replace: 'dice = random.pick([0, 0, 0, 0, 0, 0, 0.5, 0.9]);' },
  { file: operations, find: 'random.chance(0.5) ? 1 + random.below(ttlMsMax)', replace: 'true ? 150' },
  { file: operations, find: 'random.chance(0.3) ? ttlMs : null', replace: '60_000' },
];

/** Many reads of several Redis keys, of which one has just expired. */
export const wideReadsOfExpiringKeys: readonly SourcePatch[] = [
  { file: redisWorkload, find: 'dice < 0.3)', replace: 'dice < 0.45)' },
  { file: redisWorkload, find: 'below(1_000)', replace: 'below(200)' },
  { file: redisWorkload, find: "random.chance(0.2) ? ['read']", replace: "random.chance(0.5) ? ['read']" },
  { file: redisWorkload, find: 'random.pick([1, 1, 2, 4])', replace: '4' },
];
