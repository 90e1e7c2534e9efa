import assert from 'node:assert/strict';
import { runProgram } from '../../../e2e/src/program.ts';

describe("the young generation of a proxy's process", () => {
  it('grows to semi-spaces of 8 MiB and no further, with flags that this Node.js knows', async () => {
    const script = `
      import { getHeapSpaceStatistics } from 'node:v8';
      import * as tuning from '${new URL('../dist/v8-tuning.js', import.meta.url)}';
      tuning.tuneV8();
      tuning.limitYoungGeneration();
      const survivors = [];
      let largestBytes = 0;
      for (let turn = 0; turn < 2000; turn += 1) {
        survivors[turn % 200] = Array(5000).fill(turn);
        await new Promise(setImmediate);
        const space = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space');
        largestBytes = Math.max(largestBytes, space.space_used_size + space.space_available_size);
      }
      process.stdout.write(String(largestBytes / 2 ** 20));`;
    const { stdout, stderr } = await runProgram([process.execPath, '--input-type=module', '--eval', script]);
    assert.equal(stderr, '');
    assert.ok(Number(stdout) > 4 && Number(stdout) < 9, `${stdout} MiB`);
  });
});
