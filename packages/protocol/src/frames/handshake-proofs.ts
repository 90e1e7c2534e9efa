/**
 * Mutual authentication of client and node, as in SCRAM (RFC 5802) with channel binding. There is no salt and no key
 * stretching: only verifiers of tokens are stored, and a token has 256 random bits.
 */
import { createHash } from 'node:crypto';
import { isSameProof, proof } from './proof.ts';

/** The values that both ends of a handshake know, and that an auth code covers. */
export interface ProvenHandshake {
  readonly clusterId: string;
  /** Both peer IDs are those that the encrypted connection authenticated. */
  readonly clientPeerId: string;
  readonly nodePeerId: string;
  readonly clientNonce: Uint8Array;
  readonly nodeNonce: Uint8Array;
}

/** Checks a credential, but does not suffice to authenticate with it. */
export interface Verifier {
  readonly storedKey: Uint8Array;
  readonly serverKey: Uint8Array;
}

export function verifierOf(secret: Uint8Array): Verifier {
  return { storedKey: storedKeyOf(secret), serverKey: proof(secret, 'Server Key') };
}

export function storedKeyOf(secret: Uint8Array): Uint8Array {
  return sha256(clientKeyOf(secret));
}

export function clientProof(secret: Uint8Array, handshake: ProvenHandshake): Uint8Array {
  return xor(clientKeyOf(secret), handshakeProof(storedKeyOf(secret), 'client', handshake));
}

export function verifyClientProof({ storedKey }: Verifier, given: Uint8Array, handshake: ProvenHandshake): boolean {
  return isSameProof(sha256(xor(given, handshakeProof(storedKey, 'client', handshake))), storedKey);
}

export function nodeProof({ serverKey }: Verifier, handshake: ProvenHandshake): Uint8Array {
  return handshakeProof(serverKey, 'node', handshake);
}

/** Signs the handshake for one side. In the basic handshake this is the whole auth code, and `key` is the root secret. */
export function handshakeProof(key: Uint8Array, side: 'client' | 'node', handshake: ProvenHandshake): Uint8Array {
  const { clusterId, clientPeerId, nodePeerId, clientNonce, nodeNonce } = handshake;
  return proof(key, side, clusterId, clientPeerId, nodePeerId, clientNonce, nodeNonce);
}

function clientKeyOf(secret: Uint8Array): Uint8Array {
  return proof(secret, 'Client Key');
}

function sha256(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(createHash('sha256').update(bytes).digest());
}

function xor(bytes: Uint8Array, mask: Uint8Array): Uint8Array {
  return Uint8Array.from(bytes, (byte, i) => byte ^ (mask[i] ?? 0));
}
