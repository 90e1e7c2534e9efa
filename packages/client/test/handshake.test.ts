// Tier: short
import assert from 'node:assert/strict';
import {
  type Extensions,
  encodeChallenge,
  encodeWelcome,
  formatToken,
  frameKind,
  nodeFeatures,
} from '@holdfast/protocol';
import { localChannel } from '../../node/src/clients/local-channel.ts';
import { Epochs } from '../src/connections/epochs.ts';
import { handshake } from '../src/connections/handshake.ts';
import { systemEnvironment } from '../src/runtime/environment.ts';

const token = Buffer.from(formatToken('web', new Uint8Array(32)));
const root = Buffer.from('the root secret');

/** With a node that accepts everyone, and knows no secret. */
function connect(
  credential: Uint8Array,
  node: { loopback: boolean; authCode?: Uint8Array; extensions?: Extensions; hasChallenge?: false },
): Promise<unknown> {
  const [near, far] = localChannel({ peerId: 'node', address: 'a:1', loopback: node.loopback });
  const challenge = { clusterId: 'c', nonce: new Uint8Array(32) };
  const about = { protocolVersion: 1, name: 'n1', logTimeMs: 1, leader: null, members: [] } as const;
  const welcome = { ...challenge, ...about, tokenRequired: false, authCode: node.authCode ?? null };
  far.onFrame = (frame) => {
    if (frameKind(frame) === 'hello' && node.hasChallenge !== false) far.send(encodeChallenge(challenge));
    else far.send(encodeWelcome({ ...welcome, extensions: node.extensions ?? { ...nodeFeatures, unknown: 1 } }));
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

describe("the client's handshake", () => {
  it('lets only a local node omit its auth code, and never for a token', async () => {
    const refused = { code: 'NOT_AUTHORISED' };
    await connect(root, { loopback: true });
    await assert.rejects(connect(root, { loopback: false }), refused);
    await assert.rejects(connect(root, { loopback: true, authCode: new Uint8Array(32) }), refused);
    await assert.rejects(connect(token, { loopback: true }), refused);
  });

  it('refuses a node older than 0.11.0, and names the step', async () => {
    const refused = { code: 'UPGRADE_REQUIRED', message: /a:1 runs a release older than 0\.11\.0: upgrade the nodes/ };
    const extensions = { largeFrames: true, identifyFrames: true, limitPrefixes: true };
    await assert.rejects(connect(root, { loopback: true, extensions }), refused);
    await assert.rejects(connect(root, { loopback: true, hasChallenge: false }), refused);
  });
});
