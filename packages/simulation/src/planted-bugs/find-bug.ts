import { fork } from 'node:child_process';
import type { ProfileOptions } from '../faults/profile.ts';
import { withBundle } from '../patching/bundle.ts';
import { loadSimulator } from '../patching/load-simulator.ts';
import type { SourcePatch } from '../patching/source-patch.ts';
import type { HuntReport, HuntTask } from './hunter.ts';
import type { PlantedBug } from './planted-bug.ts';

/** A seed takes a second or two; one that takes this long will not end by itself. */
const SEED_TIMEOUT_MS = 180_000;
/** For a bug that names its faults: the shortest interval that a seed draws by itself. */
const FAULT_EVERY_MS = 3_000;
/** A search lasts seconds, which is too short to repay eager optimization. */
const NODE_FLAGS = ['--single-threaded-gc', '--min-semi-space-size=16', '--no-turbo-inlining'];

/** How a bug was looked for. */
export interface Hunt {
  readonly bug: PlantedBug;
  /** Undefined: nothing up to the last seed showed it. */
  readonly found: Finding | undefined;
  /** Violations that prove nothing: of another invariant than the bug breaks, or seen without the bug as well. */
  readonly unproven: readonly Finding[];
  readonly seconds: number;
}

/** A violation. */
interface Finding {
  readonly seed: number;
  readonly invariant: string;
  readonly problem: string;
}

/**
 * Runs up to `seedsMax` seeds in a process with the bug in it, until one violates an invariant that the bug is known to
 * break, and keeps it without the bug.
 */
export async function findBug(bug: PlantedBug, seedsMax: number): Promise<Hunt> {
  const startedAtMs = performance.now();
  const { name, patches, setting = [], foundBy } = bug;
  const isAimed = bug.options?.faults !== undefined && bug.options.workload !== 'crowd';
  const options: ProfileOptions = {
    workload: 'sessions',
    ...(isAimed && { faultEveryMs: FAULT_EVERY_MS }),
    ...bug.options,
  };
  const unproven: Finding[] = [];
  let found: Finding | undefined;
  for (let from = 1; found === undefined && from <= seedsMax; ) {
    const finding = await hunt(name, [...setting, ...patches], { from, to: seedsMax, options });
    if (finding === undefined) break;
    const { seed, invariant } = finding;
    const isExpected = foundBy.includes(invariant);
    const isProof = isExpected && (await holds(name, setting, seed, options));
    if (isProof) found = finding;
    else unproven.push(finding);
    from = seed + 1;
  }
  return { bug, found, unproven, seconds: (performance.now() - startedAtMs) / 1_000 };
}

/** Whether a seed breaks no promise without the bug. Without a setting, too, these are the sources that run here. */
async function holds(name: string, setting: readonly SourcePatch[], seed: number, options: ProfileOptions) {
  if (setting.length > 0) return (await hunt(name, setting, { from: seed, to: seed, options })) === undefined;
  const { runSeed } = await loadSimulator();
  return (await runSeed(seed, options)).violation === undefined;
}

/**
 * The first violation in a process whose sources are patched so.
 * @throws {Error} when the process cannot run: a patch does not fit
 */
function hunt(name: string, patches: readonly SourcePatch[], task: HuntTask): Promise<Finding | undefined> {
  return withBundle('planted-bugs/hunter.ts', patches, (program) => runHunter(name, program, task));
}

function runHunter(name: string, program: string, task: HuntTask): Promise<Finding | undefined> {
  const child = fork(program, {
    execArgv: NODE_FLAGS,
    stdio: ['ignore', 'inherit', 'pipe', 'ipc'],
  });
  return new Promise((resolve, reject) => {
    let next = task.from;
    let found: Finding | undefined;
    let errors = '';
    const isStuck = () => {
      found = { seed: next, invariant: 'a run ends', problem: `not within ${SEED_TIMEOUT_MS / 1_000} s` };
      child.kill('SIGKILL');
    };
    let timer = setTimeout(isStuck, SEED_TIMEOUT_MS);
    child.stderr?.on('data', (text) => {
      errors += text;
    });
    child.on('message', ({ seed, violation }: HuntReport) => {
      clearTimeout(timer);
      if (violation === undefined) timer = setTimeout(isStuck, SEED_TIMEOUT_MS);
      else found = { seed, ...violation };
      next = seed + 1;
    });
    child.on('error', reject);
    child.on('close', (code) => {
      clearTimeout(timer);
      if (code === 0 || found !== undefined) resolve(found);
      else reject(new Error(`a process with "${name}" ended with code ${code}: ${errors}`));
    });
    child.send(task);
  });
}
