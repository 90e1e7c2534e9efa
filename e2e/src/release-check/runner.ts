/**
 * Runs the steps that have not passed. Each lane has its own ports, and its own clone of the commit, because steps such
 * as `npm pack` rewrite files. Edits in the original clone therefore never reach a running step.
 */
import { appendFileSync, chmodSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { git } from '../../../scripts/file-graph.mjs';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { EXIT_SKIPPED } from '../stress-tests/criteria.ts';
import type { Outcome, Records } from './records.ts';
import { runShell } from './shell.ts';
import type { KeyedStep, Step } from './step.ts';

/** These would narrow a test, or turn off its criteria of speed. */
const narrowing = /^(HOLDFAST_(?!TEST_INSTALL$)|MOCHA_OPTIONS$|VALKEY_UNITS$|BULLMQ_FILES$)/;

export interface Run {
  readonly root: string;
  readonly commit: string;
  readonly records: Records;
  readonly lanes: number;
  /** No step starts that is expected to end later than this many minutes after the first. */
  readonly minutes: number;
  /** The variables of the steps' commands. */
  readonly variables: Readonly<Record<string, string>>;
  /** Whether the step installs programs in the cache that all lanes share. */
  readonly installs: (step: KeyedStep) => boolean;
  /** What this machine lacks for the step, if anything. */
  readonly lackOf: (step: Step) => string | undefined;
  /** Ends the running steps, and starts no more. */
  readonly signal: AbortSignal;
  readonly print: (line: string) => void;
}

export async function runSteps(steps: readonly KeyedStep[], run: Run): Promise<void> {
  await using scratch = await temporaryDirectory();
  // Some tests run the product as another user.
  chmodSync(scratch.path, 0o755);
  const endMs = performance.now() + run.minutes * 60_000;
  const drain = async (queue: KeyedStep[], lane: number): Promise<void> => {
    for (let step = queue.shift(); step !== undefined && !run.signal.aborted; step = queue.shift()) {
      const fits = performance.now() + step.minutes * 60_000 <= endMs;
      if (fits) await runStep(step, join(scratch.path, `${lane}`), `${lane}/${run.lanes}`, run);
    }
  };
  const open = steps.filter((step) => !run.records.hasPassed(step));
  // Short steps come last, and fill the gaps.
  const shared = open.filter(({ isAlone }) => !isAlone).sort((left, right) => right.minutes - left.minutes);
  const others = shared.filter((step) => !run.installs(step));
  const lanes = Array.from({ length: run.lanes }, async (_, lane) => {
    if (lane === 0) await drain(shared.filter(run.installs), lane);
    await drain(others, lane);
  });
  // If one lane throws, the others still need their clones.
  await Promise.allSettled(lanes);
  await Promise.all(lanes);
  await drain(
    open.filter(({ isAlone }) => isAlone),
    0,
  );
}

async function runStep(step: KeyedStep, clone: string, ports: string, run: Run): Promise<void> {
  const { records, print } = run;
  const startMs = performance.now();
  const log = records.begin(step, `${step.name}, at ${run.commit}, on Node.js ${process.version}\n$ ${step.command}`);
  const lack = run.lackOf(step);
  if (lack === undefined) print(`${'started'.padEnd(19)}${step.name}: ${log}`);
  else appendFileSync(log, `${lack}\n`);
  const outcome = lack === undefined ? await attempt(step, clone, ports, log, run) : 'skipped';
  const took = `${Math.round((performance.now() - startMs) / 1_000)} s`;
  appendFileSync(log, `${outcome} after ${took}\n`);
  const kept = records.end(log, outcome);
  print(`${outcome.padEnd(10)}${took.padStart(7)}  ${step.name}${outcome === 'passed' ? '' : `: ${lack ?? kept}`}`);
}

async function attempt(step: KeyedStep, clone: string, ports: string, log: string, run: Run): Promise<Outcome> {
  if (!existsSync(clone)) git(run.root, 'clone', '--quiet', '--no-checkout', '.', clone);
  // Composer's tests install the branch `main`.
  git(clone, 'checkout', '--quiet', '--force', '-B', 'main', run.commit);
  git(clone, 'clean', '--quiet', '--force', '-d');
  const inherited = Object.entries(process.env).filter(([name]) => !narrowing.test(name));
  const env = { ...Object.fromEntries(inherited), HOLDFAST_TEST_PORT_RANGE: ports };
  // They are not exported, because a test may use the same names.
  const variables = { ...run.variables, SEED: `${1 + Number.parseInt(step.key.slice(0, 7), 16)}` };
  const assignments = Object.entries(variables).map(([name, value]) => `${name}='${value.replaceAll("'", "'\\''")}'`);
  const script = [...assignments, step.command].join('\n');
  const hang = AbortSignal.timeout(Math.ceil(30 + 3 * step.minutes) * 60_000);
  const code = await runShell(script, { cwd: clone, env, log, signal: AbortSignal.any([run.signal, hang]) });
  // A step may exit with 0 at a signal.
  if (run.signal.aborted) return 'unfinished';
  if (hang.aborted) appendFileSync(log, 'The step was ended, because it seemed to hang.\n');
  if (code === EXIT_SKIPPED) return 'skipped';
  if (code !== 0 || hang.aborted) return 'failed';
  if (/^\d+ passed, \d+ failed, [1-9]\d* skipped$/m.test(readFileSync(log, 'utf8'))) return 'skipped';
  const changes = git(clone, 'diff', '--name-status', run.commit);
  appendFileSync(log, changes);
  return changes === '' ? 'passed' : 'changed';
}
