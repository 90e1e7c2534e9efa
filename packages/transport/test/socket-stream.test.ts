// Tier: short
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { until } from '../../../test-kit/src/hosts.ts';
import { SocketStream } from '../src/socket-stream.ts';

describe('a socket as a stream', () => {
  let server: Server;
  let near: Socket;
  let far: Socket;
  beforeEach(async () => {
    server = createServer({ allowHalfOpen: true }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const address = server.address();
    assert(typeof address === 'object' && address !== null);
    near = connect(address.port, '127.0.0.1');
    [far] = (await once(server, 'connection')) as [Socket];
    far.on('error', () => {});
  });
  afterEach(() => {
    near.destroy();
    far.destroy();
    server.close();
  });

  it('is aborted if the peer reads nothing, even after an idle period', () => {
    const stream = new SocketStream(near);
    near.emit('timeout');
    assert.equal(stream.status, 'open');
    stream.send(Buffer.alloc(32 * 1_048_576));
    near.emit('timeout');
    assert.equal(stream.status, 'closed');
  });

  it('is destroyed soon after its close, although the peer keeps sending', async () => {
    const stream = new SocketStream(near, { lingerMs: 200 });
    near.resume();
    await stream.close();
    const sending = setInterval(() => far.write('more'), 20);
    await until(() => stream.status === 'closed').finally(() => clearInterval(sending));
  });
});
