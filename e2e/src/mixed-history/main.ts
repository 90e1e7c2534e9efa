// The clients of the proof, in a network namespace that reaches the nodes: main.ts ROUNDS PLACES_AS_JSON
import { print } from '../proofs/telling.ts';
import { seededRandom } from '../seeded-random.ts';
import { lies } from './lies.ts';
import { MixedHistory } from './mixed-history.ts';
import { type Place, partitions } from './network.ts';

const [roundsText, placesText = ''] = process.argv.slice(2);
process.exitCode = (await holds(Number(roundsText), JSON.parse(placesText) as Place[])) ? 0 : 1;

async function holds(rounds: number, places: readonly Place[]): Promise<boolean> {
  await using mixed = await MixedHistory.start(seededRandom(Date.now()), places);
  const faults = [...partitions, undefined];
  let wrong = 0;
  for (let round = 0; round < rounds; round += 1) {
    const partition = faults[round % faults.length];
    const { operations, result } = await mixed.underFaults(partition);
    const unknown = operations.filter(({ status }) => status === 'info').length;
    if (!result.ok) wrong += 1;
    const fault = partition?.name ?? 'the leader is frozen';
    print(`${round + 1}, ${fault}: ${operations.length} operations, ${unknown} unknown: ${result.verdict}`);
    if (result.verdict === 'violation') print(result.explanation);
  }
  print(`${wrong} of ${rounds} histories are not linearizable, or undecided`);
  let unnoticed = 0;
  for (const [name, lie] of Object.entries(lies)) {
    const { result } = await mixed.withLies(lie);
    if (result.verdict !== 'violation') unnoticed += 1;
    print(`planted ${name}: ${result.verdict}`);
  }
  return wrong === 0 && unnoticed === 0;
}
