import { type MapField, readFields } from '@holdfast/protocol';
import { memberCountOf, requireNativeData } from '../collections/native-data.ts';
import type { SessionRecord } from '../types.ts';
import type { Context } from './context.ts';
import { PARSE_BYTES } from './work-meter.ts';

/** The charge for decoding a field's name and indexing it. */
const FIELD_BYTES = 4 * PARSE_BYTES;

export interface Fields {
  readonly data: Uint8Array;
  readonly spans: ReadonlyMap<string, MapField>;
}

/**
 * Charges what it parses, even if the data turns out to have no fields.
 * @throws {RequestError} VALIDATION for such data; TOO_LARGE
 */
export function parseFields({ pages, work }: Context, record: SessionRecord): Fields {
  const data = requireNativeData(record, pages.read);
  const count = { fields: 0, values: memberCountOf(record, pages.read) };
  try {
    return { data, spans: readFields(data, count) };
  } finally {
    work.charge(record.collectionBytes + FIELD_BYTES * count.fields + PARSE_BYTES * count.values);
  }
}
