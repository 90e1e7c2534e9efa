import assert from 'node:assert/strict';
import { Socket } from 'node:net';
import { Sender } from '@holdfast/frontend';
import { testService } from '../../../test-kit/src/test-service.ts';
import { systemClock } from '../../node/src/system-clock.ts';
import { ClientSocket } from '../src/connection/client-socket.ts';

describe('a client socket', () => {
  it('adds no listener when it is ended again, since Node.js warns of many in the log', () => {
    const socket = new Socket();
    const ignore = (): void => {};
    const client = new ClientSocket(socket, new Sender(testService().pauses, 0), systemClock, ignore, ignore);
    client.end();
    const listeners = socket.listenerCount('finish');
    client.end();
    assert.equal(socket.listenerCount('finish'), listeners);
    client.destroy();
  });
});
