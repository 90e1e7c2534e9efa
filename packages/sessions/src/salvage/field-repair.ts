import { viewOf } from '@holdfast/base';
import { limits } from '@holdfast/protocol';
import { headAt } from '../records/record-codec.ts';
import { withoutFieldRevisions } from '../restore/restore-source.ts';
import type { SessionRecord } from '../types.ts';

/**
 * An encoded session lists the revisions at which the fields of its data last changed. Strips that list if a field name
 * overflowed its 16-bit length, or if the item is too large for a snapshot. The data is kept, and every field then
 * counts as changed at the record's revision.
 */
export function withSoundFields(item: Uint8Array, decode: (item: Uint8Array) => SessionRecord | undefined): Uint8Array {
  const head = 6 + viewOf(item).getUint16(0);
  if (viewOf(item).getUint16(head + headAt.fields) === 0) return item;
  const record = item.length > limits.entryBytesMax ? undefined : decode(item);
  if (record?.fields.every(({ revision }) => Number.isInteger(revision) && revision <= record.revision)) return item;
  const repaired = withoutFieldRevisions(item).slice();
  const view = viewOf(repaired);
  view.setFloat64(head + headAt.fieldsRevision, view.getFloat64(head + headAt.revision));
  return repaired;
}
