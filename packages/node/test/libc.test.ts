import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import cluster from 'node:cluster';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { promisify } from 'node:util';
import { noteAccepted } from '@holdfast/base';
import { skip } from '../../../test-kit/src/skip.ts';
import { Acceptors } from '../../transport/src/acceptors.ts';
import { copyDescriptor } from '../src/libc.ts';

const register = new URL('../../../scripts/typescript/register.mjs', import.meta.url).href;

describe('the functions of glibc', () => {
  before(function () {
    const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } };
    if (header.glibcVersionRuntime === undefined || !['x64', 'arm64'].includes(process.arch))
      skip(this, 'needs glibc on x64 or arm64');
  });

  it('return freed buffers that lie between live ones to the system', async () => {
    const script = `
      import { releaseFreeMemory } from '${new URL('../src/libc.ts', import.meta.url)}';
      const all = Array.from({ length: 2_000 }, () => Buffer.alloc(32_768, 1));
      for (let index = 0; index < all.length; index += 1) if (index % 16 !== 15) all[index] = undefined;
      gc();
      const before = process.memoryUsage.rss();
      releaseFreeMemory();
      console.log(before - process.memoryUsage.rss(), all.length);`;
    const flags = ['--import', register, '--expose-gc', '--no-concurrent-array-buffer-sweeping', '--input-type=module'];
    const { stdout, stderr } = await promisify(execFile)(process.execPath, [...flags, '-e', script]);
    assert(Number.parseInt(stdout, 10) > 40_000_000, stdout + stderr);
  });

  it('let a flooded listener accept several connections in a turn, and free its port when it is closed', async () => {
    let accepted = 0;
    const server = createServer((socket) => {
      noteAccepted();
      accepted += 1;
      socket.destroy();
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const acceptors = new Acceptors(server, copyDescriptor);
    try {
      for (let count = 0; count < 200; count += 1) connect(port, '127.0.0.1').on('error', () => {});
      for (let turn = 0; accepted < 16; turn += 1) {
        assert(turn < 500, 'the rate stayed low');
        accepted = 0;
        await nextTurn();
      }
    } finally {
      acceptors.close();
      server.close();
    }
    await assert.rejects(once(connect(port, '127.0.0.1'), 'connect'), { code: 'ECONNREFUSED' });
  });

  it('are not used in a worker of `node:cluster`, whose listener has no descriptor', async () => {
    const script = `
      import { connect, createServer } from 'node:net';
      import { noteAccepted } from '${new URL('../../base/src/index.ts', import.meta.url)}';
      import { Acceptors } from '${new URL('../../transport/src/acceptors.ts', import.meta.url)}';
      import { copyDescriptor } from '${new URL('../src/libc.ts', import.meta.url)}';
      const server = createServer(() => {
        for (let count = 0; count < 100; count += 1) noteAccepted();
        setImmediate(() => process.exit(0));
      }).listen(0, '127.0.0.1', () => connect(server.address().port, '127.0.0.1'));
      new Acceptors(server, copyDescriptor);`;
    const flags = ['--import', register, '--conditions=@holdfast/source', '--input-type=module'];
    cluster.setupPrimary({ execArgv: [...flags, '-e', script], args: [], cwd: import.meta.dirname });
    const [code] = await once(cluster.fork(), 'exit');
    assert.equal(code, 0);
  });
});
