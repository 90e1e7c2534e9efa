/** Parsers and schemas for request bodies. */

import { asObject, checkShape, guardShapes, readJson, readTransaction } from '@holdfast/api-json';
import { limits, type Shape, type Transaction, txnShapes } from '@holdfast/protocol';
import { refused } from '../exchange/refusal.ts';
import type { HttpRequest } from '../exchange/route.ts';
import { any, listOf, object, type Schema, schemaOf } from '../openapi/schema.ts';

const JSON_TYPE = 'application/json';
export const BYTES_TYPE = 'application/octet-stream';
/** Media types that are parsed as JSON. `x-www-form-urlencoded` is included because `curl -d` sends it. */
const jsonTypes = /^(application\/(json|x-www-form-urlencoded|.+\+json)|text\/(plain|json))?$/;
/** JSON text may be longer than the stored value, because of whitespace and escapes. */
const TEXT_BYTES_MAX = 3 * limits.valueBytesMax;

export interface Content<T> {
  /** The body's schema for each media type. */
  readonly schemas: Readonly<Record<string, Schema>>;
  readonly isOptional: boolean;
  /** @throws {RequestError} VALIDATION, TOO_LARGE, OVERLOADED */
  readonly read: (request: HttpRequest) => Promise<T>;
}

/** The data of a session: JSON, or bytes that are kept as they are. */
export const sessionData: Content<unknown> = {
  schemas: { [JSON_TYPE]: any, [BYTES_TYPE]: { type: 'string', format: 'binary' } },
  isOptional: false,
  async read(request) {
    const type = typeOf(request);
    if (type === BYTES_TYPE) return request.body(limits.valueBytesMax);
    if (!jsonTypes.test(type)) throw unsupportedFormat(type, `send JSON as ${JSON_TYPE}, or bytes as ${BYTES_TYPE}`);
    const hint = `enclose a JSON string in double quotes; ${AS_BYTES}`;
    return readJson(await request.body(TEXT_BYTES_MAX), 'the data', hint, limits.valueBytesMax);
  },
};
const AS_BYTES = `to store raw bytes, send Content-Type: ${BYTES_TYPE}`;

/** A body that is a JSON object with the fields in `shape`, which must match `T`. */
export function fields<T extends object>(shape: Shape, isOptional = false): Content<T> {
  const names = Object.keys(shape);
  const hint = `send it as JSON: {${names.map((name) => `"${name.replace('?', '')}": …`).join(', ')}}`;
  return {
    schemas: { [JSON_TYPE]: schemaOf(shape) },
    isOptional,
    async read(request) {
      const bytes = await jsonBytes(request);
      if (isOptional && bytes.length === 0) return {} as T;
      const given = asObject(readJson(bytes, 'the body', hint), 'the body', hint);
      checkShape(given, shape, 'the body');
      return given as T;
    },
  };
}

export const transaction: Content<Transaction> = {
  schemas: {
    [JSON_TYPE]: object({ 'guards?': oneOf(guardShapes), 'then?': oneOf(txnShapes), 'else?': oneOf(txnShapes) }),
  },
  isOptional: false,
  read: async (request) => readTransaction(readJson(await jsonBytes(request), 'the transaction', 'send valid JSON')),
};

/** The schema of an array of objects that are discriminated by their `type` field. */
function oneOf(shapes: Readonly<Record<string, Shape>>): Schema {
  const each = Object.entries(shapes).map(([type, shape]) => {
    const { properties, required, ...rest } = schemaOf({ type: 'text', ...shape }) as Record<string, object>;
    return { ...rest, properties: { ...properties, type: { const: type } }, required };
  });
  return listOf({ oneOf: each });
}

async function jsonBytes(request: HttpRequest): Promise<Uint8Array> {
  const type = typeOf(request);
  if (!jsonTypes.test(type)) throw unsupportedFormat(type, `send JSON as ${JSON_TYPE}`);
  return request.body(TEXT_BYTES_MAX);
}

/** Returns the media type without parameters. Rejects compressed bodies, which would be stored as is or misparsed. */
function typeOf({ headers }: HttpRequest): string {
  const encoding = headers['content-encoding'] ?? 'identity';
  if (encoding !== 'identity') throw unsupportedFormat(`Content-Encoding ${encoding}`, 'send the body uncompressed');
  return (headers['content-type'] ?? '').replace(/;.*/s, '').trim().toLowerCase();
}

function unsupportedFormat(what: string, hint: string): Error {
  return refused(415, `unsupported request body format: ${what}`, hint);
}
