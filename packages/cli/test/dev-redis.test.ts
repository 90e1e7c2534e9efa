import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { command } from '../../../e2e/src/cluster-process.ts';
import { Program } from '../../../e2e/src/program.ts';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { Wire } from '../../../test-kit/src/wire.ts';

describe('dev with its Redis ports taken', () => {
  it('warns, and prints URLs that work', async () => {
    const taken = await freePort();
    const server = createServer().listen(taken, '127.0.0.1');
    await once(server, 'listening');
    const ports = ['--port', `${await freePort()}`, '--redis-port', `${taken}`, '--proxy-port', `${taken}`];
    await using dev = new Program([process.execPath, command, 'dev', '--nodes', '1', ...ports]);
    try {
      for (const [name, line] of Object.entries({ n1: 'any node', proxy: 'the proxy' })) {
        const [, port] = await dev.printed(new RegExp(`${line}.* redis://127.0.0.1:(\\d+)\n`));
        assert.ok(dev.output.includes(`warning: 127.0.0.1:${taken} is not available, so ${name} uses`));
        assert.equal(await new Wire(Number(port)).end('EXISTS hello\r\n'), ':1\r\n');
      }
    } finally {
      server.close();
      await dev.stop();
    }
  });
});
