/** Changes of top-level fields of session data that is a map. */

import { encodeValue } from '../../bytes/encode-value.ts';
import { bytes, each, members, nested, type Part, text } from '../../bytes/parts.ts';
import { storedName } from '../../bytes/stored-text.ts';
import { utf8Bytes } from '../../bytes/text.ts';
import { checkObject } from '../../limits/check-values.ts';
import { limits } from '../../limits/limits.ts';

export interface FieldValue {
  readonly field: string;
  /** One msgpack value. */
  readonly value: Uint8Array;
}
/** Changes to top-level fields, with unencoded values. */
export interface FieldChanges {
  /** Top-level fields and their new values. */
  readonly set?: Readonly<Record<string, unknown>>;
  /** Top-level fields to remove. */
  readonly unset?: readonly string[];
}

export const fieldValues: Part<readonly FieldValue[]> = nested(each(members({ field: text, value: bytes })));

/**
 * Whether the field count and name lengths are within one command's limits. If not, the caller must rewrite the whole
 * session.
 */
export function fitsOneCommand({ set = {}, unset = [] }: FieldChanges): boolean {
  const names = [...Object.keys(set), ...unset];
  if (names.length > limits.fieldsPerCommandMax) return false;
  return names.every((name) => utf8Bytes(storedName(name)) <= limits.fieldBytesMax);
}

/** Encodes the changes. As in JSON, fields set to `undefined` are omitted, since msgpack cannot represent them. */
export function fieldsOf(changes: FieldChanges): { set: FieldValue[]; unset: readonly string[] } {
  checkObject(changes, 'what changes');
  const { set = {}, unset = [] } = changes;
  checkObject(set, 'set');
  const values = Object.entries(set).filter(([, value]) => value !== undefined);
  return {
    set: values.map(([field, value]) => ({ field: storedName(field), value: encodeValue(value, field) })),
    unset: Array.isArray(unset) ? unset.map(storedName) : unset,
  };
}
