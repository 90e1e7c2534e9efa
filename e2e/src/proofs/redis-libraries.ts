import { AssertionError } from 'node:assert';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { Balancer } from '../balancer.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { installLibraries, libraries } from '../collections/libraries.ts';
import { replays } from '../collections/replays.ts';
import type { Scenario, ScenarioContext } from '../collections/scenario.ts';
import { addNode } from '../large-data/samples.ts';
import { underLeaderKills } from '../leader-kills.ts';
import { sleep } from '../waiting.ts';
import { print } from './telling.ts';

export async function proveRedisLibraries(kills: number): Promise<boolean> {
  await using cluster = await ClusterProcess.start(0);
  const load = installLibraries(join(cluster.directory, 'libraries'));
  const nodes = [await addNode(cluster), await addNode(cluster), await addNode(cluster)];
  using balancer = await Balancer.start(nodes.map(({ redisPort }) => redisPort));
  const closers: (() => unknown)[] = [];
  const context: ScenarioContext = { port: balancer.port, onEnd: (close) => closers.push(close) };
  try {
    const scenarios = Object.entries({ ...libraries(context, load), ...replays(context) });
    let results: boolean[] = [];
    const runAll = async (stop: AbortSignal): Promise<void> => {
      results = await Promise.all(scenarios.map(([name, scenario]) => run(name, scenario, stop)));
    };
    const { unhandled } = await underLeaderKills(cluster, kills, runAll, print);
    return unhandled === 0 && results.every(Boolean);
  } finally {
    await Promise.allSettled(closers.map((close) => close()));
  }
}

/** A round may fail with an error while nodes are down. A wrong reply, or any error afterwards, fails the test. */
async function run(name: string, scenario: Scenario, stop: AbortSignal): Promise<boolean> {
  const round = () => scenario(randomBytes(8).toString('hex'));
  const checks: (() => Promise<void>)[] = [];
  const errors: string[] = [];
  try {
    while (!stop.aborted) {
      try {
        checks.push(await round());
      } catch (error) {
        if (error instanceof AssertionError) throw error;
        errors.push(String(error).slice(0, 80));
      }
      await sleep(100);
    }
    checks.push(await round());
    for (const check of checks) await check();
  } catch (error) {
    print(`${name}: FAILED: ${error instanceof Error ? error.stack : error}`);
    return false;
  }
  print(`${name}: ${checks.length} rounds verified, ${errors.length} interrupted`);
  for (const error of new Set(errors)) print(`  ${error}`);
  return checks.length > 1;
}
