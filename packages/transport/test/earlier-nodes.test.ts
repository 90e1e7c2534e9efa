/** Nodes that speak libp2p only, as those of the first release do. */
import assert from 'node:assert/strict';
import { generateKeyPair } from '@libp2p/crypto/keys';
import { tcp } from '@libp2p/tcp';
import { yamux } from '@libp2p/yamux';
import { createLibp2p } from 'libp2p';
import { addWithResolvers } from '../src/compat.ts';
import { nativeTls } from '../src/native-tls.ts';
import { ownContext } from '../src/secure-context.ts';
import { closeHosts, directly, protocol, withCode } from './hosts.ts';

describe('a node without direct links', () => {
  before(addWithResolvers);
  afterEach(closeHosts);

  it('is reached through libp2p, at once, and asked for no direct link again soon', async () => {
    const privateKey = await generateKeyPair('Ed25519');
    const node = await createLibp2p({
      privateKey,
      addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
      transports: [tcp()],
      connectionEncrypters: [nativeTls(ownContext(privateKey))],
      streamMuxers: [yamux()],
      connectionMonitor: { enabled: false },
    });
    try {
      let connections = 0;
      node.addEventListener('connection:open', () => (connections += 1));
      await node.handle(protocol, () => {});
      const address = String(node.getMultiaddrs()[0]).replace(/\/p2p\/.*/, '');
      for (let dials = 0; dials < 3; dials += 1) {
        const channel = await directly().dial(address, protocol, { signal: AbortSignal.timeout(2_000) });
        assert.equal(channel.remote.peerId, node.peerId.toString());
      }
      assert.equal(connections, 3);
      await assert.rejects(directly().dial(address, '/other', {}), withCode('PROTOCOL_NOT_SUPPORTED'));
    } finally {
      await node.stop();
    }
  });
});
