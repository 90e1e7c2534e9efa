// Runs one tier of the tests. The short one checks style too. The long one has all other tests, and finds unused code.
//   node scripts/test.mjs [--long | --unit] [mocha options]     --unit: only the unit tests, without the checks
//   node scripts/test.mjs [PATH...] [--grep PATTERN]            the selected tests of both tiers, without the checks
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { getPriority, setPriority, tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { filesOfRuns } from './test-runs.mjs';
import { selectionOf, TEST_SUFFIX, testFilesIn } from './test-selection.cjs';

if (process.platform === 'win32') {
  console.error('error: the tests need POSIX signals and a POSIX shell, which Windows lacks');
  console.error('  clone the repository inside WSL, and run them there');
  process.exit(1);
}

const root = join(dirname(fileURLToPath(import.meta.url)), '..');
/** Where each run of mocha leaves its counts: see `reporter.mjs`. */
const scratch = mkdtempSync(join(tmpdir(), 'holdfast-test-'));
const countsPath = join(scratch, 'counts');
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));

/** As `nice` counts: such a process gets a third of what another one gets, where both want all. */
const BACKGROUND_NICENESS = 5;
/** A run that is one process competes with runs that have a process for each node. */
const SINGLE_PROCESS_NICENESS = 2;

const files = filesOfRuns(root);
const short = (name, niceness) => ({ name, args: files.short[name], niceness });
const long = (name, niceness = BACKGROUND_NICENESS) => ({ name, args: files.long[name], niceness });

/** The build has already checked the types of the source. `npm run test:types` checks those of the tests. */
const style = { name: 'style', program: 'biome', args: ['check', '.'], niceness: BACKGROUND_NICENESS };
const unusedCode = { name: 'unused code', program: 'knip', args: [], niceness: BACKGROUND_NICENESS };
/** Any idle lane takes the next of these. The longest run comes first, and short ones come last to fill the gaps. */
const queue = [
  long('in-process nodes', 0),
  long('e2e [a-c]'),
  long('e2e [d-e]'),
  long('simulation', SINGLE_PROCESS_NICENESS),
  long('e2e [f-k]'),
  long('e2e [!a-k]'),
  long('integration', SINGLE_PROCESS_NICENESS),
  long('command line'),
  long('in-process scenarios', 0),
  { name: 'access through the proxy', args: ['e2e/test/access/@(quotas|roles).test.ts'], route: 'proxy' },
  unusedCode,
];
/** Each smoke test starts whole clusters, so they run last, and beside nothing but each other. */
const SMOKE_LANES = 2;
const SLOWEST_FILES = 20;
const FAILURE_CHARACTERS = 1_500;

const given = process.argv.slice(2).filter((word) => word !== '--unit' && word !== '--long');
/** The packages in other languages have no test files for mocha. One file runs their linters, tests and conformance cases. */
const integrations = selectionOf(given).paths.filter(
  (path) => /^(\.\/)?integrations(\/|$)/.test(path) && existsSync(join(root, path)),
);
const asked = given.map((word) => (integrations.includes(word) ? 'e2e/test/logins.test.ts' : word));
const { paths, isSearch } = selectionOf(asked);
const isSelection = paths.length > 0 || isSearch;
const results = [];
/** The output of runs that ended while another one was printing. */
const held = [];
let isPrinting = false;
/** One for each lane: see `test-kit/src/free-port.ts`. */
const freePortRanges = ['0/3', '1/3', '2/3'];

/** One run at a time prints as it goes. The output of the others follows in one piece. */
async function run({ name, program = 'mocha', args, niceness = 0, lane, route = process.env.HOLDFAST_TEST_ROUTE }) {
  // Without any path, mocha would run every test.
  if (program === 'mocha' && !isSelection && args.length === 0) return;
  const isLive = !isPrinting;
  isPrinting = true;
  const stdio = isLive ? 'inherit' : ['ignore', 'pipe', 'pipe'];
  const portRange = freePortRanges.shift();
  const env = {
    ...process.env,
    HOLDFAST_TEST_COUNTS: countsPath,
    HOLDFAST_TEST_INTEGRATIONS: integrations.map((path) => relative(root, resolve(root, path))).join(),
    HOLDFAST_TEST_LANE: lane,
    HOLDFAST_TEST_PORT_RANGE: portRange,
    HOLDFAST_TEST_ROUTE: route,
  };
  // A forgotten `it.only` would hide the other tests of its run.
  const words = program === 'mocha' ? [...(isSelection ? [] : ['--forbid-only']), ...asked, ...args] : args;
  const startS = process.uptime();
  const child = spawn(join(root, 'node_modules', '.bin', program), words, { cwd: root, stdio, env });
  if (child.pid) setPriority(child.pid, Math.min(19, getPriority() + niceness));
  const output = [];
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk) => output.push(chunk));
  const [code, signal] = await once(child, 'close');
  freePortRanges.push(portRange);
  // A run that aborts, as when it is out of memory, has failed, but the other runs still report.
  if (signal && signal !== 'SIGABRT') process.kill(process.pid, signal);
  results.push({ name, program, code: code ?? 1, startS, endS: process.uptime() });
  held.push(...output);
  if (isLive) isPrinting = false;
  if (!isPrinting) process.stdout.write(Buffer.concat(held.splice(0)));
}

