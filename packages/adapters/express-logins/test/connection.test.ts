import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { mock } from 'node:test';
import { sendTo } from '../src/connection.ts';

/** Replies 1 to every command, unless `isIgnored`. It then emits `silence`, and never replies on that connection again. */
async function startServer(isIgnored: (text: string, position: number) => boolean) {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    const position = sockets.push(socket);
    socket.setEncoding('latin1').on('data', (text: string) => {
      if (!isIgnored(text, position)) return void socket.write(':1\r\n'.repeat(text.match(/^\*\d+\r$/gm)?.length ?? 0));
      socket.removeAllListeners('data').resume();
      server.emit('silence');
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const close = (): void => {
    for (const socket of sockets) socket.destroy();
    server.close();
  };
  const send = sendTo(`redis://127.0.0.1:${(server.address() as AddressInfo).port}`);
  return { server, sockets, send, [Symbol.dispose]: close };
}

describe("the package's own connection", () => {
  before(() => import('redis'));
  afterEach(() => mock.timers.reset());

  for (const [when, pattern] of Object.entries({ 'while it connects': /./, later: /EXISTS/ })) {
    it(`is replaced if it goes silent ${when}`, async () => {
      using started = await startServer((text, position) => position === 1 && pattern.test(text));
      const { server, sockets, send } = started;
      mock.timers.enable({ apis: ['setTimeout'] });
      const failure = assert.rejects(send('EXISTS', 'key'), /no reply within 10 s/);
      await once(server, 'silence');
      const closing = once(sockets[0] as Socket, 'close');
      mock.timers.tick(10_000);
      mock.timers.reset();
      await Promise.all([failure, closing]);
      assert.deepEqual([await send('EXISTS', 'key'), sockets.length], [1, 2]);
    });
  }

  for (const slow of ['SESSION.LIST', 'SESSION.DELUSER']) {
    it(`lets a check pass a slow ${slow}`, async () => {
      using started = await startServer((text) => text.includes(slow));
      started.send(slow, 'ann').catch(() => {});
      await once(started.server, 'silence');
      assert.equal(await started.send('SESSION.CHECK', 'key', 'bob'), 1);
    });
  }
});
