// Tier: release
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { runProgram } from '../../e2e/src/program.ts';
import { skip } from '../../test-kit/src/skip.ts';
import { findProgram } from '../src/processes.ts';

const pathOf = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));
const command = [process.execPath, pathOf('../../scripts/run.mjs'), '--source', 'bench/src/page/main.ts'];

describe('the benchmark of a page', () => {
  it('measures commands, hashes and Express on Holdfast with leases, with and without a due write', async function () {
    if (process.platform !== 'linux' || findProgram('cc') === undefined) skip(this, 'it needs Linux and a C compiler');
    const options = '--systems leases --pages commands,hash,express --round-trips 1 --seconds 0 --warm-up 0 --idle 1';
    const { code, stdout, stderr } = await runProgram([...command, ...options.split(' ')], { cwd: pathOf('../..') });
    assert.equal(code, 0, stderr);
    assert.match(stdout, /^\| Holdfast [\d.]+, leases +\| +[\d.]+ \|$/m);
    const rows = [...stdout.matchAll(/^\| (.+?) +\| +1 \| +[\d.]+\/[\d.]+\/[\d.]+ \|$/gm)].map(([, page]) => page);
    assert.deepEqual(rows, [
      'two reads',
      'two reads, due',
      'two reads, hash',
      'two reads, hash, due',
      'Express',
      'Express, due',
    ]);
  });
});
