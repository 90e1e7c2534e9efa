/** Checks objects that were read from JSON against what an operation takes, and says where they are wrong. */

import type { Kind, Shape } from '@holdfast/protocol';
import { excerpt, invalid } from '@holdfast/protocol';

export type JsonObject = Readonly<Record<string, unknown>>;

/**
 * @param place names the object in errors
 * @throws {RequestError} VALIDATION for a member that is missing, unknown or of another kind
 */
export function checkShape(object: JsonObject, shape: Shape, place: string): void {
  const names = Object.keys(shape).map((name) => name.replace('?', ''));
  checkNames(object, names, place);
  for (const [key, kind] of Object.entries(shape)) {
    const name = key.replace('?', '');
    const value = object[name];
    if (value === undefined) {
      if (!key.endsWith('?')) throw invalid(`${place} is missing "${name}"`, `add the required field "${name}"`);
    } else if (!isOf(value, kind)) {
      throw invalid(`"${name}" of ${place} is not ${described[kind]}`, `use ${described[kind]}`);
    }
  }
}

const described: Readonly<Record<Kind, string>> = {
  text: 'text',
  number: 'a number',
  boolean: 'true or false',
  texts: 'an array of strings',
  object: 'an object',
  'user limit': '{"sessions": number, "whenFull": "reject" or "drop-oldest"}',
  any: 'a value',
};

function isOf(value: unknown, kind: Kind): boolean {
  switch (kind) {
    case 'text':
      return typeof value === 'string';
    case 'number':
      return typeof value === 'number';
    case 'boolean':
      return typeof value === 'boolean';
    case 'texts':
      return Array.isArray(value) && value.every((text) => typeof text === 'string');
    case 'object':
      return isObject(value);
    case 'user limit':
      return (
        isObject(value) &&
        typeof value.sessions === 'number' &&
        (value.whenFull === 'reject' || value.whenFull === 'drop-oldest')
      );
    case 'any':
      return true;
  }
}

function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** @throws {RequestError} VALIDATION */
export function asObject(value: unknown, place: string, hint: string): JsonObject {
  if (isObject(value)) return value;
  throw invalid(`${place} is not a JSON object`, hint);
}

/** A misspelt member would be left out without a word. @throws {RequestError} VALIDATION */
export function checkNames(object: JsonObject, known: readonly string[], place: string): void {
  const unknown = Object.keys(object).find((name) => !known.includes(name));
  if (unknown === undefined) return;
  const hint = known.length === 0 ? 'remove the field' : `the valid fields are ${known.join(', ')}`;
  throw invalid(`${place} has an unknown field ${excerpt(unknown)}`, hint);
}
