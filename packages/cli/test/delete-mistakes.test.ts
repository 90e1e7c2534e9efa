// Tier: short
import assert from 'node:assert/strict';
import { FakeIo } from './fake-io.ts';

describe('delete with an empty shell variable or a repeated condition', () => {
  for (const args of [
    [],
    [''],
    ['--user'],
    ['--user', ''],
    ['--prefix', ''],
    ['--prefix='],
    ['--prefix', 'sess:', '--user', ''],
    ['--prefix', 'sess:', '--node', ''],
    ['--user', 'ann', '--user', 'bob'],
    ['--prefix', 'sess:test:', '--prefix', 'sess:'],
  ]) {
    it(`refuses ${JSON.stringify(args)}`, async () => {
      const io = new FakeIo();
      assert.equal((await io.run(['delete', ...args])).exitCode, 2);
      assert.deepEqual(io.connections, []);
    });
  }
});
