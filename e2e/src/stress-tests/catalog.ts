/** The stress tests that `npm run prove` runs: scenarios too long for `npm test`. */
import type { StressTests } from './stress-test.ts';
import { applicationTests } from './topics/applications.ts';
import { clockTests } from './topics/clocks.ts';
import { failureTests } from './topics/failures.ts';
import { installationTests } from './topics/installation.ts';
import { loadTests } from './topics/load.ts';
import { mutationTests } from './topics/mutations.ts';
import { networkTests } from './topics/networks.ts';
import { redisTests } from './topics/redis.ts';
import { storageTests } from './topics/storage.ts';

export const catalog: StressTests = {
  ...failureTests,
  ...networkTests,
  ...storageTests,
  ...clockTests,
  ...loadTests,
  ...redisTests,
  ...applicationTests,
  ...installationTests,
  ...mutationTests,
};

/** The arguments of `npm run prove` for each smoke run. */
export const smokeSteps: readonly string[][] = Object.entries(catalog).flatMap(([name, { smoke }]) =>
  smoke === undefined ? [] : [[name, '--smoke']],
);
