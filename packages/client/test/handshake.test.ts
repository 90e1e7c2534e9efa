// Tier: short
import assert from 'node:assert/strict';
import { encodeChallenge, encodeWelcome, formatToken, frameKind } from '@holdfast/protocol';
import { localChannel } from '../../node/src/clients/local-channel.ts';
import { Epochs } from '../src/connections/epochs.ts';
import { handshake } from '../src/connections/handshake.ts';
import { systemEnvironment } from '../src/runtime/environment.ts';

const token = Buffer.from(formatToken('web', new Uint8Array(32)));
const root = Buffer.from('the root secret');

/** With a node that accepts everyone, and knows no secret. */
function connect(
  credential: Uint8Array,
  node: { extended: boolean; loopback: boolean; authCode?: Uint8Array },
): Promise<unknown> {
  const [near, far] = localChannel({ peerId: 'node', address: 'a:1', loopback: node.loopback });
  const challenge = { clusterId: 'c', nonce: new Uint8Array(32) };
  const about = { protocolVersion: 1, name: 'n1', logTimeMs: 1, leader: null, members: [] } as const;
  const welcome = { ...challenge, ...about, tokenRequired: false, authCode: node.authCode ?? null };
  far.onFrame = (frame) => {
    if (!node.extended) far.send(encodeWelcome(welcome));
    else if (frameKind(frame) === 'hello') far.send(encodeChallenge(challenge));
    else far.send(encodeWelcome({ ...welcome, extensions: { unknown: 1 } }));
  };
  const client = { clientId: new Uint8Array(16), createdMs: null, clusterId: null, clientPeerId: 'client' };
  const { signal } = new AbortController();
  const environment = systemEnvironment();
  return handshake(near, {
    ...client,
    environment,
    address: 'a:1',
    credentials: [credential],
    epochs: new Epochs(),
    extensions: {},
    signal,
  });
}

describe('authentication of the node by the client', () => {
  for (const extended of [false, true]) {
    it(`${extended ? 'extended' : 'basic'} handshake: only a local node may omit its auth code, and never for a token`, async () => {
      const refused = { code: 'NOT_AUTHORISED' };
      await connect(root, { extended, loopback: true });
      await assert.rejects(connect(root, { extended, loopback: false }), refused);
      await assert.rejects(connect(root, { extended, loopback: true, authCode: new Uint8Array(32) }), refused);
      await assert.rejects(connect(token, { extended, loopback: true }), refused);
    });
  }
});
