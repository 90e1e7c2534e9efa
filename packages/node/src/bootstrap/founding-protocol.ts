/** What nodes without data ask each other, and answer: one frame each on `/holdfast/found/1`. */
import {
  decodeArray,
  decodeFailure,
  encodeArray,
  encodeFailure,
  Fields,
  limits,
  type Packed,
  RequestError,
  verifyProof,
} from '@holdfast/protocol';
import type { Agreement, Founder } from '@holdfast/storage';
import type { Neighbour } from './rules.ts';

export const foundingProtocol = '/holdfast/found/1';
const version = 1;
const frameBytesMax = 262_144;
const foundersMax = 1_024;

/** A neighbour by its own word; its peer id is proved by the connection and not repeated. */
export type Standing = { readonly clusterId: string } | Omit<Extract<Neighbour, { nonce: string }>, 'peerId'>;

/** Over both ends, which the connection has proved: what one of them shows is of no use to anybody else. */
export function foundingProofParts(side: 'asker' | 'answerer', asker: string, answerer: string): string[] {
  return ['holdfast found', side, asker, answerer];
}

export function encodeQuestion(proof: Uint8Array | null): Uint8Array {
  return encodeArray(['found', version, proof]);
}

/** @returns the proof of the token, if the asker has one */
export function decodeQuestion(frame: Uint8Array): Uint8Array | null {
  const fields = open(frame);
  fields.choice('kind', ['found']);
  if (fields.integer('version') !== version) {
    const problem = `the remote node does not use bootstrap protocol version ${version}`;
    throw new RequestError({ code: 'UPGRADE_REQUIRED', problem });
  }
  const proof = fields.bytesOrNull('proof');
  fields.end();
  return proof;
}

export function encodeStanding(proof: Uint8Array | null, standing: Standing): Uint8Array {
  if ('clusterId' in standing) return encodeArray(['member', proof, standing.clusterId]);
  const { nonce, name, address, machineVersion, agreement } = standing;
  return encodeArray(['new', proof, nonce, name, address, machineVersion, agreement && packAgreement(agreement)]);
}

export function encodeFoundingRefusal(error: RequestError): Uint8Array {
  return encodeArray(['refused', encodeFailure(error.failure)]);
}

/** @throws {RequestError} what the far node refused with; VALIDATION when it is malformed */
export function decodeStanding(frame: Uint8Array): { readonly proof: Uint8Array | null; readonly standing: Standing } {
  const fields = open(frame);
  const kind = fields.choice('kind', ['member', 'new', 'refused']);
  if (kind === 'refused') throw new RequestError(decodeFailure(fields.bytes('failure')));
  const proof = fields.bytesOrNull('proof');
  const standing =
    kind === 'member'
      ? { clusterId: short(fields, 'clusterId') }
      : {
          nonce: short(fields, 'nonce'),
          name: short(fields, 'name'),
          address: short(fields, 'address'),
          machineVersion: fields.integer('machineVersion'),
          agreement: readAgreement(fields.listOrNull('agreement')),
        };
  fields.end();
  return { proof, standing };
}

/** Both have the same token, or both have none: then they listen on loopback only. */
export function isProved(token: Uint8Array | undefined, given: Uint8Array | null, parts: readonly string[]): boolean {
  if (token === undefined || given === null) return token === undefined && given === null;
  return verifyProof(token, given, ...parts);
}

function packAgreement({ clusterId, shards, founders, isWithdrawn }: Agreement): Packed[] {
  const packed = founders.map(({ nodeId, peerId, nonce, name, address, machineVersion }) => {
    return [nodeId, peerId, nonce, name, address, machineVersion];
  });
  return [clusterId, shards, isWithdrawn, packed];
}

function readAgreement(fields: Fields | null): Agreement | null {
  if (fields === null) return null;
  const clusterId = short(fields, 'clusterId');
  const shards = fields.integer('shards');
  const isWithdrawn = fields.boolean('isWithdrawn');
  const list = fields.list('founders');
  if (list.left > foundersMax) throw list.wrong('founders', `at most ${foundersMax}`);
  const founders: Founder[] = [];
  while (list.left > 0) founders.push(readFounder(list.list('an initial member')));
  fields.end();
  return { clusterId, shards, isWithdrawn, founders };
}

function readFounder(fields: Fields): Founder {
  const founder = {
    nodeId: fields.integer('nodeId'),
    peerId: short(fields, 'peerId'),
    nonce: short(fields, 'nonce'),
    name: short(fields, 'name'),
    address: short(fields, 'address'),
    machineVersion: fields.integer('machineVersion'),
  };
  fields.end();
  return founder;
}

function short(fields: Fields, name: string): string {
  const text = fields.text(name);
  if (Buffer.byteLength(text) > limits.nameBytesMax) throw fields.wrong(name, `at most ${limits.nameBytesMax} bytes`);
  return text;
}

function open(frame: Uint8Array): Fields {
  const what = 'the bootstrap message';
  if (frame.length > frameBytesMax) {
    throw new RequestError({ code: 'TOO_LARGE', what, sizeBytes: frame.length, sizeBytesMax: frameBytesMax });
  }
  return new Fields(decodeArray(frame, what), what);
}
