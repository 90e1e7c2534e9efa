// The record of how many seconds each test file takes, by which the longest files start first.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const RECORD = 'scripts/test-durations.json';
/** More than most files take, so that a new file which is slow does not start last. */
const UNKNOWN_S = 10;

const read = (root) => JSON.parse(readFileSync(join(root, RECORD), 'utf8'));

/** @param {string[]} files relative to the root */
export function longestFirst(root, files) {
  const seconds = read(root);
  return files.toSorted((left, right) => (seconds[right] ?? UNKNOWN_S) - (seconds[left] ?? UNKNOWN_S));
}

/** Keeps the durations of other files that still exist. @param {{ name: string, seconds: number }[]} results */
export function recordDurations(root, results) {
  const measured = Object.fromEntries(results.map(({ name, seconds }) => [name, Math.round(seconds)]));
  const entries = Object.entries({ ...read(root), ...measured }).filter(([file]) => existsSync(join(root, file)));
  entries.sort(([left], [right]) => left.localeCompare(right, 'en'));
  writeFileSync(join(root, RECORD), `${JSON.stringify(Object.fromEntries(entries), null, 2)}\n`);
}
