/** Runs several stress tests, one after the other, and gives one verdict. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { print } from './output.ts';

/** @param program relative to the repository @returns its exit code */
export function runSource(program: string, args: readonly string[]): number {
  const path = fileURLToPath(new URL(`../../../${program}`, import.meta.url));
  return spawnSync(process.execPath, [...process.execArgv, path, ...args], { stdio: 'inherit' }).status ?? 1;
}

/** @param words the arguments of `npm run prove` @returns its exit code */
function runStep(words: readonly string[]): number {
  return runSource('e2e/src/prove.ts', words);
}

/**
 * Each step has its own process, so that a crash does not stop the rest. A step that skips itself has failed.
 * @param steps the arguments of `npm run prove` for each
 * @returns the exit code
 */
export function runSequence(steps: readonly (readonly string[])[], run = runStep, log = print): number {
  const results = steps.map((words, index) => {
    log(`\n=== ${index + 1} of ${steps.length}: ${words.join(' ')}`);
    const startMs = performance.now();
    const holds = run(words) === 0;
    const tookS = Math.round((performance.now() - startMs) / 1_000);
    const line = `${holds ? 'holds' : 'FAILS'} ${String(tookS).padStart(5)} s  ${words.join(' ')}`;
    log(`=== ${line}`);
    return { holds, line };
  });
  const passed = results.filter(({ holds }) => holds).length;
  const verdict = passed === steps.length ? 'holds' : 'DOES NOT HOLD';
  log(`\n${results.map(({ line }) => line).join('\n')}`);
  log(`${verdict}: ${passed} of ${steps.length} stress tests passed in ${(process.uptime() / 60).toFixed(1)} min`);
  return passed === steps.length ? 0 : 1;
}
