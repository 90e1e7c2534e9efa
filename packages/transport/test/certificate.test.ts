// Tier: short
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { generateKeyPair } from '@libp2p/crypto/keys';
import type { PrivateKey } from '@libp2p/interface';
import { peerIdFromPrivateKey } from '@libp2p/peer-id';
import { generateCertificate, verifyPeerCertificate } from '@libp2p/tls/utils';
import { makeCertificate, peerOf } from '../src/certificate.ts';

const hour = 3_600_000;
const year = 8_766 * hour;

/** Runs something as if the clock of this machine were off. */
async function atClock<T>(aheadMs: number, run: () => Promise<T>): Promise<T> {
  const { now } = Date;
  Date.now = () => now() + aheadMs;
  try {
    return await run();
  } finally {
    Date.now = now;
  }
}

describe('a certificate', () => {
  let identity: PrivateKey;
  before(async () => {
    identity = await generateKeyPair('Ed25519');
  });

  it('authenticates the peer whose key signed it', async () => {
    const { cert } = await makeCertificate(identity);
    assert.ok(peerIdFromPrivateKey(identity).equals(await peerOf(new X509Certificate(cert))));
  });

  it('is accepted by TLS at any length, also one that fills its last PEM line', async () => {
    for (let length = 0; length < 256; length += 1) {
      const signer: PrivateKey = Object.assign(Object.create(identity), { sign: () => new Uint8Array(length) });
      const certificate = await makeCertificate(signer);
      assert.doesNotThrow(() => createSecureContext(certificate), certificate.cert);
    }
  });

  it('authenticates nobody if a byte has changed', async () => {
    const { raw } = new X509Certificate((await makeCertificate(identity)).cert);
    const proven: number[] = [];
    for (let at = 0; at < raw.length; at += 1) {
      const changed = Buffer.from(raw);
      changed[at] = (changed[at] ?? 0) ^ 1;
      const peer = await (async () => peerOf(new X509Certificate(changed)))().catch(() => undefined);
      if (peer !== undefined) proven.push(at);
    }
    assert.deepEqual(proven, []);
  });

  for (const [clock, aheadMs] of [
    ['an hour behind', -hour - 60_000],
    ['at 1980', -46 * year],
    ['a day ahead', 24 * hour],
    ['two hundred years ahead', 200 * year],
  ] as const) {
    it(`a machine whose clock is ${clock} is reached and reaches others: the key is the identity`, async () => {
      const peer = peerIdFromPrivateKey(identity);
      // What nodes of earlier versions make and check.
      const { cert } = await atClock(aheadMs, () => generateCertificate(identity));
      assert.ok(peer.equals(await peerOf(new X509Certificate(cert))));
      const own = new X509Certificate((await makeCertificate(identity)).cert);
      await atClock(aheadMs, () => verifyPeerCertificate(own.raw, peer));
    });
  }
});
