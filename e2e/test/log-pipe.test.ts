import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { temporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { Wire } from '../../test-kit/src/wire.ts';
import { command } from '../src/cluster-process.ts';

describe('a node whose log nobody reads', () => {
  it('keeps serving, and stops at SIGTERM', async () => {
    await using scratch = await temporaryDirectory();
    const flags = ['--data', scratch.path, '--listen', '127.0.0.1:0', '--redis', '127.0.0.1:0', '--log-level', 'info'];
    const node = spawn(process.execPath, [command, 'start', ...flags, '--json']);
    try {
      const [ready] = await once(node.stdout, 'data');
      const port = Number(JSON.parse(`${ready}`).redis.split(':')[1]);
      // Each is logged, which fills the pipe.
      const count = 5_000;
      assert.equal(await new Wire(port).end('CONFIG SET timeout 0\r\n'.repeat(count)), '+OK\r\n'.repeat(count));
      node.kill('SIGTERM');
      assert.deepEqual(await once(node, 'exit', { signal: AbortSignal.timeout(20_000) }), [0, null]);
    } finally {
      node.kill('SIGKILL');
    }
  });
});
