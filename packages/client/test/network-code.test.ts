// Tier: short
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const run = promisify(execFile);

describe('loading the network code', () => {
  it('the first request makes no new globals', async () => {
    const built = new URL('../dist/index.js', import.meta.url);
    // On its own: other tests load what makes some.
    const program = `
      const before = new Set(Reflect.ownKeys(globalThis));
      const { Client } = await import(${JSON.stringify(built)});
      const client = new Client({ nodes: ['127.0.0.1:1'], timeoutMs: 300 });
      await client.get('a').catch(() => {});
      await client.close();
      console.log(Reflect.ownKeys(globalThis).filter((name) => !before.has(name)));`;
    const { stdout } = await run(process.execPath, ['--input-type=module', '-e', program], {
      cwd: fileURLToPath(new URL('.', import.meta.url)),
    });
    assert.equal(stdout, '[]\n');
  });
});
