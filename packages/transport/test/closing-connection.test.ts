// Tier: short
import assert from 'node:assert/strict';
import type { Connection } from '@libp2p/interface';
import { addressOf, closeHosts, listening, protocol } from '../../../test-kit/src/hosts.ts';
import { parseAddress } from '../src/address.ts';
import { defaultHostLimits } from '../src/index.ts';
import { startNode } from '../src/libp2p-node.ts';
import { toMultiaddr } from '../src/multiaddr.ts';

/** Mocha fails these tests on an uncaught exception, which would end a node. */
describe('a connection that breaks', () => {
  afterEach(closeHosts);

  async function withConnection(use: (connection: Connection) => Promise<void>): Promise<void> {
    const server = await listening();
    server.handle(protocol, () => {});
    const { libp2p } = await startNode({}, defaultHostLimits);
    try {
      await use(await libp2p.dial(toMultiaddr(parseAddress(addressOf(server)))));
      await new Promise(setImmediate);
    } finally {
      await libp2p.stop();
    }
  }

  it('only fails a stream that was opened in the same tick', () =>
    withConnection(async (connection) => {
      // After a long round trip, as on a starved host, yamux widens the window even of a stream that has closed.
      Reflect.get(connection, 'muxer').rtt = 1_000;
      const opening = connection.newStream(protocol);
      connection.abort(new Error('reset'));
      await assert.rejects(opening);
    }));

  it('can be aborted before its muxer has heard of the loss', () =>
    withConnection(async (connection) => {
      const { maConn } = Reflect.get(connection, 'muxer');
      // libp2p emits `end` after it has closed the stream for writing, and before it emits `close`.
      maConn.addEventListener('end', () => connection.abort(new Error('silent')));
      maConn.abort(new Error('reset'));
      assert.equal(connection.status, 'aborted');
    }));
});
