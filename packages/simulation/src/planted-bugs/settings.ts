import type { FaultKind } from '../faults/kinds.ts';
import type { ProfileOptions } from '../faults/profile.ts';
import type { SourcePatch } from '../patching/source-patch.ts';

const file = 'packages/simulation/src/faults/profile.ts';
const requests = 'packages/simulation/src/mix/session-requests.ts';
const inputs = 'packages/simulation/src/mix/inputs.ts';

/** The invariants that a wrong reply can violate. The seed decides which fails first. */
export const wrongReplies = [
  'linearizability',
  'replies match the model',
  'effects match the model',
  'events match changes',
  'watched keys are unchanged',
  'commands once',
  'errors are true',
];

/** Many sessions expire while requests for them are in progress. */
export const shortTtls: readonly SourcePatch[] = [
  { file: inputs, find: 'random.pick([20, 200, 200, 1_000, 5_000])', replace: '60' },
  { file: inputs, find: 'random.pick([0.15, 0.3, 0.5])', replace: '0.5' },
];

/** A short run in which these faults follow each other quickly, and each client reads and writes through one node. */
export function aimedAt(faults: readonly FaultKind[], nodes = 3): ProfileOptions {
  return { workload: 'reads', nodes, seconds: 5, faults, faultEveryMs: 700, thresholds: [] };
}

/** Produces many completed log segments, which every start replays. */
export const longReplays: readonly SourcePatch[] = [
  { file, find: 'random.pick([4, 4, 8, 32, 256])', replace: '4' },
  { file, find: 'logSegmentBytes * random.pick([1, 2])', replace: '1_024 * KIBIBYTE' },
  { file, find: 'hasDiskEngine: random.chance(0.75)', replace: 'hasDiskEngine: false' },
];

/**
 * Repeats the offline repair of a damaged data directory, with a random storage block lost each time. Keeps the Raft
 * log too short to rebuild the lost sessions.
 */
export const manySalvages: readonly SourcePatch[] = [
  { file, find: 'random.pick([4, 4, 8, 32, 256])', replace: '4' },
  { file, find: 'hasDiskEngine: random.chance(0.75)', replace: 'hasDiskEngine: true' },
  {
    file: 'packages/simulation/src/faults/lost-quorum.ts',
    find: 'await trySalvage(world, disaster);',
    replace: 'for (let count = 0; count < 8; count += 1) await trySalvage(world, disaster);',
  },
];

/** Restricts the mixed workload. `shape` is source text that overrides fields of its `Shape`. */
export function only(shape: string): SourcePatch {
  return {
    file: 'packages/simulation/src/mix/presets.ts',
    find: '...presets[workload],',
    replace: `...presets[workload], ${shape},`,
  };
}

/** Makes the workload store sessions with very long or very many field names, and change them with `operation`. */
export function wideSessions(operation: string): SourcePatch[] {
  return [
    only(`callers: ['http'], operations: ['store', '${operation}'], burstMax: 2`),
    { file: inputs, find: 'LARGE_INPUTS = 4', replace: 'LARGE_INPUTS = 100' },
    { file: requests, find: 'random.chance(0.1) ? inputs.wideNames()', replace: 'true ? inputs.wideNames()' },
    { file: requests, find: 'inputs.random.chance(0.02)', replace: 'true' },
  ];
}

/** Shortens the log, so that lagging followers need a snapshot. Selects the in-memory storage engine. */
export const snapshotsOfRows: readonly SourcePatch[] = [
  { file, find: 'random.pick([4, 4, 8, 32, 256])', replace: '4' },
  { file, find: 'hasDiskEngine: random.chance(0.75)', replace: 'hasDiskEngine: false' },
];
