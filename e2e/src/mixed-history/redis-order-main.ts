// The clients of the proof, in a network namespace that reaches the nodes: redis-order-main.ts ROUNDS PLACES_AS_JSON
import { findAnomaly } from '../../../packages/linearizability/src/index.ts';
import { print } from '../proofs/telling.ts';
import { seededRandom } from '../seeded-random.ts';
import { MixedHistory } from './mixed-history.ts';
import { type Place, partitions } from './network.ts';

/** A round with fewer shows nothing. */
const acknowledgedMin = 50;

const [roundsText, placesText = ''] = process.argv.slice(2);
process.exitCode = (await holds(Number(roundsText), JSON.parse(placesText) as Place[])) ? 0 : 1;

async function holds(rounds: number, places: readonly Place[]): Promise<boolean> {
  await using mixed = await MixedHistory.start(seededRandom(Date.now()), places);
  const faults = [...partitions, undefined];
  for (let round = 0; round < rounds; round += 1) {
    const partition = faults[round % faults.length];
    const history = await mixed.transactionsUnderFaults(partition);
    const acknowledged = history.filter(({ status }) => status === 'ok').length;
    const anomaly = findAnomaly(history);
    const fault = partition?.name ?? 'the leader is frozen';
    print(`${round + 1}, ${fault}: ${acknowledged} of ${history.length} acknowledged: ${anomaly ?? 'no anomaly'}`);
    if (anomaly !== undefined || acknowledged < acknowledgedMin) return false;
  }
  return true;
}
