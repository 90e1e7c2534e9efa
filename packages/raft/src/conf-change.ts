/** The bytes of a configuration change inside a log entry. */
import type { ConfChange, ConfChangeSingle, ConfChangeTransition, ConfChangeType, EntryType } from './types.ts';

const transitions: readonly ConfChangeTransition[] = ['auto', 'jointImplicit', 'jointExplicit'];
const types: readonly ConfChangeType[] = [
  'ConfChangeAddNode',
  'ConfChangeRemoveNode',
  'ConfChangeUpdateNode',
  'ConfChangeAddLearnerNode',
];
const CHANGE_BYTES = 9;
const HEAD_BYTES = 3;

export function isConfChange(type: EntryType): boolean {
  return type !== 'EntryNormal';
}

/**
 * The format is u8 transition, u16 count, a u8 type and f64 node ID for each change, then the context. A request to
 * leave joint consensus, if it has no context, is encoded as an empty byte array.
 */
export function encodeConfChange({ transition, changes, context }: ConfChange): Uint8Array {
  if (transition === 'auto' && changes.length === 0 && context.length === 0) return new Uint8Array(0);
  const bytes = new Uint8Array(HEAD_BYTES + changes.length * CHANGE_BYTES + context.length);
  const view = new DataView(bytes.buffer);
  view.setUint8(0, transitions.indexOf(transition));
  view.setUint16(1, changes.length);
  for (const [position, { type, nodeId }] of changes.entries()) {
    view.setUint8(HEAD_BYTES + position * CHANGE_BYTES, types.indexOf(type));
    view.setFloat64(HEAD_BYTES + position * CHANGE_BYTES + 1, nodeId);
  }
  bytes.set(context, HEAD_BYTES + changes.length * CHANGE_BYTES);
  return bytes;
}

/** @throws {Error} if the bytes are not a configuration change in a supported format */
export function decodeConfChange(data: Uint8Array): ConfChange {
  if (data.length === 0) return { transition: 'auto', changes: [], context: data };
  const view = new DataView(data.buffer, data.byteOffset, data.byteLength);
  const transition = transitions[view.getUint8(0)];
  if (transition === undefined || data.length < HEAD_BYTES) throw unknown();
  const count = view.getUint16(1);
  const contextAt = HEAD_BYTES + count * CHANGE_BYTES;
  if (data.length < contextAt) throw unknown();
  const changes: ConfChangeSingle[] = [];
  for (let at = HEAD_BYTES; at < contextAt; at += CHANGE_BYTES) {
    const type = types[view.getUint8(at)];
    if (type === undefined) throw unknown();
    changes.push({ type, nodeId: view.getFloat64(at + 1) });
  }
  return { transition, changes, context: data.subarray(contextAt) };
}

function unknown(): Error {
  return new Error('the log contains a configuration change in a format that this version does not support');
}
