/** Runs stress tests at a small size and without their speed criteria, so that they keep working. */
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { skip } from '../../test-kit/src/skip.ts';
import { runProgram } from '../src/program.ts';
import { catalog } from '../src/stress-tests/catalog.ts';
import { EXIT_SKIPPED } from '../src/stress-tests/criteria.ts';

const prove = [process.execPath, ...process.execArgv, fileURLToPath(new URL('../src/prove.ts', import.meta.url))];
/** The long tier divides them between its lanes. */
const [lane = 0, lanes = 1] = process.env.HOLDFAST_TEST_LANE?.split('/').map(Number) ?? [];

describe('the smoke mode of the stress test', function () {
  this.timeout(600_000);
  const names = Object.keys(catalog).filter((name) => catalog[name]?.smoke !== undefined);
  // Packing replaces package.json for a while, which would make a simultaneous `npm start` install the dependencies again.
  const laneOf = (name: string): number => names.indexOf(name === 'toolchains' ? 'npm-start' : name) % lanes;

  for (const name of names.filter((name) => laneOf(name) === lane)) {
    it(`${name} passes`, async function () {
      const { code, stdout, stderr } = await runProgram([...prove, name, '--smoke']);
      if (code === EXIT_SKIPPED) skip(this, stderr.trim());
      assert.equal(code, 0, `${stderr}${stdout}`);
    });
  }
});
