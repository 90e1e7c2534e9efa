/**
 * The payload of DUMP and RESTORE. It holds a key's value and nothing else: no name, TTL, user or tags.
 *
 * | bytes | content                                                                                   |
 * | ----- | ----------------------------------------------------------------------------------------- |
 * | 8     | `HOLDFAST`                                                                                |
 * | 1     | the format's version                                                                      |
 * | 1     | 0 for a value that is stored whole, otherwise 1 plus the index in `collectionKinds`       |
 * | any   | the MessagePack value, or the members, each encoded as a `put` by `encodeMemberChanges`   |
 * | 4     | the CRC-32 of all preceding bytes, big-endian                                             |
 *
 * Applications may keep payloads, so later releases must read every earlier version. The checksum only detects
 * accidents: any client can compute one, so the content is validated in full.
 */
import { crc32 } from 'node:zlib';
import {
  type CollectionKind,
  type CollectionMember,
  checkEncoded,
  collectionKinds,
  decodeMemberChanges,
  encodeMemberChanges,
  fieldValueProblem,
  isRequestError,
} from '@holdfast/protocol';
import { Abort } from '../execution/interruptions.ts';
import { changedMembers, KEY_BYTES_MAX, REQUEST_BYTES_MAX } from '../protocol/limits.ts';
import { ReplyError } from '../protocol/reply.ts';
import { streamProblem } from './dump-stream.ts';

/**
 * A value as a payload holds it. The members of a collection use these fields, and leave the others empty or 0:
 * - hash: `name` is the field, and `value` is MessagePack;
 * - set and list: `name` is the member or element;
 * - sorted set: `name` and `score`;
 * - stream: `name` and `value` of each row, in order.
 */
export type DumpedValue =
  | { readonly kind: 'whole'; readonly data: Uint8Array }
  | { readonly kind: CollectionKind; readonly members: readonly CollectionMember[] };

const magic = Buffer.from('HOLDFAST');
const VERSION = 1;
const HEADER_BYTES = magic.length + 2;
const CHECKSUM_BYTES = 4;
/** Leaves room in a request for the longest key and for RESTORE's other arguments. */
const PAYLOAD_BYTES_MAX = REQUEST_BYTES_MAX - 2 * KEY_BYTES_MAX;
/** RESTORE writes this many members, or rows of a stream, within the time limit of a command. */
export const DUMPED_MEMBERS_MAX = 50_000;
/** Redis's exact messages, which programs match. */
const WRONG_PAYLOAD = 'ERR DUMP payload version or checksum are wrong';
const BAD_FORMAT = 'ERR Bad data format';

/** @throws {Abort} if RESTORE could not write a value of this size */
export function checkDumpSize(kind: DumpedValue['kind'], members: number, sizeBytes: number): void {
  const changes = kind === 'zset' ? 2 * members : members;
  if (members <= DUMPED_MEMBERS_MAX && sizeBytes <= PAYLOAD_BYTES_MAX && !changedMembers.isExceededBy(changes)) return;
  throw new Abort(
    `ERR DUMP and RESTORE are limited to ${DUMPED_MEMBERS_MAX} members and ${PAYLOAD_BYTES_MAX} bytes, and nothing was written: use RENAME or MOVE, which work at any size`,
  );
}

/** @throws {Abort} for a value that is too large to restore */
export function encodePayload(value: DumpedValue): Buffer {
  const isWhole = value.kind === 'whole';
  const body = isWhole ? value.data : encodeMemberChanges(value.members.map((member) => ({ type: 'put', ...member })));
  const end = HEADER_BYTES + body.length;
  checkDumpSize(value.kind, isWhole ? 0 : value.members.length, end + CHECKSUM_BYTES);
  const type = isWhole ? 0 : 1 + collectionKinds.indexOf(value.kind);
  const payload = Buffer.concat([magic, Uint8Array.of(VERSION, type), body], end + CHECKSUM_BYTES);
  payload.writeUInt32BE(crc32(payload.subarray(0, end)), end);
  return payload;
}

/**
 * Validates a payload. The result shares its memory.
 * @param step called for each member with its size, to limit the time
 * @throws {ReplyError} for a damaged or foreign payload; an `Abort` for one that is too large
 */
export function decodePayload(payload: Buffer, step: (sizeBytes: number) => void): DumpedValue {
  const end = payload.length - CHECKSUM_BYTES;
  if (!magic.equals(payload.subarray(0, magic.length))) {
    throw new ReplyError(
      `${WRONG_PAYLOAD} (Holdfast reads only its own payloads: copy keys from Redis with holdfast import)`,
    );
  }
  checkDumpSize('whole', 0, payload.length);
  step(payload.length);
  if (end < HEADER_BYTES || crc32(payload.subarray(0, end)) !== payload.readUInt32BE(end))
    throw new ReplyError(`${WRONG_PAYLOAD} (the payload is damaged: dump the key again, and pass it on as bytes)`);
  const [version, type = 0] = payload.subarray(magic.length, HEADER_BYTES);
  if (version !== VERSION)
    throw new ReplyError(`${WRONG_PAYLOAD} (the payload has format ${version}: upgrade to the release that wrote it)`);
  const body = payload.subarray(HEADER_BYTES, end);
  try {
    if (type > 0) return decodeCollection(collectionKinds[type - 1], body, step);
    checkEncoded(body);
    return { kind: 'whole', data: body };
  } catch (error) {
    throw isRequestError(error) ? badFormat('the value is malformed') : error;
  }
}

function decodeCollection(
  kind: CollectionKind | undefined,
  body: Uint8Array,
  step: (sizeBytes: number) => void,
): DumpedValue {
  if (kind === undefined) throw badFormat('the type is unknown');
  const members: CollectionMember[] = [];
  for (const member of decodeMemberChanges(body)) {
    if (member.type !== 'put' || !isMember(kind, member)) throw badFormat(`a member of the ${kind} is malformed`);
    checkDumpSize(kind, members.push(member), 0);
    step(member.name.length + member.value.length);
  }
  if (members.length === 0) throw badFormat(`the ${kind} is empty`);
  const problem = kind === 'stream' ? streamProblem(members, step) : undefined;
  if (problem !== undefined) throw badFormat(problem);
  if (kind !== 'stream' && kind !== 'list' && hasDuplicates(members)) throw badFormat('a member occurs twice');
  return { kind, members };
}

function isMember(kind: CollectionKind, { value, score }: CollectionMember): boolean {
  if (kind === 'zset' ? Number.isNaN(score) : score !== 0) return false;
  if (kind === 'hash') return fieldValueProblem(value) === undefined;
  return kind === 'stream' || value.length === 0;
}

function hasDuplicates(members: readonly CollectionMember[]): boolean {
  const texts = members.map(({ name }) => Buffer.from(name.buffer, name.byteOffset, name.length).toString('latin1'));
  return new Set(texts).size < members.length;
}

function badFormat(problem: string): ReplyError {
  return new ReplyError(`${BAD_FORMAT} (${problem}: restore only what DUMP returned)`);
}
