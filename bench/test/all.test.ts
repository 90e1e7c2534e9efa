// Tier: release
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { runProgram } from '../../e2e/src/program.ts';
import { rows } from '../src/all/rows.ts';

const pathOf = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));
const command = [process.execPath, pathOf('../../scripts/run.mjs'), '--source', 'bench/src/all/main.ts'];

describe('the benchmark of every kind of request', () => {
  it('gets the expected replies in every row', async () => {
    const options = ['--systems', 'holdfast', '--seconds', '0'];
    const { code, stdout, stderr } = await runProgram([...command, ...options], { cwd: pathOf('../..') });
    assert.equal(code, 0, stderr);
    const measured = [...stdout.matchAll(/^\| (\S+) +\| +[\d.,]+ \|/gm)].map(([, row]) => row);
    assert.deepEqual(
      measured,
      rows.map(({ name }) => name),
    );
  });
});
