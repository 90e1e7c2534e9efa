import { fork } from 'node:child_process';
import type { ProfileOptions } from '../faults/profile.ts';
import { withBundle } from '../patching/bundle.ts';
import { loadSimulator } from '../patching/load-simulator.ts';
import type { SourcePatch } from '../patching/source-patch.ts';
import type { HuntReport, HuntTask } from './hunter.ts';
import type { PlantedBug } from './planted-bug.ts';

/** A seed that runs this long is killed as stuck. A normal seed takes a second or two. */
const SEED_TIMEOUT_MS = 180_000;
const STUCK = 'a run ends';
/** V8 flags for processes that live only seconds, too briefly for aggressive JIT optimization to pay off. */
const NODE_FLAGS = ['--single-threaded-gc', '--min-semi-space-size=16', '--no-turbo-inlining'];

export interface Hunt {
  readonly bug: PlantedBug;
  /** Undefined if no seed revealed the bug. */
  readonly found: Finding | undefined;
  /** Violations that do not count, because their invariant is not in `foundBy` or they also occur without the bug. */
  readonly unproven: readonly Finding[];
  /** CPU time used by the patched processes. */
  readonly cpuSeconds: number;
}

interface Finding {
  readonly seed: number;
  readonly invariant: string;
  readonly problem: string;
}

interface Search {
  readonly finding: Finding | undefined;
  readonly cpuSeconds: number;
}

/** Serializes the seeds that run in this process, because each overrides the product's limits in global variables. */
let lastCheck = Promise.resolve(true);
const checks = new Map<string, Promise<boolean>>();

/**
 * Runs up to `seedsMax` seeds with the bug planted, until a seed violates one of the bug's `foundBy` invariants but
 * passes without the bug.
 * @param unaimedSeconds if given, the search ignores `bug.options` and `bug.setting`, and runs default seeds for this
 *   much CPU time. A violation of any invariant then counts.
 */
export async function findBug(bug: PlantedBug, seedsMax: number, unaimedSeconds?: number): Promise<Hunt> {
  const { name, patches } = bug;
  const { setting = [], options = {}, needsLeases = false } = unaimedSeconds === undefined ? bug : {};
  const budget = unaimedSeconds ?? Number.MAX_SAFE_INTEGER;
  const unproven: Finding[] = [];
  let cpuSeconds = 0;
  for (let from = 1; from <= seedsMax && cpuSeconds < budget;) {
    const task = { from, to: seedsMax, options, needsLeases, cpuSecondsMax: budget - cpuSeconds };
    const { finding, cpuSeconds: used } = await hunt(name, [...setting, ...patches], task);
    cpuSeconds += used;
    if (finding === undefined || cpuSeconds > budget) break;
    // Give up on a timeout: the machine may just be busy, and the killed process has not reported its CPU time.
    if (unaimedSeconds !== undefined && finding.invariant === STUCK)
      return { bug, found: undefined, unproven: [...unproven, finding], cpuSeconds };
    const isExpected = unaimedSeconds !== undefined || isFoundBy(bug, finding.invariant);
    if (isExpected && (await holds(name, setting, finding.seed, options)))
      return { bug, found: finding, unproven, cpuSeconds };
    unproven.push(finding);
    from = finding.seed + 1;
  }
  return { bug, found: undefined, unproven, cpuSeconds };
}

/**
 * Whether a violation of `invariant` reveals the bug. A bug that is expected to stop a node may first fail the check
 * that starts a node on a copy of its disk, so that failure counts too.
 */
export function isFoundBy({ foundBy }: PlantedBug, invariant: string): boolean {
  if (invariant === 'what is durable would start' && foundBy.includes('a node stops only for its disk')) return true;
  return foundBy.includes(invariant);
}

/** Whether a seed passes without the bug. With no `setting` patches, the seed can run in this process. */
async function holds(name: string, setting: readonly SourcePatch[], seed: number, options: ProfileOptions) {
  if (setting.length > 0)
    return (await hunt(name, setting, { from: seed, to: seed, options, cpuSecondsMax: 0 })).finding === undefined;
  const key = JSON.stringify([seed, options]);
  if (!checks.has(key)) {
    lastCheck = lastCheck
      .then(loadSimulator)
      .then(async ({ runSeed }) => (await runSeed(seed, options)).violation === undefined);
    checks.set(key, lastCheck);
  }
  return checks.get(key);
}

/**
 * Finds the first violation in a child process with `patches` applied.
 * @throws {Error} if the process cannot run, for example because a patch does not apply
 */
function hunt(name: string, patches: readonly SourcePatch[], task: HuntTask): Promise<Search> {
  return withBundle('planted-bugs/hunter.ts', patches, (program) => runHunter(name, program, task));
}

function runHunter(name: string, program: string, task: HuntTask): Promise<Search> {
  const child = fork(program, {
    execArgv: NODE_FLAGS,
    stdio: ['ignore', 'inherit', 'pipe', 'ipc'],
  });
  return new Promise((resolve, reject) => {
    let next = task.from;
    let found: Finding | undefined;
    let cpuSeconds = 0;
    let errors = '';
    const isStuck = () => {
      found = { seed: next, invariant: STUCK, problem: `not within ${SEED_TIMEOUT_MS / 1_000} s` };
      child.kill('SIGKILL');
    };
    let timer = setTimeout(isStuck, SEED_TIMEOUT_MS);
    child.stderr?.on('data', (text) => {
      errors += text;
    });
    child.on('message', ({ seed, violation, cpuSeconds: used }: HuntReport) => {
      cpuSeconds = used;
      clearTimeout(timer);
      if (violation === undefined) timer = setTimeout(isStuck, SEED_TIMEOUT_MS);
      else found = { seed, ...violation };
      next = seed + 1;
    });
    child.on('error', reject);
    child.on('close', (code, signal) => {
      clearTimeout(timer);
      if (signal === 'SIGABRT') found ??= { seed: next, invariant: STUCK, problem: 'aborted, probably out of memory' };
      if (code === 0 || found !== undefined) resolve({ finding: found, cpuSeconds });
      else reject(new Error(`a process with "${name}" ended with code ${code}: ${errors}`));
    });
    child.send(task);
  });
}
