/** Runs stress tests at a small size and without their speed criteria, so that they keep working. */
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { runProgram } from '../src/program.ts';
import { catalog } from '../src/proofs/catalog.ts';

const prove = [process.execPath, ...process.execArgv, fileURLToPath(new URL('../src/prove.ts', import.meta.url))];

describe('the smoke mode of the stress test', function () {
  this.timeout(600_000);

  for (const [name] of Object.entries(catalog).filter(([, { smoke }]) => smoke !== undefined)) {
    it(`${name} passes`, async () => {
      const { code, stdout, stderr } = await runProgram([...prove, name, '--smoke']);
      assert.equal(code, 0, `${stdout}${stderr}`);
    });
  }
});
