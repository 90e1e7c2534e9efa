/**
 * Certificates for libp2p's TLS (https://github.com/libp2p/specs/blob/master/tls/tls.md). Each is self-signed with a
 * temporary key, which the peer's identity key signs in an extension. Only the identity matters, so validity dates are
 * ignored, and a machine with a wrong clock can still connect.
 *
 * They are encoded by hand, because Node.js cannot create certificates, and libraries take half a second to load.
 */
import { generateKeyPairSync, randomBytes, sign, X509Certificate } from 'node:crypto';
import { publicKeyFromProtobuf, publicKeyToProtobuf } from '@libp2p/crypto/keys';
import type { PeerId, PrivateKey } from '@libp2p/interface';
import { peerIdFromPublicKey } from '@libp2p/peer-id';
import { encode, tags } from './der.ts';
import { identityId, readSignedIdentity, signedBytes } from './signed-identity.ts';

const ecdsaWithSha256 = encode(tags.sequence, encode(tags.objectId, Buffer.from('2a8648ce3d040302', 'hex')));
const emptyName = encode(tags.sequence);
/** Valid from 1970 to 9999, because other implementations check these dates against their clocks. */
const unlimitedValidity = encode(
  tags.sequence,
  encode(tags.utcTime, Buffer.from('700101000000Z')),
  encode(tags.generalizedTime, Buffer.from('99991231235959Z')),
);

/** Certificate and key as PEM. */
export interface OwnCertificate {
  readonly cert: string;
  readonly key: string;
}

export async function makeCertificate(identity: PrivateKey): Promise<OwnCertificate> {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const keyInfo = publicKey.export({ type: 'spki', format: 'der' });
  const signedIdentity = encode(
    tags.sequence,
    encode(tags.octetString, publicKeyToProtobuf(identity.publicKey)),
    encode(tags.octetString, await identity.sign(signedBytes(keyInfo))),
  );
  const extension = encode(
    tags.sequence,
    encode(tags.objectId, identityId),
    encode(tags.boolean, Buffer.from([0xff])),
    encode(tags.octetString, signedIdentity),
  );
  // The leading 1 keeps the DER integer positive and minimally encoded.
  const serial = Buffer.concat([Buffer.from([1]), randomBytes(15)]);
  const content = encode(
    tags.sequence,
    // X.509 version 3 is encoded as 2.
    encode(tags.context, encode(tags.integer, Buffer.from([2]))),
    encode(tags.integer, serial),
    ecdsaWithSha256,
    emptyName,
    unlimitedValidity,
    emptyName,
    keyInfo,
    encode(tags.context + 3, encode(tags.sequence, extension)),
  );
  const signature = encode(tags.bitString, Buffer.from([0]), sign('sha256', content, privateKey));
  return {
    cert: new X509Certificate(encode(tags.sequence, content, ecdsaWithSha256, signature)).toString(),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
}

/**
 * Returns the peer that owns a certificate, for any type of identity key.
 * @throws {Error} if the certificate does not authenticate a peer
 */
export async function peerOf(certificate: X509Certificate): Promise<PeerId> {
  const { publicKey, signature, signed } = readSignedIdentity(certificate);
  const key = publicKeyFromProtobuf(publicKey);
  if (!(await key.verify(signed, signature))) {
    throw new Error('the certificate is not signed by the peer it names');
  }
  return peerIdFromPublicKey(key);
}
