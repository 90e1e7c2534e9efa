/** When each top-level field of a session's data was last changed. */
import { Threshold } from '@holdfast/base';
import { limits, sinceVersion, utf8Bytes } from '@holdfast/protocol';
import { hashFields } from '../hash.ts';
import type { FieldRevision, SessionRecord } from '../types.ts';

/**
 * Only this many recently changed fields keep their own revision. All others count as changed at `fieldsRevision`, the
 * newest revision that was dropped from the list. A field may therefore seem newer than it is, but never older. That
 * can cause a false conflict, but cannot hide a real one.
 */
const fieldsMax = new Threshold('sessions.fieldRevisions', 256, [1, 4]);
const none: readonly FieldRevision[] = [];

type Fields = Pick<SessionRecord, 'fieldsRevision' | 'fields' | 'fieldsHash'>;

/** All fields changed at `revision`: the data was replaced. */
export function allChanged(revision: number): Fields {
  return { fieldsRevision: revision, fields: none, fieldsHash: 0 };
}

/** The revision at which a field was last changed or removed. */
export function revisionOfField({ fields, fieldsRevision }: Fields, field: string): number {
  return fields.find((known) => known.field === field)?.revision ?? fieldsRevision;
}

/** Records that some fields changed at `revision`. @param version the state machine version */
export function withChanged(
  before: Fields,
  changed: ReadonlyMap<string, unknown>,
  revision: number,
  version: number,
): Fields {
  let fields = before.fields.filter(({ field }) => !changed.has(field));
  for (const field of changed.keys()) fields.push({ field, revision });
  if (version >= sinceVersion.boundedFields) fields = fields.filter(isNameable);
  const dropped = fieldsMax.isExceededBy(fields.length) ? fields.splice(0, fields.length - fieldsMax.value) : none;
  const fieldsRevision = dropped.at(-1)?.revision ?? before.fieldsRevision;
  return { fieldsRevision, fields, fieldsHash: hashFields(fields) };
}

/**
 * Whether a field's name is short enough to appear in a command. A field with a longer name needs no revision: a
 * `last-write` save can remove it, but only `store` brings it back, which resets all revisions. Omitting such names
 * keeps a session's metadata below 140 KB.
 */
function isNameable({ field }: FieldRevision): boolean {
  return field.length * 3 <= limits.fieldBytesMax || utf8Bytes(field) <= limits.fieldBytesMax;
}
