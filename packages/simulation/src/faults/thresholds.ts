/** Lowers thresholds for one seed, like FoundationDB's BUGGIFY, and counts how often they are reached. */
import { allThresholds, type Threshold, withThresholds } from '@holdfast/base';
import { Random } from '../world/random.ts';

/** By threshold name. */
export type ThresholdNumbers = Readonly<Record<string, number>>;

/** No workload reaches these, so they keep their defaults. */
const FIXED =
  /^(node\.(openRequests|queuedQueryReplyBytes|replyFrameBytes)|replica\.readRetryMs|storage\.syncsPerFloor)$/;

function variedThresholds(): Threshold[] {
  return allThresholds().filter(({ name }) => !FIXED.test(name));
}

export function thresholdNames(): string[] {
  return variedThresholds().map(({ name }) => name);
}

/** @param lowest exactly these are lowered, as far as possible; undefined: the seed decides */
export function drawThresholds(seed: number, lowest: readonly string[] | undefined): ThresholdNumbers {
  const share = new Random(seed, 'thresholds').pick([0, 0.2, 0.5, 0.5, 0.9]);
  const values: Record<string, number> = {};
  for (const threshold of variedThresholds()) {
    // A stream for each, so that a new threshold does not change the others.
    const random = new Random(seed, threshold.name);
    if (lowest?.includes(threshold.name)) values[threshold.name] = threshold.simulatedRange[0];
    else if (lowest === undefined && random.chance(share)) values[threshold.name] = drawValue(random, threshold);
  }
  return values;
}

/** Favors low values, which small workloads reach. */
function drawValue(random: Random, { simulatedRange: [min, max] }: Threshold): number {
  return min + Math.round((max - min) * random.next() ** 3);
}

/** Runs `action` with these values. The hits include every threshold, also those that were not reached. */
export async function countHits(values: ThresholdNumbers, action: () => Promise<void>): Promise<ThresholdNumbers> {
  const before = new Map(allThresholds().map((threshold) => [threshold, threshold.hits]));
  await withThresholds(values, action);
  return Object.fromEntries([...before].map(([{ name, hits }, hitsBefore]) => [name, hits - hitsBefore]));
}

export function addHits(total: Record<string, number>, hits: ThresholdNumbers): void {
  for (const [name, count] of Object.entries(hits)) total[name] = (total[name] ?? 0) + count;
}
