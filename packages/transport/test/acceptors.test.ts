import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Acceptors } from '../src/acceptors.ts';

describe('a listener that falls behind', () => {
  it('accepts several connections in a turn, and frees its port when it is closed', async function () {
    this.timeout(20_000);
    let accepted = 0;
    const server = createServer((socket) => {
      accepted += 1;
      socket.destroy();
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const acceptors = new Acceptors(server);
    try {
      for (let turn = 0, perTurn = 0; perTurn < 16; turn += 1) {
        assert(turn < 1_500, 'the rate stayed low');
        for (let count = 0; count < 2; count += 1) connect(port, '127.0.0.1').on('error', () => {});
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
        if (turn === 0) for (let count = 0; count < 200; count += 1) connect(port, '127.0.0.1').on('error', () => {});
        accepted = 0;
        await nextTurn();
        perTurn = accepted;
      }
    } finally {
      acceptors.close();
      server.close();
    }
    for (let attempt = 0, isOpen = true; isOpen; attempt += 1) {
      assert(attempt < 5_000, 'the port stayed open');
      const socket = connect(port, '127.0.0.1');
      isOpen = await once(socket, 'connect').then(
        () => true,
        () => false,
      );
      socket.destroy();
    }
  });
});
