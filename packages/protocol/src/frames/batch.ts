/**
 * The payload of a log entry: one batch of commands. Its custom layout takes one allocation, and lets the leader write
 * the time in place.
 *
 * Head: u8 format, u8 zero, u16 state machine version, u32 proposing node, f64 its incarnation, f64 batch number, f64
 * time, u32 count. Command: u8 flags (1: identity follows; 3: identity and actor follow), u8 code, u32 body length,
 * [16 bytes client id, f64 its creation time, f64 sequence number, f64 lowest unanswered sequence number], [u8 length,
 * token name, u8 length, reason], body.
 */

import type { Actor } from '../actor.ts';
import { plainBytes, setText, textAt } from '../bytes/in-place.ts';
import { utf8Bytes } from '../bytes/text.ts';
import { corrupt, type RequestError, tooLarge, unsupportedFormat } from '../errors.ts';
import { limits } from '../limits/limits.ts';
import { MACHINE_VERSION_MAX, sinceVersion } from '../machine-versions.ts';
import { isCount } from './frames.ts';
import type { BatchCommand, BatchHeader, RequestIdentity } from './wire.ts';

const BATCH_FORMAT = 1;

export const BATCH_HEAD_BYTES = 36;
const TIME_OFFSET = 24;
const COMMAND_HEAD_BYTES = 6;
const IDENTITY_BYTES = 40;
const WITH_IDENTITY = 1;
const WITH_ACTOR = 3;

/** The bytes that one command adds to a batch. A batch is closed when it reaches `limits.batchBytesMax`. */
export function batchCommandBytes({ identity, body }: BatchCommand): number {
  return COMMAND_HEAD_BYTES + (identity === undefined ? 0 : IDENTITY_BYTES + actorBytes(identity)) + body.length;
}

/** The bytes that an identity's actor takes in a batch. */
export function actorBytes({ actor }: RequestIdentity): number {
  if (actor === undefined) return 0;
  // A token's name is ASCII.
  return 2 + actor.by.length + (actor.reason === null ? 0 : utf8Bytes(actor.reason));
}

export function withoutActor(identity: RequestIdentity): RequestIdentity {
  const { clientId, createdMs, sequence, lowestUnanswered, actor } = identity;
  return actor === undefined ? identity : { clientId, createdMs, sequence, lowestUnanswered };
}

/**
 * Encodes a batch. `originNode` is a u32; the other numbers are safe integers.
 * @param version the state machine version that the commands need, apart from their actors
 * @throws {RequestError} TOO_LARGE over `limits.entryBytesMax` or `limits.itemsPerFrameMax`
 */
export function encodeBatch(header: BatchHeader, commands: readonly BatchCommand[], version = 1): Uint8Array {
  let total = BATCH_HEAD_BYTES;
  for (const command of commands) total += batchCommandBytes(command);
  if (total > limits.entryBytesMax || commands.length > limits.itemsPerFrameMax) {
    throw tooLarge(`a batch of ${commands.length} commands`, total, limits.entryBytesMax);
  }
  const payload = new Uint8Array(total);
  const view = new DataView(payload.buffer);
  view.setUint8(0, BATCH_FORMAT);
  view.setUint16(2, version);
  view.setUint32(4, header.originNode);
  view.setFloat64(8, header.originIncarnation);
  view.setFloat64(16, header.batchNumber);
  view.setFloat64(TIME_OFFSET, header.timeMs);
  view.setUint32(32, commands.length);
  let at = BATCH_HEAD_BYTES;
  for (const { identity, operationCode, body } of commands) {
    const actor = identity?.actor;
    view.setUint8(at, identity === undefined ? 0 : actor === undefined ? WITH_IDENTITY : WITH_ACTOR);
    view.setUint8(at + 1, operationCode);
    view.setUint32(at + 2, body.length);
    at += COMMAND_HEAD_BYTES;
    if (identity !== undefined) {
      payload.set(identity.clientId, at);
      view.setFloat64(at + 16, identity.createdMs);
      view.setFloat64(at + 24, identity.sequence);
      view.setFloat64(at + 32, identity.lowestUnanswered);
      at += IDENTITY_BYTES;
    }
    if (actor !== undefined) {
      view.setUint16(2, Math.max(version, sinceVersion.actors));
      at = writeShortText(payload, writeShortText(payload, at, actor.by), actor.reason ?? '');
    }
    payload.set(body, at);
    at += body.length;
  }
  return payload;
}

/** Undefined for a batch without commands. */
export function firstOperationCode(payload: Uint8Array): number | undefined {
  return payload[BATCH_HEAD_BYTES + 1];
}

export function commandCountOf(payload: Uint8Array): number {
  return openBatch(payload, MACHINE_VERSION_MAX).getUint32(32);
}

/** The state machine version that a batch's commands need; 0 for an empty payload. */
export function versionOfBatch(payload: Uint8Array): number {
  return ((payload[2] ?? 0) << 8) | (payload[3] ?? 0);
}

/** Writes the entry's timestamp into a batch in place. The leader does this just before appending it. */
export function stampTime(payload: Uint8Array, timeMs: number): void {
  if (payload.length < BATCH_HEAD_BYTES) throw damaged('it is shorter than its header');
  new DataView(payload.buffer, payload.byteOffset, payload.byteLength).setFloat64(TIME_OFFSET, timeMs);
}

