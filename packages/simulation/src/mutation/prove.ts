/** `npm run prove -- mutation`: measures how many random changes of the source the tests notice. */
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { runCommand, UsageError, wholeNumber } from '../command-line.ts';
import { SEED_MAX } from '../world/random.ts';
import { modules } from './modules.ts';
import { drawMutants, type Mutant, mutate } from './mutant.ts';
import { TestProcess } from './test-process.ts';
import { TestSuite, type Verdict } from './test-suite.ts';

const KILLED_PERCENT_MIN = 85;
const USAGE = `npm run prove -- mutation [--seed 1] [--count 300] [--modules NAMES] [--only TEXTS] [--except FILE]
  --seed N        selects the mutants
  --count N       number of mutants
  --modules NAMES some of ${Object.keys(modules).join(',')}
  --only TEXTS    only the mutants whose file name or ID contains one of these
  --except FILE   none of the mutants in this output of earlier runs
  --tests FILES   the test files to run, instead of each module's own
  --budget MS     run only the fastest tests of each mutant, for about this long
Separate the items of a list with commas.
Exit 0: at least ${KILLED_PERCENT_MIN} % of the mutants make a test fail; 1: fewer do; 2: usage.`;

const root = new URL('../../../../', import.meta.url);

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      seed: { type: 'string', default: '1' },
      count: { type: 'string', default: '300' },
      modules: { type: 'string', default: Object.keys(modules).join(',') },
      only: { type: 'string', default: '' },
      except: { type: 'string' },
      tests: { type: 'string' },
      budget: { type: 'string' },
    },
  });
  const seed = wholeNumber(values.seed, 'seed', 0, SEED_MAX);
  const count = wholeNumber(values.count, 'count', 1);
  const budgetMs = values.budget === undefined ? undefined : wholeNumber(values.budget, 'budget', 0);
  const earlier = values.except === undefined ? '' : readFileSync(values.except, 'utf8');
  const only = values.only.split(',');
  const chosen = values.modules.split(',').map(readModule);
  const candidates = chosen
    .flatMap(({ mutants }) => mutants)
    .filter(({ id, file }) => !earlier.includes(id) && only.some((text) => `${file} ${id}`.includes(text)));
  const drawn = new Set(drawMutants(candidates, count, seed));
  if (drawn.size === 0) throw new UsageError('--only and --except leave no mutant');

  console.log(`seed ${seed}: ${drawn.size} of ${candidates.length} mutants`);
  let killed = 0;
  for (const { name, sources, mutants, tests } of chosen) {
    const own = mutants.filter((mutant) => drawn.has(mutant));
    if (own.length === 0) continue;
    console.log(`\n${name}: ${own.length} of ${mutants.length} mutants`);
    killed += await countKilled(new TestProcess(sources), values.tests?.split(',') ?? tests, own, budgetMs);
  }
  const percent = (100 * killed) / drawn.size;
  console.log(`\n${killed} of ${drawn.size} killed: ${percent.toFixed(0)} %`);
  console.log(percent >= KILLED_PERCENT_MIN ? 'holds' : 'DOES NOT HOLD');
  return percent >= KILLED_PERCENT_MIN ? 0 : 1;
}

function readModule(name: string) {
  const module = modules[name];
  if (module === undefined) throw new UsageError(`--modules: there is no module "${name}"`);
  const sources = module.sources.map((file) => mutate(file, readFileSync(new URL(file, root), 'utf8')));
  return { name, sources, mutants: sources.flatMap(({ mutants }) => mutants), tests: module.tests };
}

async function countKilled(
  runner: TestProcess,
  tests: readonly string[],
  mutants: readonly Mutant[],
  budgetMs: number | undefined,
): Promise<number> {
  const suite = new TestSuite(runner, ({ title }, failure) =>
    console.log(`warning: ignoring "${title}", which fails without a mutant: ${failure}`),
  );
  let killed = 0;
  try {
    for (const file of tests) await suite.add(file);
    for (const mutant of mutants) {
      const verdict = await suite.judge(mutant.id, budgetMs);
      if (verdict.result === 'killed') killed += 1;
      console.log(describe(mutant, verdict));
    }
  } finally {
    runner.stop();
  }
  return killed;
}

function describe({ id, file, line, original, replacement }: Mutant, verdict: Verdict): string {
  const change = `${id} ${file}:${line} \`${original}\` → \`${replacement}\``;
  if (verdict.result !== 'killed') return `${verdict.result.toUpperCase()} ${change}`;
  return `killed ${change} by "${verdict.test.title}": ${verdict.failure}`;
}

void runCommand(USAGE, main);
