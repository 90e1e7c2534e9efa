import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { farHost, until, useCluster } from './test-cluster.ts';

describe('a proxy that has inherited its listener', () => {
  const cluster = useCluster(1);

  it('drops a large abandoned write that waits behind AUTH', async () => {
    const password = await cluster.createToken('web');
    const { proxy, port, network, connect: connectClient } = await cluster.addProxy({ inheritsListener: true });
    const { sessions, backend } = proxy.listener.context;
    const { pauses } = backend.requests;
    // In an inherited listen queue, the write and the close would already be waiting. Here the catch-up waits for them.
    let hasClosed = false;
    pauses.waitFor(() => {
      hasClosed ||= [...sessions.values()].some(({ sender }) => sender.hasClosed);
      return !hasClosed;
    });
    const caughtUp = until('the proxy has caught up', () => !pauses.isCatchingUp);
    // The password is verified only after the proxy has caught up with its listen queue.
    network.intercept = (_frame, deliver) => void caughtUp.then(deliver);
    const socket = connect({ port, host: '127.0.0.1', localAddress: farHost });
    const value = 'x'.repeat(100_000);
    socket.write(`auth ${password}\r\n*3\r\n$3\r\nset\r\n$1\r\ns\r\n$${value.length}\r\n${value}\r\n`);
    socket.destroySoon();
    await Promise.all([once(socket, 'close'), caughtUp]);
    assert.ok(hasClosed, 'the proxy has not read as far as the close');
    const other = connectClient({ password });
    await other.ping();
    await until('the abandoned connection has ended', () => sessions.size === 1);
    await other.set('later', '1');
    assert.equal(await other.exists('s'), 0);
  });
});
