/** The process behind `TestProcess`. It loads each test file once, and runs single tests on request. */
import { register } from 'node:module';
import { Worker } from 'node:worker_threads';
import { debugChecks } from '@holdfast/base';
import Mocha from 'mocha';
import { MutantSwitch } from './mutant-switch.ts';
import type { Cost, TestRun, WorkerRequest } from './test-process.ts';

const TICK_MS = 50;

const files = new Map<string, Mocha>();
const watchdogLimitMs = new Float64Array(new SharedArrayBuffer(8)).fill(Number.POSITIVE_INFINITY);

async function load(file: string): Promise<Mocha> {
  let mocha = files.get(file);
  if (mocha === undefined) {
    mocha = new Mocha({ reporter: Mocha.reporters.Base }).cleanReferencesAfterRun(false).addFile(file);
    await mocha.loadFilesAsync();
    mocha.files = [];
    files.set(file, mocha);
  }
  return mocha;
}

function titlesOf({ suite }: Mocha): string[] {
  const titles = new Set<string>();
  suite.eachTest((test) => titles.add(test.fullTitle()));
  return [...titles];
}

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

/** Runs a test with its hooks. No limit is in wall time, which would count a busy host against the test. */
async function run(mocha: Mocha, title: string, mutant: string | undefined, limit: Cost): Promise<TestRun> {
  const mutantSwitch = new MutantSwitch(mutant, limit.steps);
  Object.assign(globalThis, { mutantSwitch });
  const startMs = cpuMs();
  watchdogLimitMs[0] = startMs + 2 * limit.cpuMs;
  let failure: string | undefined;
  let idleMs = 0;
  let { idleTime } = performance.nodeTiming;
  let current: Mocha.Runnable | undefined;
  const abort = (reason: string): void => current?.callback?.(new Error(reason));
  const ticks = setInterval(() => {
    // Any time beyond the tick was spent waiting for a core.
    idleMs += Math.min(TICK_MS, performance.nodeTiming.idleTime - idleTime);
    ({ idleTime } = performance.nodeTiming);
    if (idleMs > limit.idleMs) abort('idle time limit');
    else if (cpuMs() - startMs > limit.cpuMs) abort('CPU time limit');
  }, TICK_MS).unref();
  const onEmptyLoop = (): void => void setImmediate(abort, 'never ends');
  process.on('beforeExit', onEmptyLoop).channel?.unref();
  await new Promise((resolve) => {
    const onStart = (runnable: Mocha.Runnable): void => {
      current = runnable;
    };
    const runner = mocha.grep(new RegExp(`^${title.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')}$`)).run(() => {
      resolve(runner.dispose());
    });
    runner.on('test', onStart).on('hook', onStart);
    runner.on('hook end', () => runner.test && onStart(runner.test));
    runner.on('fail', (_test, error) => {
      failure ??= String(error?.message).split('\n')[0];
    });
  });
  process.off('beforeExit', onEmptyLoop).channel?.ref();
  clearInterval(ticks);
  watchdogLimitMs[0] = Number.POSITIVE_INFINITY;
  Object.assign(globalThis, { mutantSwitch: new MutantSwitch() });
  const { steps, reached } = mutantSwitch;
  if (steps > limit.steps) failure = 'endless loop';
  return { failure, reached, cost: { cpuMs: cpuMs() - startMs, idleMs, steps } };
}

debugChecks.overwritesFreedMemory = true;
Object.assign(globalThis, { mutantSwitch: new MutantSwitch() });
// Unlike the option, this also disables the timeouts that tests set, and leaves no timer that would hide a hang.
Object.assign(Mocha.Runnable.prototype, { timeout: () => 0, resetTimeout() {} });
process.setSourceMapsEnabled(false);
new Worker(new URL('./watchdog.mjs', import.meta.url), { workerData: watchdogLimitMs, execArgv: [] }).unref();
// Work that a failed test has left behind may throw between runs. During a run, Mocha reports it.
process.on('uncaughtException', () => {});
process.on('disconnect', () => process.exit());
process.on('message', async (request: WorkerRequest) => {
  if (request.type === 'sources') return register('./loader.mjs', import.meta.url, { data: request.codeByUrl });
  const mocha = await load(request.file).catch(() => process.exit(1));
  process.send?.(
    request.type === 'list' ? titlesOf(mocha) : await run(mocha, request.title, request.mutant, request.limit),
  );
});
