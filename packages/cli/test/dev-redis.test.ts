import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { fileURLToPath } from 'node:url';
import { freePort } from '../../../bench/src/free-port.ts';
import { endProcess } from '../../../e2e/src/end-process.ts';
import { until } from '../../../e2e/src/waiting.ts';
import { Wire } from '../../redis/test/wire.ts';

const program = fileURLToPath(new URL('../bin/holdfast.js', import.meta.url));

describe('dev with its Redis port taken', function () {
  this.timeout(90_000);

  it('warns, and prints a URL that works', async () => {
    const taken = await freePort();
    const server = createServer().listen(taken, '127.0.0.1');
    await once(server, 'listening');
    const ports = ['--port', `${await freePort()}`, '--redis-port', `${taken}`];
    const dev = spawn(process.execPath, [program, 'dev', '--nodes', '1', ...ports]);
    const output: Buffer[] = [];
    for (const stream of [dev.stdout, dev.stderr]) stream.on('data', (chunk: Buffer) => output.push(chunk));
    try {
      const port = await until('a URL', async () => /redis:\/\/127.0.0.1:(\d+)\n/.exec(output.join(''))?.[1], 60_000);
      assert.ok(output.join('').includes(`warning: 127.0.0.1:${taken} is not available`));
      assert.equal(await new Wire(Number(port)).end('EXISTS hello\r\n'), ':1\r\n');
    } finally {
      server.close();
      await endProcess(dev, 'SIGTERM');
    }
  });
});
