// Runs one tier of the tests. The short one checks style too. The long one has all other tests, and finds unused code.
//   node scripts/test.mjs [--long | --unit] [mocha options]     --unit: only the unit tests, without the checks
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { getPriority, setPriority, tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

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

/** Packages whose tests open no sockets and use no real time, so they can run in parallel. */
const pure = 'api-json|base|linearizability|monitoring|protocol|raft|replica|sessions|storage|tables';
/** Packages with network timeouts of a few hundred milliseconds, which run before any node process starts. */
const sensitive = 'client|transport';
/** The other packages start nodes in the test process, on ephemeral ports. */
const others = [`packages/!(simulation|cli|${pure}|${sensitive})`, 'packages/adapters/*'];
/** The scenarios with such nodes. The rest start processes on ports from `test-kit/src/free-port.ts`. */
const embedded = ['e2e/test/@(readmes|redis-applications).test.ts', 'e2e/test/access/*.test.ts'];
/** Each starts whole clusters, so they run last, and beside nothing but each other. */
const smokeTests = 'e2e/test/smoke.test.ts';
const SMOKE_LANES = 2;
/** Tests of the pure packages that run whole clusters, use real disks, or try thousands of cases. */
const integration = [
  'packages/replica/test/@(backups|engine-damage|full-disk|hung-disk|known-changes|measured|recovery|replacement).test.ts',
  'packages/replica/test/@(replica-*|restore-requests|rollback|rolling-upgrade|storage-boot|transfer).test.ts',
  'packages/replica/test/@(conversion|salvage|salvage-policies|salvage-seeds|salvage-user-index).test.ts',
  'packages/storage/test/@(batch-resumption|directory-lock|disk-database|engine|engine-encrypted|log-crash|replacement).test.ts',
  'packages/sessions/test/@(client-spill|determinism|engines|known-ids|previous-release).test.ts',
  'packages/raft/test/save-load.test.ts',
  'packages/replica/test/@(salvage-hidden-losses|salvage-restore).test.ts',
  'packages/sessions/test/@(access-table|block-snapshot|block-store|boundary-commands|client-table|collection-model).test.ts',
  'packages/sessions/test/@(counted-reads|event-cursors|list|restore-checks|restore-generation|sparse-runs).test.ts',
  'packages/tables/test/entries.test.ts',
  'packages/linearizability/test/@(clean|every-order|faults).test.ts',
];

/** The short tier's tests besides the unit and network tests. They start no node process. */
const shortInProcess = [
  'packages/frontend/test/**/*.test.ts',
  'packages/adapters/@(session-store|key-store|store-conformance)/test/**/*.test.ts',
  'packages/redis/test/@(commands|doubles|glob|pipeline|protocol|reply-writer|request-reader).test.ts',
  'packages/http/test/@(sessions|conditions|exchange).test.ts',
];
const shortSimulation = ['packages/simulation/test/@(default-seeds|skips-behind-writes|virtual-cluster).test.ts'];
/** The manual, and real nodes on every protocol. */
const shortClusters = ['e2e/test/@(cluster|mixed-history|manual-limits|manual-recipes|manual-tables).test.ts'];

/** The build has already checked the types of the source. `npm run test:types` checks those of the tests. */
const style = { name: 'style', program: 'biome', args: ['check', '.'] };
const unusedCode = { name: 'unused code', program: 'knip', args: [] };
const unit = { name: 'unit', args: [...testsOf([`packages/@(${pure})`]), ...without(integration)] };
const network = { name: 'network', args: testsOf([`packages/@(${sensitive})`]) };
/** As `nice` counts: such a process gets a third of what another one gets, where both want all. */
const BACKGROUND_NICENESS = 5;
/** A run that is one process competes with runs that have a process for each node. */
const SINGLE_PROCESS_NICENESS = 2;
/** Any idle lane takes the next of these. The longest run comes first, and short ones come last to fill the gaps. */
const queue = [
  { name: 'in-process nodes', args: testsOf(others), niceness: 0 },
  processTests('[a-c]'),
  processTests('[d-e]'),
  { name: 'simulation', args: testsOf(['packages/simulation']), niceness: SINGLE_PROCESS_NICENESS },
  processTests('[f-k]'),
  processTests('[!a-k]'),
  { name: 'integration', args: integration, niceness: SINGLE_PROCESS_NICENESS },
  { name: 'command line', args: testsOf(['bench', 'packages/cli']) },
  { name: 'in-process scenarios', args: [...embedded, ...testsOf(['examples/*'])], niceness: 0 },
  { name: 'access through the proxy', args: ['e2e/test/access/@(quotas|roles).test.ts'], route: 'proxy', niceness: 0 },
];
const SLOWEST_FILES = 20;
const FAILURE_CHARACTERS = 1_500;

function processTests(initials) {
  return { name: `e2e ${initials}`, args: [`e2e/test/**/${initials}*.test.ts`, ...without([...embedded, smokeTests])] };
}

function without(files) {
  return files.flatMap((file) => ['--ignore', file]);
}

function testsOf(folders) {
  return folders.map((folder) => `${folder}/test/**/*.test.ts`);
}

const asked = process.argv.slice(2).filter((word) => word !== '--unit' && word !== '--long');
const results = [];
/** The output of runs that ended while another one was printing. */
const held = [];
let isPrinting = false;
/** One for each lane: see `test-kit/src/free-port.ts`. */
const freePortRanges = ['0/3', '1/3', '2/3'];

/** One run at a time prints as it goes. The output of the others follows in one piece. */
async function run({ name, program = 'mocha', args, niceness = 0, lane, route = process.env.HOLDFAST_TEST_ROUTE }) {
  const isLive = !isPrinting;
  isPrinting = true;
  const stdio = isLive ? 'inherit' : ['ignore', 'pipe', 'pipe'];
  const portRange = freePortRanges.shift();
  const env = {
    ...process.env,
    HOLDFAST_TEST_COUNTS: countsPath,
    HOLDFAST_TEST_LANE: lane,
    HOLDFAST_TEST_PORT_RANGE: portRange,
    HOLDFAST_TEST_ROUTE: route,
  };
  const words = program === 'mocha' ? [...asked, ...args] : args;
  const startS = process.uptime();
  const child = spawn(join(root, 'node_modules', '.bin', program), words, { cwd: root, stdio, env });
  if (child.pid) setPriority(child.pid, Math.min(19, getPriority() + niceness));
  const output = [];
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk) => output.push(chunk));
  const [code, signal] = await once(child, 'close');
  freePortRanges.push(portRange);
  if (signal) process.kill(process.pid, signal);
  results.push({ name, program, code: code ?? 1, startS, endS: process.uptime() });
  held.push(...output);
  if (isLive) isPrinting = false;
  if (!isPrinting) process.stdout.write(Buffer.concat(held.splice(0)));
}

