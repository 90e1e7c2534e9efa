/** Validates parsed JSON objects against an operation's input shape. */

import type { Kind, Shape } from '@holdfast/protocol';
import { excerpt, invalid } from '@holdfast/protocol';

export type JsonObject = Readonly<Record<string, unknown>>;

/**
 * @param location names the object in errors
 * @throws {RequestError} VALIDATION for a field that is missing, unknown or of the wrong type
 */
export function checkShape(object: JsonObject, shape: Shape, location: string): void {
  const names = Object.keys(shape).map((name) => name.replace('?', ''));
  checkNames(object, names, location);
  for (const [key, kind] of Object.entries(shape)) {
    const name = key.replace('?', '');
    const value = object[name];
    if (value === undefined) {
      if (!key.endsWith('?')) throw invalid(`${location} is missing "${name}"`, `add the required field "${name}"`);
    } else if (!kinds[kind].accepts(value)) {
      throw invalid(`"${name}" of ${location} is not ${kinds[kind].name}`, `use ${kinds[kind].name}`);
    }
  }
}

const kinds: Readonly<Record<Kind, { readonly name: string; readonly accepts: (value: unknown) => boolean }>> = {
  text: { name: 'text', accepts: (value) => typeof value === 'string' },
  number: { name: 'a number', accepts: (value) => typeof value === 'number' },
  boolean: { name: 'true or false', accepts: (value) => typeof value === 'boolean' },
  texts: { name: 'an array of strings', accepts: (value) => Array.isArray(value) && value.every(kinds.text.accepts) },
  object: { name: 'an object', accepts: isObject },
  'user limit': {
    name: '{"sessions": number, "whenFull": "reject" or "drop-oldest"}',
    accepts: (value) =>
      isObject(value) &&
      typeof value.sessions === 'number' &&
      (value.whenFull === 'reject' || value.whenFull === 'drop-oldest'),
  },
  any: { name: 'a value', accepts: () => true },
};

function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** @throws {RequestError} VALIDATION */
export function asObject(value: unknown, location: string, hint: string): JsonObject {
  if (isObject(value)) return value;
  throw invalid(`${location} is not a JSON object`, hint);
}

/** Rejects unknown fields, so that a typo is not silently ignored. @throws {RequestError} VALIDATION */
export function checkNames(object: JsonObject, known: readonly string[], location: string): void {
  const unknown = Object.keys(object).find((name) => !known.includes(name));
  if (unknown === undefined) return;
  const hint = known.length === 0 ? 'remove the field' : `the valid fields are ${known.join(', ')}`;
  throw invalid(`${location} has an unknown field ${excerpt(unknown)}`, hint);
}
