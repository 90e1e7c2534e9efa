import { type MapField, readFields } from '@holdfast/protocol';
import { memberCountOf, requireNativeData } from '../collections/native-data.ts';
import type { SessionRecord } from '../types.ts';
import type { Context } from './context.ts';
import { PARSE_BYTES } from './work-meter.ts';

/** The cost, in bytes of the work budget, of decoding and indexing a field's name. */
const FIELD_BYTES = 4 * PARSE_BYTES;

export interface Fields {
  readonly data: Uint8Array;
  readonly spans: ReadonlyMap<string, MapField>;
}

/**
 * Locates the top-level fields of a session's data. The work is charged even if parsing fails.
 * @throws {RequestError} VALIDATION if the data is not a map of fields; TOO_LARGE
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
