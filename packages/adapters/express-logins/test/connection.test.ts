import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { mock } from 'node:test';
import { sendTo } from '../src/connection.ts';

describe("the package's own connection", () => {
  afterEach(() => mock.timers.reset());

  for (const [when, isSilentFrom] of [
    ['while it connects', /./],
    ['later', /EXISTS/],
  ] as const) {
    it(`is replaced if it goes silent ${when}`, async () => {
      const sockets: Socket[] = [];
      const server = createServer((socket) => {
        const isFirst = sockets.push(socket) === 1;
        socket.setEncoding('latin1').on('data', (text: string) => {
          if (isFirst && isSilentFrom.test(text)) server.emit('silence');
          else socket.write(':1\r\n'.repeat(text.match(/^\*\d+\r$/gm)?.length ?? 0));
        });
      });
      await once(server.listen(0, '127.0.0.1'), 'listening');
      try {
        const send = sendTo(`redis://127.0.0.1:${(server.address() as AddressInfo).port}`);
        await import('redis');
        mock.timers.enable({ apis: ['setTimeout'] });
        const failure = assert.rejects(send('EXISTS', 'key'), /no reply within 10 s/);
        await once(server, 'silence');
        const closing = once(sockets[0] as Socket, 'close');
        mock.timers.tick(10_000);
        mock.timers.reset();
        await Promise.all([failure, closing]);
        assert.deepEqual([await send('EXISTS', 'key'), sockets.length], [1, 2]);
      } finally {
        for (const socket of sockets) socket.destroy();
        server.close();
      }
    });
  }
});
