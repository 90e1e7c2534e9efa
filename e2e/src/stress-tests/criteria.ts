/** What a stress test needs, and which of its criteria hold only on a quiet machine. */
import assert from 'node:assert/strict';

/** The run is short, and shares the machine with other tests. `--smoke` sets this, also for child processes. */
export const isSmoke = process.env.HOLDFAST_TEST_SMOKE === '1';

/** As in Automake and Meson. */
export const EXIT_SKIPPED = 77;

/** Asserts what depends on the speed of the machine, except in a smoke run. */
export function assertSpeed(isMet: boolean, message: string): void {
  assert.ok(isMet || isSmoke, message);
}

/** Ends the process if the machine lacks something. Call it before anything is started. */
export function requires(isPresent: boolean, what: string): void {
  if (isPresent) return;
  console.error(`requires ${what}`);
  process.exit(EXIT_SKIPPED);
}
