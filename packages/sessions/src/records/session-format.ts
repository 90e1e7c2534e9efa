/** How the session table indexes its rows. */

import { hashIdAt, NEVER, type TableFormat } from '@holdfast/tables';
import type { HashBytes } from '../hash.ts';
import { headAt, headFlags, LABELS_AT } from './record-codec.ts';
import { RECORD_HEAD_AT } from './stored-record.ts';

export function sessionFormat(shards: number, hashBytes: HashBytes): TableFormat {
  return {
    partitions: shards,
    expiryOf,
    labelsOf,
    overflow: {
      sizeOf: overflowBytesOf,
      belongsTo: ({ view, valueAt }, data) =>
        hashBytes(data, 0) >>> 0 === view.getUint32(valueAt + RECORD_HEAD_AT + headAt.dataHash),
    },
  };
}

export function hasFlag(view: DataView, valueAt: number, flag: number): boolean {
  return (view.getUint8(valueAt + RECORD_HEAD_AT + headAt.flags) & flag) !== 0;
}

export function expiryOf(view: DataView, valueAt: number): number {
  return hasFlag(view, valueAt, headFlags.expires)
    ? view.getFloat64(valueAt + RECORD_HEAD_AT + headAt.expiresAt)
    : NEVER;
}

function overflowBytesOf(view: DataView, valueAt: number): number {
  return hasFlag(view, valueAt, headFlags.apart) ? view.getUint32(valueAt + RECORD_HEAD_AT + headAt.sizeBytes) : 0;
}

function labelsOf(view: DataView, valueAt: number, add: (labelHash: number) => void): void {
  const head = valueAt + RECORD_HEAD_AT;
  let at = head + LABELS_AT + view.getUint16(head + headAt.userBytes);
  if (hasFlag(view, valueAt, headFlags.user)) add(hashIdAt(view, head + LABELS_AT, at));
  for (let left = view.getUint8(head + headAt.tags); left > 0; left -= 1) {
    const end = at + 1 + view.getUint8(at);
    add(hashIdAt(view, at + 1, end));
    at = end;
  }
}
