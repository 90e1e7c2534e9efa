// Tier: short
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { Sender } from '@holdfast/frontend';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { testService } from '../../../test-kit/src/test-service.ts';
import { ClientSocket } from '../src/connection/client-socket.ts';
import { READ_AHEAD_BYTES } from '../src/protocol/limits.ts';

describe('a client socket', () => {
  it('adds no listener when it is ended again, since Node.js warns of many in the log', () => {
    const socket = new Socket();
    const ignore = (): void => {};
    const client = new ClientSocket(
      socket,
      new Sender(testService(undefined, { clock: new ManualClock() }).pauses, 0),
      new ManualClock(),
      ignore,
      ignore,
    );
    client.end();
    const listeners = socket.listenerCount('finish');
    client.end();
    assert.equal(socket.listenerCount('finish'), listeners);
    client.destroy();
  });
});

describe('a client that is disconnected during a write', () => {
  const ignore = (): void => {};
  let socket: Duplex;
  let sender: Sender;
  let client: ClientSocket;

  beforeEach(() => {
    socket = new Duplex({ read: ignore, write: ignore });
    sender = new Sender(testService(undefined, { clock: new ManualClock() }).pauses, 0);
    client = new ClientSocket(socket as Socket, sender, new ManualClock(), ignore, ignore);
    sender.onWriteStart();
  });

  it('gets neither a reply nor the close until the write has ended', () => {
    client.destroy();
    client.write(Buffer.from('+OK\r\n'));
    client.end(1);
    assert.deepEqual([socket.writable, socket.writableLength, sender.isLate(0)], [true, 0, false]);
    sender.onWriteEnd();
    assert.deepEqual([socket.destroyed, sender.isLate(0)], [true, true]);
  });

  it('has its input discarded, up to a limit', async () => {
    socket.pause();
    client.destroy();
    socket.push(Buffer.alloc(READ_AHEAD_BYTES));
    await setImmediate();
    assert.deepEqual([socket.destroyed, client.reader.heldBytes], [false, 0]);
    socket.push('x');
    await setImmediate();
    assert.ok(socket.destroyed);
  });

  it('is closed at once if it has unread replies, and its write is dropped', async () => {
    client.write(Buffer.from('+OK\r\n'));
    client.destroy();
    assert.ok(socket.destroyed);
    await once(socket, 'close');
    assert.ok(sender.isLate(0));
  });
});