/** @throws {RequestError} CORRUPT; UPGRADE_REQUIRED for an unknown format, or a machine version above `versionMax` */
export function decodeBatchHeader(payload: Uint8Array, versionMax: number = MACHINE_VERSION_MAX): BatchHeader {
  return readHeader(openBatch(payload, versionMax));
}

/**
 * Decodes a batch; bodies and client ids are views on `entry`.
 * @throws {RequestError} CORRUPT; UPGRADE_REQUIRED for an unknown format, or a machine version above `versionMax`
 */
export function decodeBatch(
  entry: Uint8Array,
  versionMax: number = MACHINE_VERSION_MAX,
): { readonly header: BatchHeader; readonly commands: BatchCommand[] } {
  const payload = plainBytes(entry);
  const view = openBatch(payload, versionMax);
  const header = readHeader(view);
  const commands: BatchCommand[] = [];
  let clientId: Uint8Array | undefined;
  let at = BATCH_HEAD_BYTES;
  for (let left = view.getUint32(32); left > 0; left--) {
    if (at + COMMAND_HEAD_BYTES > payload.length) throw damaged('it ends too early');
    const flags = view.getUint8(at);
    const operationCode = view.getUint8(at + 1);
    const bodyBytes = view.getUint32(at + 2);
    at += COMMAND_HEAD_BYTES;
    let identity: RequestIdentity | undefined;
    if (flags === WITH_IDENTITY || (flags === WITH_ACTOR && view.getUint16(2) >= sinceVersion.actors)) {
      if (at + IDENTITY_BYTES > payload.length) throw damaged('it ends too early');
      // Consecutive commands of one client share one view of its ID.
      if (clientId === undefined || !matchesAt(clientId, payload, at)) clientId = payload.subarray(at, at + 16);
      const actor = flags === WITH_ACTOR ? readActor(payload, at + IDENTITY_BYTES) : undefined;
      identity = readIdentity(clientId, view, at, actor);
      at += IDENTITY_BYTES;
      if (actor !== undefined) at = afterShortText(payload, afterShortText(payload, at));
    } else if (flags !== 0) {
      throw newer(`a command with flags ${flags}`);
    }
    if (bodyBytes > payload.length - at) throw damaged('a command is longer than the batch');
    commands.push({ identity, operationCode, body: payload.subarray(at, at + bodyBytes) });
    at += bodyBytes;
  }
  if (at !== payload.length) throw damaged('there are bytes after its end');
  return { header, commands };
}

function openBatch(payload: Uint8Array, versionMax: number): DataView {
  if (payload.length < BATCH_HEAD_BYTES) throw damaged('it is shorter than its header');
  const view = new DataView(payload.buffer, payload.byteOffset, payload.byteLength);
  if (view.getUint8(0) !== BATCH_FORMAT || view.getUint8(1) !== 0) throw newer(`a batch of format ${view.getUint8(0)}`);
  if (view.getUint16(2) > versionMax) throw newer(`a batch of machine version ${view.getUint16(2)}`);
  return view;
}

function readHeader(view: DataView): BatchHeader {
  const header = {
    originNode: view.getUint32(4),
    originIncarnation: view.getFloat64(8),
    batchNumber: view.getFloat64(16),
    timeMs: view.getFloat64(TIME_OFFSET),
  };
  if (!isCount(header.originIncarnation) || !isCount(header.batchNumber) || !isCount(header.timeMs)) {
    throw damaged('its header contains an invalid number');
  }
  return header;
}

function matchesAt(expected: Uint8Array, bytes: Uint8Array, at: number): boolean {
  for (let i = 0; i < expected.length; i += 1) if (expected[i] !== bytes[at + i]) return false;
  return true;
}

function readIdentity(clientId: Uint8Array, view: DataView, at: number, actor: Actor | undefined): RequestIdentity {
  const createdMs = view.getFloat64(at + 16);
  const sequence = view.getFloat64(at + 24);
  const lowestUnanswered = view.getFloat64(at + 32);
  if (!isCount(createdMs) || !isCount(sequence) || !isCount(lowestUnanswered)) {
    throw damaged('a request id contains an invalid number');
  }
  return actor === undefined
    ? { clientId, createdMs, sequence, lowestUnanswered }
    : { clientId, createdMs, sequence, lowestUnanswered, actor };
}

/** The length fits into a byte, because a token's name and a reason are checked when a node receives them. */
function writeShortText(payload: Uint8Array, at: number, text: string): number {
  const end = setText(payload, at + 1, text);
  payload[at] = end - at - 1;
  return end;
}

function afterShortText(payload: Uint8Array, at: number): number {
  return at + 1 + (payload[at] ?? 0);
}

function readActor(payload: Uint8Array, at: number): Actor {
  const reasonAt = afterShortText(payload, at);
  const end = afterShortText(payload, reasonAt);
  if (end > payload.length) throw damaged('it ends too early');
  const by = textAt(payload, at + 1, reasonAt);
  const reason = textAt(payload, reasonAt + 1, end);
  if (by === undefined || reason === undefined) throw damaged("a token's name or a reason is not UTF-8");
  return { by, reason: reason === '' ? null : reason };
}

function damaged(problem: string): RequestError {
  return corrupt(
    `the batch is damaged: ${problem}`,
    'this node cannot continue; verify the other nodes with holdfast check',
  );
}

function newer(what: string): RequestError {
  return unsupportedFormat(`the log contains ${what}, which this version does not support`);
}