/** Empties `runs`, which other lanes may share. */
async function drain(runs) {
  while (runs.length > 0) await run(runs.shift());
}

/** Three lanes keep two cores busy, because tests of nodes wait about half of the time. */
async function runShort() {
  const networkRun = run(short('network'));
  const checksRun = drain([style, short('simulation', BACKGROUND_NICENESS)]);
  await Promise.all([
    run(short('unit', BACKGROUND_NICENESS)),
    networkRun.then(() => run(short('in-process nodes'))),
    Promise.all([networkRun, checksRun]).then(() => run(short('clusters', BACKGROUND_NICENESS))),
  ]);
}

async function runLong() {
  await Promise.all([...freePortRanges].map(() => drain(queue)));
  const lanes = Array.from({ length: SMOKE_LANES }, (_, index) => `${index}/${SMOKE_LANES}`);
  await Promise.all(lanes.map((lane) => run({ name: `smoke ${lane}`, args: files.long.smoke, lane })));
}

/** Mocha only warns of a path without tests if another path has some. Globs are left to it. */
function refuseEmptyPaths() {
  for (const path of paths.filter((each) => !/[*?[{(]/.test(each))) {
    const full = resolve(root, path);
    if (full.endsWith(TEST_SUFFIX) ? existsSync(full) : testFilesIn(full).length > 0) continue;
    console.error(`error: "${path}" is neither a test file nor a folder with tests`);
    console.error("  give a path from the repository's root, such as packages/tables");
    process.exit(1);
  }
}

function printTimes(counts) {
  const times = counts.flatMap(({ fileMs }) => Object.entries(fileMs)).sort(([, left], [, right]) => right - left);
  const seconds = (value) => `${value.toFixed(0).padStart(5)} s`;
  console.log('slowest files:');
  for (const [file, ms] of times.slice(0, SLOWEST_FILES))
    console.log(`${seconds(ms / 1_000)}  ${relative(root, file)}`);
  console.log('runs, with start and end:');
  for (const { name, code, startS, endS } of results) {
    console.log(`${seconds(startS)}${seconds(endS)}  ${name}${code === 0 ? '' : ': FAILED'}`);
  }
}

refuseEmptyPaths();
if (isSelection) await run({ name: 'selected tests', args: [] });
else if (process.argv.includes('--unit'))
  await run({ name: 'unit', args: ['--parallel', '--jobs', '2', ...files.short.unit] });
else await (process.argv.includes('--long') ? runLong() : runShort());

const lines = existsSync(countsPath) ? readFileSync(countsPath, 'utf8').trimEnd().split('\n') : [];
const counts = lines.map((line) => JSON.parse(line));
const total = (name) => counts.reduce((sum, count) => sum + count[name], 0);
printTimes(counts);
// The runs print one after the other, so their own reports may be thousands of lines up.
for (const title of counts.flatMap(({ skipped }) => skipped)) console.log(`skipped: ${title}`);
for (const failure of counts.flatMap(({ failed }) => failed))
  console.log(`FAILED: ${failure.slice(0, FAILURE_CHARACTERS)}`);
// A run that crashed or could not load its files has no counts, and neither has a check. The summary must still show a failure.
const isComplete = counts.length >= results.filter(({ program }) => program === 'mocha').length;
const hasPassed = isComplete && results.every(({ code }) => code === 0);
const failures = Math.max(total('failures'), hasPassed ? 0 : 1);
console.log(`${total('passes')} passed, ${failures} failed, ${total('pending')} skipped`);
process.exitCode = hasPassed ? 0 : 1;
