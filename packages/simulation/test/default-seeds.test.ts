// Tier: short
import { checkSeed } from './run-seeds.ts';

/** Others with `HOLDFAST_SEEDS=7,8,9`. */
const SEEDS = process.env.HOLDFAST_SEEDS?.split(',').map(Number) ?? [4, 5, 6];

describe('a simulated cluster with default options', () => {
  for (const seed of SEEDS) it(`keeps every invariant and recovers (seed ${seed})`, () => checkSeed(seed));
});
