// Checks types, style and unused code, then runs every test, fast ones first.
//   node scripts/test.mjs [--unit] [mocha options]     --unit: only the unit tests, without the checks
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { getPriority, setPriority, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = join(dirname(fileURLToPath(import.meta.url)), '..');
/** Where each run of mocha leaves its counts: see `reporter.mjs`. */
const scratch = mkdtempSync(join(tmpdir(), 'holdfast-test-'));
const countsPath = join(scratch, 'counts');
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));

/** Packages whose tests open no sockets and use no real time, so they can run in parallel. */
const pure = 'api-json|base|linearizability|monitoring|protocol|raft|replica|sessions|storage';
/** Packages with network timeouts of a few hundred milliseconds, which run with nothing beside them. */
const alone = 'client|transport';
/**
 * The other packages start nodes in the test process, on ephemeral ports. A restarted node needs its port back, so only
 * one lane may use such ports.
 */
const others = [`packages/!(simulation|cli|${pure}|${alone})`];
/** The scenarios with such nodes. The rest start processes on ports from `bench/src/free-port.ts`. */
const embedded = ['outage', 'readmes', 'redis-applications'].map((name) => `e2e/test/${name}.test.ts`);
const inParallel = ['--parallel', '--jobs', '2'];
/** Tests of the pure packages that run whole clusters, use real disks, or try thousands of cases. */
const integration = [
  'packages/replica/test/@(backups|engine-damage|full-disk|hung-disk|known-changes|recovery|replacement).test.ts',
  'packages/replica/test/@(replica-*|rollback|rolling-upgrade|storage-boot|transfer).test.ts',
  'packages/storage/test/@(batch-resumption|directory-lock|disk-database|engine|engine-sealed|log-crash|replacement).test.ts',
  'packages/sessions/test/@(determinism|engines|known-ids).test.ts',
  'packages/raft/test/save-load.test.ts',
];

/**
 * Steps run in sequence, the lanes of a step concurrently, and the mocha runs of a lane in sequence. A patient run has
 * a lower priority.
 */
const unitStep = [[{ args: [...inParallel, ...testsOf([`packages/@(${pure})`]), ...without(integration)] }]];
const steps = [
  unitStep,
  [[{ args: [...inParallel, ...integration, ...testsOf(['bench', 'packages/cli'])] }]],
  [[{ args: testsOf([`packages/@(${alone})`]) }]],
  [
    [
      { args: testsOf(others) },
      { args: [...embedded, ...testsOf(['examples/*'])] },
      { args: testsOf(['packages/simulation']), isPatient: true },
    ],
    [{ args: [...testsOf(['e2e']), ...without(embedded)], isPatient: true }],
  ],
];
/** As `nice` counts: such a process gets a third of what another one gets, where both want all. */
const PATIENT_NICENESS = 5;

function without(files) {
  return files.flatMap((file) => ['--ignore', file]);
}

function testsOf(folders) {
  return folders.map((folder) => `${folder}/test/**/*.test.ts`);
}

/** Resolves to the exit code. What a run says that is not shown at once comes as a whole at its end. */
function run(name, args, { isShownAtOnce = true, isPatient = false } = {}) {
  const stdio = isShownAtOnce ? 'inherit' : ['ignore', 'pipe', 'pipe'];
  const env = { ...process.env, HOLDFAST_TEST_COUNTS: countsPath };
  const child = spawn(join(root, 'node_modules', '.bin', name), args, { cwd: root, stdio, env });
  if (isPatient && child.pid) setPriority(child.pid, Math.min(19, getPriority() + PATIENT_NICENESS));
  const output = [];
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk) => output.push(chunk));
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (code, signal) => {
      if (signal) process.kill(process.pid, signal);
      resolve({ code: code ?? 1, output: Buffer.concat(output) });
    });
  });
}

const isUnitOnly = process.argv.includes('--unit');
const checks = [
  ['tsc', ['-p', 'tsconfig.test.json']],
  ['biome', ['check', '.']],
  ['knip', []],
];
for (const [name, args] of isUnitOnly ? [] : checks) {
  const { code } = await run(name, args);
  if (code !== 0) process.exit(code);
}

const asked = process.argv.slice(2).filter((word) => word !== '--unit');
const areFilesNamed = asked.some((word) => word.includes('.test.ts'));
const selected = isUnitOnly ? [unitStep] : steps;
const codes = [];
for (const lanes of areFilesNamed ? [[[{ args: [] }]]] : selected) {
  const runs = await Promise.all(lanes.map((lane, at) => runLane(lane, at === 0)));
  for (const { code, output } of runs.flat()) {
    process.stdout.write(output);
    codes.push(code);
  }
}

async function runLane(lane, isShownAtOnce) {
  const runs = [];
  for (const { args, isPatient } of lane) {
    runs.push(await run('mocha', [...asked, ...args], { isShownAtOnce, isPatient }));
  }
  return runs;
}

const counts = readFileSync(countsPath, 'utf8').trimEnd().split('\n');
const total = (at) => counts.reduce((sum, line) => sum + Number(line.split(' ')[at]), 0);
console.log(`${total(0)} passed, ${total(1)} failed, ${total(2)} skipped`);
// A run that could not load its files has no counts.
process.exitCode = counts.length < codes.length ? 1 : Math.max(...codes);
