// Type-checks the tests, checks style and architecture, then runs every test.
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

/** Neither sockets nor deadlines: these disturb nobody, and nobody them. */
const pure = [
  'bench',
  'packages/{api-json,base,cli,linearizability,monitoring,protocol,raft,replica,sessions,storage}',
];
/** Deadlines of a few hundred ms: these need the machine for themselves. */
const alone = ['packages/{client,transport}'];
/**
 * Nodes in the process of the test, at ports that the system chooses. One that starts again needs its port, so only one
 * run at a time may have such ports.
 */
const others = [
  'packages/!(simulation|api-json|base|monitoring|cli|linearizability|protocol|raft|replica|sessions|storage|client|transport)',
];
/** The scenarios that have such nodes. All others start processes, at ports of their own: see `bench/src/free-port.ts`. */
const embedded = ['outage', 'readmes', 'redis-applications'].map((name) => `e2e/test/${name}.test.ts`);

/**
 * Steps follow each other. The lanes of a step go on side by side, each with one run of mocha after the other. A run
 * that is patient has long deadlines, and lets the others have the processor first.
 */
const steps = [
  [
    [
      { args: testsOf(others) },
      { args: [...embedded, ...testsOf(['examples/*'])] },
      { args: testsOf(['packages/simulation']), isPatient: true },
    ],
    [{ args: [...testsOf(['e2e']), ...embedded.flatMap((file) => ['--ignore', file])], isPatient: true }],
  ],
  [[{ args: ['--parallel', '--jobs', '2', ...testsOf(pure)] }]],
  [[{ args: testsOf(alone) }]],
];
const PATIENT_TIMEOUT_MS = 60_000;
/** As `nice` counts: such a process gets a third of what another one gets, where both want all. */
const PATIENT_NICENESS = 5;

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

for (const [name, args] of [
  ['tsc', ['-p', 'tsconfig.test.json']],
  ['biome', ['check', '.']],
  ['knip', []],
]) {
  const { code } = await run(name, args);
  if (code !== 0) process.exit(code);
}

const asked = process.argv.slice(2);
const areFilesNamed = asked.some((word) => word.includes('.test.ts'));
const codes = [];
for (const lanes of areFilesNamed ? [[[{ args: [] }]]] : steps) {
  const runs = await Promise.all(lanes.map((lane, at) => runLane(lane, at === 0)));
  for (const { code, output } of runs.flat()) {
    process.stdout.write(output);
    codes.push(code);
  }
}

async function runLane(lane, isShownAtOnce) {
  const runs = [];
  for (const { args, isPatient } of lane) {
    const timeout = isPatient ? ['--timeout', `${PATIENT_TIMEOUT_MS}`] : [];
    runs.push(await run('mocha', [...timeout, ...asked, ...args], { isShownAtOnce, isPatient }));
  }
  return runs;
}

const counts = readFileSync(countsPath, 'utf8').trimEnd().split('\n');
const total = (at) => counts.reduce((sum, line) => sum + Number(line.split(' ')[at]), 0);
console.log(`${total(0)} passed, ${total(1)} failed, ${total(2)} skipped`);
// A run that could not load its files has no counts.
process.exitCode = counts.length < codes.length ? 1 : Math.max(...codes);
