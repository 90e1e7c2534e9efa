// Tier: short
import assert from 'node:assert/strict';
import { runnerBetween } from '../src/package-runner.ts';

/** Process 3 runs in 2, which runs in 1. */
const among = (grandparent: string, parent: string): number | undefined =>
  runnerBetween(2, (pid) => ({ parent: pid - 1, commandLine: pid === 2 ? parent : grandparent }));

describe('the package runner that runs this process', () => {
  for (const [grandparent, parent, runner] of [
    ['npm exec holdfast start --data d', "sh -c 'holdfast' start --data d ", 1],
    ['/usr/bin/node /usr/lib/node_modules/npm/bin/npx-cli.js holdfast start', '/bin/sh -c holdfast start ', 1],
    ['bash', 'npm start   ', 2],
    ['bash', 'node /usr/local/bin/pnpm exec holdfast start ', 2],
    // Left running by the script.
    ['npm run db', 'sh -c holdfast start --data d & ', undefined],
    ['npm test', 'sh -c holdfast start --data d >log 2>&1 && mocha ', 1],
    ['bash', 'sh -c holdfast start ', undefined],
    ['sshd', '-bash ', undefined],
    ['npm test', 'node server.js ', undefined],
    ['bash', '/home/ann/npm/run.sh ', undefined],
  ] as const) {
    it(`of "${grandparent}" and "${parent.trim()}" is ${runner === undefined ? 'none' : `the ${runner === 1 ? 'first' : 'second'}`}`, () => {
      assert.equal(among(grandparent, parent), runner);
    });
  }
});
