import assert, { AssertionError } from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { Balancer } from '../balancer.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { debianPackages, installLibraries, libraries } from '../collections/libraries.ts';
import { replays } from '../collections/replays.ts';
import type { Scenario, ScenarioContext } from '../collections/scenario.ts';
import { faults, runWorkload, type Workload } from '../kills/runner.ts';
import { addThreeNodes } from '../redis-node.ts';
import { requirePackages } from './debian-packages.ts';
import { print } from './output.ts';

export async function proveRedisLibraries(kills: number): Promise<void> {
  requirePackages(debianPackages);
  await using cluster = await ClusterProcess.start(0);
  const load = installLibraries(join(cluster.directory, 'libraries'));
  const nodes = await addThreeNodes(cluster);
  using balancer = await Balancer.start(nodes.map(({ redisPort }) => redisPort));
  const closers: (() => unknown)[] = [];
  const context: ScenarioContext = { port: balancer.port, onEnd: (close) => closers.push(close) };
  try {
    const scenarios = Object.entries({ ...libraries(context, load), ...replays(context) });
    print((await runWorkload(cluster, repeated(scenarios), Array(kills).fill(faults['kill-leader']))).summary);
  } finally {
    await Promise.allSettled(closers.map((close) => close()));
  }
}

/** A round may fail with an error while nodes are down. A wrong reply, or any error afterwards, fails the test. */
function repeated(scenarios: readonly (readonly [string, Scenario])[]): Workload {
  return async (_, drive) => {
    const runs = scenarios.map(([name, scenario]) => {
      const checks: (() => Promise<void>)[] = [];
      const round = async () => checks.push(await scenario(randomBytes(8).toString('hex')));
      return { name, checks, round };
    });
    const workers = runs.map(({ name, round }) => async () => {
      await sleep(100);
      return round().then(Boolean, (error) => {
        if (error instanceof AssertionError) throw new Error(`${name} got a wrong reply`, { cause: error });
        print(`  ${name} was interrupted: ${String(error).slice(0, 80)}`);
        return false;
      });
    });
    await drive(workers);
    for (const { name, checks, round } of runs) {
      assert.ok((await round()) > 1, `${name} completed no round during the kills`);
      for (const check of checks) await check();
    }
    return runs.map(({ name, checks }) => `${name}: ${checks.length} rounds verified`).join('\n');
  };
}
