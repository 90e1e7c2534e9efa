/** Each test preloads a script that makes Node.js lack what another runtime lacks. */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { useTemporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { command } from '../src/cluster-process.ts';
import { Program, runProgram } from '../src/program.ts';

describe('the command on other runtimes', () => {
  const directory = useTemporaryDirectory();
  const start = ['start', '--data', join(directory, 'data'), '--listen', '127.0.0.1:0', '--http', 'none'];

  async function commandAfter(script: string): Promise<string[]> {
    await writeFile(join(directory, 'runtime.cjs'), script);
    return [process.execPath, '--require', join(directory, 'runtime.cjs'), command];
  }

  it('names the versions that it needs on Node.js 22.0', async () => {
    const { code, stderr } = await runProgram([...(await commandAfter("delete require('zlib').crc32")), 'version']);
    assert.equal(code, 2);
    assert.match(stderr, /^error: Holdfast cannot run on Node\.js .*22\.3 or later\n$/);
  });

  it('says that a node needs Node.js on Bun', async () => {
    const { code, stderr } = await runProgram([...(await commandAfter("process.versions.bun = '1.5.0'")), ...start]);
    assert.equal(code, 2);
    assert.match(stderr, /cannot run on Bun.*Node\.js/s);
  });

  it("runs a node with the file handles of Yarn's Plug'n'Play", async () => {
    const holdfast = await commandAfter(`
      const files = require('fs/promises');
      const { open } = files;
      files.open = async (...args) => Object.assign(await open(...args), {
        sync() { throw new Error('Method not implemented.'); },
        [Symbol.asyncDispose]: undefined,
      });`);
    const token = join(directory, 'token');
    await writeFile(token, 'e3b0c44298fc1c149afbf4c8996fb924', { mode: 0o600 });
    await using node = new Program([...holdfast, ...start, '--token-file', token]);
    await node.printed(/^ready/m, 120_000);
    assert.match(await readFile(join(directory, 'data', 'node.json'), 'utf8'), /clusterId/);
  });
});
