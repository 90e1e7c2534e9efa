import assert from 'node:assert/strict';
import { Socket } from 'node:net';
import { systemClock } from '../../node/src/system-clock.ts';
import { ClientSocket } from '../src/connection/client-socket.ts';
import { RedisSender } from '../src/connection/redis-sender.ts';

describe('a client socket', () => {
  it('adds no listener when it is ended again, since Node.js warns of many in the log', () => {
    const socket = new Socket();
    const ignore = (): void => {};
    const client = new ClientSocket(socket, new RedisSender(systemClock, { ticks: 0 }), ignore, ignore);
    client.end();
    const listeners = socket.listenerCount('finish');
    client.end();
    assert.equal(socket.listenerCount('finish'), listeners);
    client.destroy();
  });
});
