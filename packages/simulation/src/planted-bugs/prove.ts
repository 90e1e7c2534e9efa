/** `npm run prove -- planted-bugs`: checks that the simulator finds every planted bug, and passes without them. */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { runCommand, UsageError, wholeNumber } from '../command-line.ts';
import { loadSimulator } from '../patching/load-simulator.ts';
import type { SourcePatch } from '../patching/source-patch.ts';
import { SEED_MAX } from '../world/random.ts';
import { findBug, type Hunt } from './find-bug.ts';
import type { PlantedBug } from './planted-bug.ts';
import { plantedBugs } from './planted-bugs.ts';

const USAGE = `npm run prove -- planted-bugs [--seeds 2000] [--only NAMES] [--processes 2] [--clean 20] [--results FILE]
  --unaimed S    run default seeds for S CPU seconds per bug, without its options and setting, and report the rate
  --bugs FILE    use these bugs instead: a JSON array of objects with name, file, find and replace (needs --unaimed)
  --seeds N      maximum number of seeds per bug
  --only NAMES   only bugs whose names contain one of these comma-separated strings
  --processes P  number of bugs to search for in parallel
  --clean N      number of seeds that must first pass without a planted bug
  --results FILE append each result to this file, and skip the bugs that it lists as found (with --unaimed: at all)
Exit 0: every bug was found, or --unaimed has ended; 1: some were not, or a seed fails without a bug; 2: usage.`;

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      seeds: { type: 'string', default: '2000' },
      only: { type: 'string', default: '' },
      processes: { type: 'string', default: '2' },
      results: { type: 'string' },
      unaimed: { type: 'string' },
      bugs: { type: 'string' },
      clean: { type: 'string', default: '20' },
    },
  });
  const parts = values.only.split(',');
  const unaimed = values.unaimed === undefined ? undefined : wholeNumber(values.unaimed, 'unaimed', 1);
  if (values.bugs !== undefined && unaimed === undefined) throw new UsageError('--bugs requires --unaimed');
  const bugs = (values.bugs === undefined ? plantedBugs : bugsIn(values.bugs)).filter(({ name }) =>
    parts.some((part) => name.includes(part)),
  );
  if (bugs.length === 0) throw new UsageError(`--only: no bug has a name that contains "${values.only}"`);
  const seeds = wholeNumber(values.seeds, 'seeds', 1, SEED_MAX);
  const processes = wholeNumber(values.processes, 'processes', 1);
  const clean = wholeNumber(values.clean, 'clean', 0, SEED_MAX);
  const { runSeed } = await loadSimulator();
  for (let seed = 1; seed <= clean; seed += 1) {
    const { violation } = await runSeed(seed, {});
    if (violation === undefined) continue;
    console.log(`seed ${seed} does not hold without any bug: ${violation.invariant}: ${violation.problem}`);
    console.log('DOES NOT HOLD');
    return 1;
  }
  console.log(`seeds 1..${clean} hold without any bug; so does every seed that is named as a finding\n`);
  console.log('| bug | source | faults | found by | at seed | CPU seconds |\n| --- | --- | --- | --- | ---: | ---: |');
  const foundBefore = resultsIn(values.results, unaimed);
  const search = async (bug: PlantedBug): Promise<Hunt> => {
    const before = foundBefore.get(bug.name);
    if (before !== undefined && (before.found !== undefined || unaimed !== undefined)) return { ...before, bug };
    const hunt = await findBug(bug, seeds, unaimed);
    if (values.results !== undefined)
      appendFileSync(values.results, `${JSON.stringify({ ...hunt, bug: bug.name, unaimed })}\n`);
    return hunt;
  };
  const hunts = await inParallel(bugs, processes, search, (hunt) => print(hunt, unaimed === undefined));
  const missed = hunts.filter(({ found }) => found === undefined);
  const limit = unaimed === undefined ? `${seeds} seeds` : `${unaimed} CPU seconds of default seeds`;
  console.log(`\n${hunts.length - missed.length} of ${hunts.length} bugs found within ${limit} each`);
  console.log('* includes a harmless extra change, without which the faulty code is rarely reached');
  for (const { bug, unproven } of hunts) {
    for (const { seed, invariant, problem } of unproven) {
      console.log(`not counted: ${bug.name}, seed ${seed}: ${invariant}: ${problem.split('\n')[0]}`);
    }
  }
  if (unaimed !== undefined) return 0;
  console.log(missed.length === 0 ? 'holds' : 'DOES NOT HOLD');
  return missed.length === 0 ? 0 : 1;
}

function bugsIn(file: string): PlantedBug[] {
  const patches: (SourcePatch & { name: string })[] = JSON.parse(readFileSync(file, 'utf8'));
  return patches.map(({ name, ...patch }) => ({ name, source: patch.file, breaks: '', patches: [patch], foundBy: [] }));
}

/** The saved results of searches with the same `--unaimed` value, by bug name. */
function resultsIn(file: string | undefined, unaimed: number | undefined): Map<string, Omit<Hunt, 'bug'>> {
  const lines = file !== undefined && existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
  const results = lines
    .filter(Boolean)
    .map((line): Omit<Hunt, 'bug'> & { bug: string; unaimed?: number } => JSON.parse(line));
  return new Map(results.filter((result) => result.unaimed === unaimed).map((result) => [result.bug, result]));
}

function print({ bug, found, cpuSeconds }: Hunt, isAimed: boolean): void {
  const { name, source } = bug;
  const { setting, options = {} } = isAimed ? bug : {};
  const size = options.nodes === undefined ? [] : [`${options.nodes} nodes`];
  const where = [...size, ...(options.faults ?? ['all']), ...(setting === undefined ? [] : ['*'])].join(' ');
  const by = found?.invariant ?? '**not found**';
  console.log(`| ${name} | ${source} | ${where} | ${by} | ${found?.seed ?? '–'} | ${cpuSeconds.toFixed(0)} |`);
}

async function inParallel(
  bugs: readonly PlantedBug[],
  processes: number,
  work: (bug: PlantedBug) => Promise<Hunt>,
  onDone: (hunt: Hunt) => void,
): Promise<readonly Hunt[]> {
  const waiting = [...bugs];
  const hunts: Hunt[] = [];
  const worker = async () => {
    for (let bug = waiting.shift(); bug !== undefined; bug = waiting.shift()) {
      const hunt = await work(bug);
      hunts.push(hunt);
      onDone(hunt);
    }
  };
  await Promise.all(Array.from({ length: processes }, worker));
  return hunts;
}

void runCommand(USAGE, main);
