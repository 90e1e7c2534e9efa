/**
 * Extracts and verifies the peer identity in a libp2p TLS certificate
 * (https://github.com/libp2p/specs/blob/master/tls/tls.md), without making clients load libp2p.
 */
import { createPublicKey, verify, type X509Certificate } from 'node:crypto';
import { decode, type Element, tags } from './der.ts';

/** OID 1.3.6.1.4.1.53594.1.1: the extension with the peer's public key and signature. */
export const identityId = Buffer.from('2b0601040183a25a0101', 'hex');

/** The identity that a certificate claims. The signature is not verified yet. */
export interface SignedIdentity {
  /** The peer's identity key, in libp2p's protobuf encoding. */
  readonly publicKey: Uint8Array;
  readonly signature: Uint8Array;
  /** The bytes that the signature must cover. */
  readonly signed: Uint8Array;
}

/** @throws {Error} when the certificate is not signed by its own key, or names no peer */
export function readSignedIdentity(certificate: X509Certificate): SignedIdentity {
  const { keyInfo, identity } = partsOf(certificate.raw);
  if (!certificate.verify(certificate.publicKey)) {
    throw new Error('the certificate is not signed by its own key');
  }
  const [publicKey, signature] = decode(decode(identity)[0]?.content ?? identity);
  if (publicKey === undefined || signature === undefined) throw new Error('the certificate contains no peer identity');
  return { publicKey: publicKey.content, signature: signature.content, signed: signedBytes(keyInfo) };
}

/** The bytes that a peer signs to endorse a certificate's key. */
export function signedBytes(keyInfo: Uint8Array): Uint8Array {
  return Buffer.concat([Buffer.from('libp2p-tls-handshake:'), keyInfo]);
}

/** The prefix of an Ed25519 key in libp2p's protobuf encoding: type 1, length 32. */
const ed25519Head = Buffer.from('08011220', 'hex');
/** The prefix of an Ed25519 key in DER, the encoding that `createPublicKey` reads. */
const ed25519InfoHead = Buffer.from('302a300506032b6570032100', 'hex');
const ED25519_BYTES = 32;

/**
 * Returns the ID of the peer that owns a certificate.
 * @throws {Error} unless it is validly signed by an Ed25519 identity, which all nodes have
 */
export function provenPeerId(certificate: X509Certificate): string {
  const { publicKey, signature, signed } = readSignedIdentity(certificate);
  const key = publicKey.subarray(ed25519Head.length);
  if (!ed25519Head.equals(publicKey.subarray(0, ed25519Head.length)) || key.length !== ED25519_BYTES) {
    throw new Error('the peer identity in the certificate is not an Ed25519 key');
  }
  const verifying = createPublicKey({ key: Buffer.concat([ed25519InfoHead, key]), format: 'der', type: 'spki' });
  if (!verify(null, signed, verifying, signature)) {
    throw new Error('the certificate is not signed by the peer it names');
  }
  // A peer ID is a multihash of the key: code 0 (no hashing), the length, and the key itself.
  return base58(Buffer.concat([Buffer.from([0, publicKey.length]), publicKey]));
}

const DIGITS = '123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz';

function base58(bytes: Buffer): string {
  let text = '';
  for (let left = BigInt(`0x${bytes.toString('hex')}`); left > 0n; left /= 58n)
    text = DIGITS[Number(left % 58n)] + text;
  // Base58 encodes each leading zero byte as a separate digit.
  const zeros = bytes.findIndex((byte) => byte !== 0);
  return DIGITS.charAt(0).repeat(zeros) + text;
}

function partsOf(bytes: Uint8Array): { keyInfo: Uint8Array; identity: Uint8Array } {
  const [certificate] = decode(bytes);
  const [content] = decode(certificate?.content ?? bytes);
  const [version, , , , , , keyInfo, ...further] = decode(content?.content ?? bytes);
  const extensions = further.find(({ tag }) => tag === tags.context + 3);
  if (version?.tag !== tags.context || keyInfo === undefined || extensions === undefined) {
    throw new Error('not a valid peer certificate');
  }
  const identity = decode(decode(extensions.content)[0]?.content ?? extensions.content)
    .map(({ content }): readonly Element[] => decode(content))
    .find(([id]) => id !== undefined && identityId.equals(id.content))
    ?.at(-1);
  if (identity === undefined) throw new Error('the certificate contains no peer identity');
  return { keyInfo: keyInfo.whole, identity: identity.content };
}
