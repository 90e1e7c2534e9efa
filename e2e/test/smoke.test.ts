/** Runs a few stress tests at a small size and without their speed criteria. `npm run prove -- --smoke` runs all. */
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { skip } from '../../test-kit/src/skip.ts';
import { runProgram } from '../src/program.ts';
import { EXIT_SKIPPED } from '../src/stress-tests/criteria.ts';

const prove = [process.execPath, ...process.execArgv, fileURLToPath(new URL('../src/prove.ts', import.meta.url))];
/** The compatibility check, and the tests of overload, late writes, messages and expiry, which most changes can affect. */
const names = ['overload', 'promises', 'late-writes', 'messages', 'short-pauses', 'tombstones', 'expiries'];
/** The long tier divides them between its lanes. */
const [lane = 0, lanes = 1] = process.env.HOLDFAST_TEST_LANE?.split('/').map(Number) ?? [];

describe('the smoke mode of the stress test', function () {
  this.timeout(600_000);

  for (const name of names.filter((_, index) => index % lanes === lane)) {
    it(`${name} passes`, async function () {
      const { code, stdout, stderr } = await runProgram([...prove, name, '--smoke']);
      if (code === EXIT_SKIPPED) skip(this, stderr.trim());
      assert.equal(code, 0, `${stderr}${stdout}`);
    });
  }
});
