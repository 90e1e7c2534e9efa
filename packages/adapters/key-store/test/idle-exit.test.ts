// Tier: short
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { LocalCluster } from '../../../../test-kit/src/local-cluster.ts';

describe('a key store that creates its own client', () => {
  it('lets the process exit without close, once its calls have ended', async () => {
    await using cluster = await LocalCluster.start(1);
    const program = `
      const { KeyStore } = await import(${JSON.stringify(new URL('../src/index.ts', import.meta.url))});
      const store = new KeyStore({ nodes: '${cluster.addresses}', timeoutMs: 30_000 }, 'key:');
      store.put('old', 1);
      store.clear();
      store.put('new', 2).then(() => store.keys()).then(console.log);`;
    const flags = [...process.execArgv, '--input-type=module', '-e', program];
    const { stdout } = await promisify(execFile)(process.execPath, flags, { timeout: 50_000 });
    assert.equal(stdout, "[ 'new' ]\n");
  });
});