/** Empties `runs`, which other lanes may share. */
async function drain(runs, niceness) {
  while (runs.length > 0) await run({ niceness, ...runs.shift() });
}

/** Three lanes keep two cores busy, because tests of nodes wait about half of the time. */
async function runShort() {
  const networkRun = run(network);
  const checksRun = drain([style, { name: 'simulation', args: shortSimulation }], BACKGROUND_NICENESS);
  await Promise.all([
    drain([unit], BACKGROUND_NICENESS),
    networkRun.then(() => run({ name: 'in-process nodes', args: shortInProcess })),
    Promise.all([networkRun, checksRun]).then(() =>
      run({ name: 'clusters', args: shortClusters, niceness: BACKGROUND_NICENESS }),
    ),
  ]);
}

async function runLong() {
  const ignored = without([...shortInProcess, ...shortSimulation, ...shortClusters]);
  const shared = [...queue.map((each) => ({ ...each, args: [...each.args, ...ignored] })), unusedCode];
  await Promise.all([...freePortRanges].map(() => drain(shared, BACKGROUND_NICENESS)));
  const lanes = Array.from({ length: SMOKE_LANES }, (_, index) => `${index}/${SMOKE_LANES}`);
  await Promise.all(lanes.map((lane) => run({ name: `smoke ${lane}`, args: [smokeTests], lane })));
}

function printTimes(counts) {
  const files = counts.flatMap(({ fileMs }) => Object.entries(fileMs)).sort(([, left], [, right]) => right - left);
  const seconds = (value) => `${value.toFixed(0).padStart(5)} s`;
  console.log('slowest files:');
  for (const [file, ms] of files.slice(0, SLOWEST_FILES))
    console.log(`${seconds(ms / 1_000)}  ${relative(root, file)}`);
  console.log('runs, with start and end:');
  for (const { name, code, startS, endS } of results) {
    console.log(`${seconds(startS)}${seconds(endS)}  ${name}${code === 0 ? '' : ': FAILED'}`);
  }
}

const isUnitOnly = process.argv.includes('--unit');
if (asked.some((word) => word.includes('.test.ts')))
  await drain([...(isUnitOnly ? [] : [style, unusedCode]), { name: 'files', args: [] }]);
else if (isUnitOnly) await run({ ...unit, args: ['--parallel', '--jobs', '2', ...unit.args] });
else await (process.argv.includes('--long') ? runLong() : runShort());

const lines = existsSync(countsPath) ? readFileSync(countsPath, 'utf8').trimEnd().split('\n') : [];
const counts = lines.map((line) => JSON.parse(line));
const total = (name) => counts.reduce((sum, count) => sum + count[name], 0);
printTimes(counts);
// The runs print one after the other, so their own reports may be thousands of lines up.
for (const title of counts.flatMap(({ skipped }) => skipped)) console.log(`skipped: ${title}`);
for (const failure of counts.flatMap(({ failed }) => failed))
  console.log(`FAILED: ${failure.slice(0, FAILURE_CHARACTERS)}`);
console.log(`${total('passes')} passed, ${total('failures')} failed, ${total('pending')} skipped`);
// A run that could not load its files has no counts.
const isComplete = counts.length >= results.filter(({ program }) => program === 'mocha').length;
process.exitCode = isComplete && results.every(({ code }) => code === 0) ? 0 : 1;
