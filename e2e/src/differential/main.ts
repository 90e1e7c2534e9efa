// npm run prove -- differential [--minutes N] [--seed N] [--kills N] [--proxy]
import assert from 'node:assert/strict';
import { isRedisInstalled } from '../../../test-kit/src/redis-server.ts';
import { isThroughProxy } from '../redis-route.ts';
import { assertSpeed, isSmoke, requires } from '../stress-tests/criteria.ts';
import { integerOptions } from '../stress-tests/options.ts';
import { print } from '../stress-tests/output.ts';
import { runRound } from './round.ts';

/** Replies to TTL are compared in steps of 100 s, so a round must be shorter. */
const LOAD_MS = isSmoke ? 4_000 : 30_000;

const { minutes, seed: firstSeed, kills } = integerOptions({ minutes: 5, seed: 1, kills: 4 });
requires(isRedisInstalled, 'redis-server');

const sums: Record<string, number> = {};
const untilMs = performance.now() + minutes * 60_000;
let seed = firstSeed;
do {
  const totals = await runRound({ seed, kills, pauseMs: LOAD_MS / (kills + 1) });
  print(`seed ${seed}: ${JSON.stringify(totals)}`);
  for (const [name, count] of Object.entries(totals)) sums[name] = (sums[name] ?? 0) + count;
  seed += 1;
} while (!isSmoke && performance.now() < untilMs);
for (const name of ['redis', 'native', 'http', 'increments', 'largeWrites']) assert.ok(sums[name], `no ${name}`);
if (isThroughProxy) assertSpeed(sums.interrupted === 0, `${sums.interrupted} pipelines were interrupted`);
print(`no difference in ${seed - firstSeed} rounds: ${JSON.stringify(sums)}`);
