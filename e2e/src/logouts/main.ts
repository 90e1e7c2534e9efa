// npm run prove -- logouts [--only Django,Spring] [--scenarios races,outage] [--rounds 100] [--store valkey]
import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { chosen } from '../applications/chosen.ts';
import { install } from '../applications/install.ts';
import { print, seconds } from '../stress-tests/output.ts';
import type { Framework } from './framework.ts';
import { frameworks } from './frameworks.ts';
import { Gates } from './gates.ts';
import { type Run, runScenarios, scenarios } from './scenarios.ts';
import { Holdfast, startValkey } from './stores.ts';

const text = { type: 'string' } as const;
const { values } = parseArgs({ options: { only: text, scenarios: text, rounds: text, store: text } });
const names = chosen(values.only, Object.keys(frameworks) as (keyof typeof frameworks)[]);
const isValkey = chosen(values.store, ['holdfast', 'valkey'])[0] === 'valkey';
const steps = chosen(values.scenarios ?? (isValkey ? 'control' : undefined), scenarios);
const rounds = Number(values.rounds ?? 100);
assert.ok(Number.isInteger(rounds) && rounds > 0, '--rounds must be a positive whole number');
assert.ok(!isValkey || steps.join() === 'control', 'Valkey has no policies, so it runs only the scenario "control"');

await install([...names.flatMap((name) => frameworks[name].needs), ...(isValkey ? (['valkey'] as const) : [])]);
const failures: string[] = [];
{
  await using directory = await temporaryDirectory();
  await using store = await (isValkey ? startValkey() : Holdfast.start(3));
  using gates = await Gates.start();
  for (const name of names) {
    const framework: Framework = frameworks[name];
    let sinceMs = performance.now();
    const report = (step: string, result: Parameters<Run['report']>[1]): void => {
      if (result instanceof Error) failures.push(`${name}, ${step}`);
      print(
        `  ${step} (${seconds(performance.now() - sinceMs)}): ${result instanceof Error ? `FAILS: ${result.message}` : result}`,
      );
      sinceMs = performance.now();
    };
    print(name);
    const run = { store, gates, directory: directory.path, scenarios: steps, rounds, report };
    await runScenarios(framework, run).catch((error: Error) => report('setup', error));
  }
}
print(failures.length === 0 ? 'holds' : `DOES NOT HOLD: ${failures.join('; ')}`);
process.exit(failures.length === 0 ? 0 : 1);
