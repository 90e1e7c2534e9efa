/** What requests bring in their bodies. */

import { asObject, checkShape, guardShapes, readJson, readTransaction } from '@holdfast/api-json';
import { limits, type Shape, type Transaction, txnShapes } from '@holdfast/protocol';
import { refused } from '../exchange/refusal.ts';
import type { Asked } from '../exchange/route.ts';
import { any, listOf, object, type Schema, schemaOf } from '../openapi/schema.ts';

const jsonType = 'application/json';
export const bytesType = 'application/octet-stream';
/** What JSON text may come as: `curl -d` calls it a form. */
const jsonTypes = /^(application\/(json|x-www-form-urlencoded|.+\+json)|text\/(plain|json))?$/;
/** JSON text may be longer than what is stored of it: spaces, escapes. */
const textBytesMax = 3 * limits.valueBytesMax;

export interface Content<T> {
  /** By media type. */
  readonly schemas: Readonly<Record<string, Schema>>;
  readonly isOptional: boolean;
  /** @throws {RequestError} VALIDATION naming the place, TOO_LARGE */
  readonly read: (asked: Asked) => Promise<T>;
}

/** The data of a session: JSON, or bytes that are kept as they are. */
export const sessionData: Content<unknown> = {
  schemas: { [jsonType]: any, [bytesType]: { type: 'string', format: 'binary' } },
  isOptional: false,
  async read(asked) {
    const type = typeOf(asked);
    if (type === bytesType) return asked.body(limits.valueBytesMax);
    if (!jsonTypes.test(type)) throw notTaken(type, `send JSON as ${jsonType}, or bytes as ${bytesType}`);
    const hint = `enclose a JSON string in double quotes; ${asBytes}`;
    return readJson(await asked.body(textBytesMax), 'the data', hint, limits.valueBytesMax);
  },
};
const asBytes = `to store raw bytes, send Content-Type: ${bytesType}`;

/** A JSON object with these members, as T says too. */
export function fields<T extends object>(shape: Shape, isOptional = false): Content<T> {
  const names = Object.keys(shape);
  const hint = `send it as JSON: {${names.map((name) => `"${name.replace('?', '')}": …`).join(', ')}}`;
  return {
    schemas: { [jsonType]: schemaOf(shape) },
    isOptional,
    async read(asked) {
      const bytes = await jsonBytes(asked);
      if (isOptional && bytes.length === 0) return {} as T;
      const given = asObject(readJson(bytes, 'the body', hint), 'the body', hint);
      checkShape(given, shape, 'the body');
      return given as T;
    },
  };
}

export const transaction: Content<Transaction> = {
  schemas: {
    [jsonType]: object({ 'guards?': oneOf(guardShapes), 'then?': oneOf(txnShapes), 'else?': oneOf(txnShapes) }),
  },
  isOptional: false,
  read: async (asked) => readTransaction(readJson(await jsonBytes(asked), 'the transaction', 'send valid JSON')),
};

/** A list of objects that are told apart by their type. */
function oneOf(shapes: Readonly<Record<string, Shape>>): Schema {
  const each = Object.entries(shapes).map(([type, shape]) => {
    const { properties, required, ...rest } = schemaOf({ type: 'text', ...shape }) as Record<string, object>;
    return { ...rest, properties: { ...properties, type: { const: type } }, required };
  });
  return listOf({ oneOf: each });
}

async function jsonBytes(asked: Asked): Promise<Uint8Array> {
  const type = typeOf(asked);
  if (!jsonTypes.test(type)) throw notTaken(type, `send JSON as ${jsonType}`);
  return asked.body(textBytesMax);
}

/** Without its parameters. What is compressed would be stored so, or be taken for damaged text. */
function typeOf({ headers }: Asked): string {
  const encoding = headers['content-encoding'] ?? 'identity';
  if (encoding !== 'identity') throw notTaken(`Content-Encoding ${encoding}`, 'send the body uncompressed');
  return (headers['content-type'] ?? '').replace(/;.*/s, '').trim().toLowerCase();
}

function notTaken(what: string, hint: string): Error {
  return refused(415, `unsupported request body format: ${what}`, hint);
}
