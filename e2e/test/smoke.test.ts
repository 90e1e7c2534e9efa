/** Runs a few stress tests at a small size and without their speed criteria. `npm run prove -- --smoke` runs all. */
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { skip } from '../../test-kit/src/skip.ts';
import { runProgram } from '../src/program.ts';
import { EXIT_SKIPPED } from '../src/stress-tests/criteria.ts';

const prove = [process.execPath, ...process.execArgv, fileURLToPath(new URL('../src/prove.ts', import.meta.url))];
/** These check that no logout is undone, and that nothing is lost or applied twice. The release check runs the others. */
const names = ['late-writes', 'short-pauses', 'tombstones', 'overload', 'messages', 'expiries'];

describe('the smoke mode of the stress test', function () {
  this.timeout(600_000);

  for (const name of names) {
    it(`${name} passes`, async function () {
      const { code, stdout, stderr } = await runProgram([...prove, name, '--smoke']);
      if (code === EXIT_SKIPPED) skip(this, stderr.trim());
      assert.equal(code, 0, `${stderr}${stdout}`);
    });
  }
});
