/** Converts session fields between the application's form and the stored form. */

import { isDeepStrictEqual } from 'node:util';
import { fieldPath } from '@holdfast/protocol';
import { invalid, type Serializer, type SessionFields } from './options.ts';

/** A session's stored fields by name. Each is a JSON value, or the serializer's string if there is a serializer. */
export type StoredFields = Readonly<Record<string, unknown>>;

/** A custom equality test for fields that change on every request, such as a cookie's expiry. */
export type IsSameField = (field: string, before: unknown, after: unknown) => boolean;

export interface Changes {
  readonly set: Record<string, unknown>;
  readonly unset: readonly string[];
}

/**
 * Returns the stored form as a deep copy, because the session may change while the save is in flight.
 * @throws {RequestError} without a serializer, VALIDATION for values that JSON rejects, such as cycles and bigints
 */
export function storedFields(session: object, serializer: Serializer | undefined): StoredFields {
  if (serializer === undefined) return plain(session);
  const kept = Object.entries(session).filter(([, value]) => value !== undefined && typeof value !== 'function');
  return Object.fromEntries(kept.map(([field, value]) => [field, serializer.stringify(value)]));
}

/** @throws {RequestError} VALIDATION when the data was not stored as fields, or not by this serializer */
export function sessionFields(stored: unknown, serializer: Serializer | undefined, id: string): SessionFields {
  if (typeof stored !== 'object' || stored === null || Array.isArray(stored) || stored instanceof Uint8Array) {
    throw invalid(`the data of ${id} is not an object`, 'use a prefix that no other application writes to');
  }
  if (serializer === undefined) return stored as SessionFields;
  const fields = Object.entries(stored).map(([field, value]) => {
    if (typeof value === 'string') return [field, serializer.parse(value)] as const;
    throw invalid(
      `the field ${field} of ${id} is not a string`,
      'the session was stored without this serializer; give this store its own prefix',
    );
  });
  return Object.fromEntries(fields);
}

export function changesSince(
  before: StoredFields,
  after: StoredFields,
  serializer: Serializer | undefined,
  isSame: IsSameField | undefined,
): Changes {
  const set = Object.entries(after).filter(
    ([field, value]) => !Object.hasOwn(before, field) || !isUnchanged(field, before[field], value),
  );
  const unset = Object.keys(before).filter((field) => !Object.hasOwn(after, field));
  // `fromEntries` is used instead of assignment, because a field may be named __proto__.
  return { set: Object.fromEntries(set), unset };

  function isUnchanged(field: string, was: unknown, is: unknown): boolean {
    if (isDeepStrictEqual(was, is)) return true;
    if (serializer === undefined) return isSame?.(field, was, is) ?? false;
    // A serializer may encode one value in several ways, as encryption does, so compare the parsed values.
    const [before, after] = [serializer.parse(String(was)), serializer.parse(String(is))];
    return isDeepStrictEqual(before, after) || (isSame?.(field, before, plain({ after }).after) ?? false);
  }
}

export function isSameField(
  name: string,
  before: StoredFields,
  after: StoredFields,
  serializer: Serializer | undefined,
  isSame: IsSameField | undefined,
): boolean {
  if (!Object.hasOwn(before, name)) return false;
  const { set } = changesSince({ [name]: before[name] }, { [name]: after[name] }, serializer, isSame);
  return Object.keys(set).length === 0;
}

function plain(value: object): SessionFields {
  try {
    return JSON.parse(JSON.stringify(value)) as SessionFields;
  } catch (error) {
    const problem = error instanceof Error ? error.message : String(error);
    throw invalid(
      `the session cannot be stored: ${fieldPath(pathToProblem(value))}: ${problem}`,
      'store only plain values in sessions, or set the serializer option',
    );
  }
}

/** Returns the path to the value that JSON rejects. For a cycle, it ends at the first repeated object. */
function pathToProblem(value: unknown, seen: readonly unknown[] = []): (string | number)[] {
  if (typeof value !== 'object' || value === null || seen.includes(value)) return [];
  const [key, part] = Object.entries(value).find(([, part]) => !isJson(part)) ?? [];
  if (key === undefined) return [];
  return [Array.isArray(value) ? Number(key) : key, ...pathToProblem(part, [...seen, value])];
}

function isJson(value: unknown): boolean {
  try {
    JSON.stringify(value);
    return true;
  } catch {
    return false;
  }
}
