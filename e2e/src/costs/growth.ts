/** What an operation costs with many sessions and with few. Two clusters take turns, as the speed of a machine drifts. */

import { assertSpeed, isSmoke } from '../stress-tests/criteria.ts';
import { print } from '../stress-tests/output.ts';
import { printMemory } from './footprint.ts';
import { LoadedCluster, type LoadKind } from './loaded-cluster.ts';

const SCALE = isSmoke ? 0.002 : 1;
const FEW_SESSIONS = SCALE * 10_000;
const STORE_RATIO_MAX = 1.3;
/** Operations of a turn. Reads take several seconds, since they are counted by the second. */
const turnOf = {
  store: { few: SCALE * 50_000, many: SCALE * 250_000 },
  get: { few: SCALE * 300_000, many: SCALE * 300_000 },
};
const GET_TURNS = 8;

interface Pair {
  readonly few: LoadedCluster;
  readonly many: LoadedCluster;
}

export async function proveGrowth(sessions: number): Promise<void> {
  await using few = await LoadedCluster.start(FEW_SESSIONS);
  await using many = await LoadedCluster.start(sessions);
  for (const nodes of [many, few]) await nodes.load('fill');
  print(`${sessions} sessions stored`);
  printMemory(many);
  const stores = await compare({ few, many }, 'store', untilWritten(many, 2 * sessions));
  // Reported without a bound: replicating read counts costs more when fewer reads share a session.
  await compare({ few, many }, 'get', Array.from({ length: GET_TURNS }));
  assertSpeed(stores <= STORE_RATIO_MAX, 'a store costs too much more');
}

/** Turns for so many stores, and on until every node has paid for them with a write of its engine. */
async function* untilWritten(nodes: LoadedCluster, stores: number): AsyncGenerator<void> {
  for (let done = 0; done < stores; done += turnOf.store.many) yield;
  const before = await nodes.engineWrites();
  while (!isSmoke && (await nodes.engineWrites()).some((writes, node) => writes === before[node])) yield;
  // LevelDB still merges files.
  yield;
}

async function compare(
  { few, many }: Pair,
  kind: Exclude<LoadKind, 'fill'>,
  turns: Iterable<void> | AsyncIterable<void>,
): Promise<number> {
  const turn = turnOf[kind];
  // Code is compiled before anything counts.
  for (const nodes of [few, many]) await nodes.load(kind, turn.many);
  // What the large cluster does between its turns counts; what the small one spends on being idle does not.
  const manyBeforeUs = many.cpuUs();
  let fewSpentUs = 0;
  let count = 0;
  for await (const _ of turns) {
    await many.load(kind, turn.many);
    const fewBeforeUs = few.cpuUs();
    await few.load(kind, turn.few);
    fewSpentUs += few.cpuUs() - fewBeforeUs;
    count += 1;
  }
  const fewUs = fewSpentUs / (count * turn.few);
  const manyUs = (many.cpuUs() - manyBeforeUs) / (count * turn.many);
  const costs = `${manyUs.toFixed(1)} µs of processor time each, ${fewUs.toFixed(1)} with ${FEW_SESSIONS} sessions`;
  print(`${kind} ${count * turn.many}: ${costs}; ${(manyUs / fewUs).toFixed(2)} times`);
  printMemory(many);
  return manyUs / fewUs;
}
