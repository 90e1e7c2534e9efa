/** Builders for the JSON Schema dialect of OpenAPI 3.1. */
import type { Kind, Shape } from '@holdfast/protocol';
import { meaningOf } from './meanings.ts';

export type Schema = Readonly<Record<string, unknown>>;

export const text: Schema = { type: 'string' };
export const integer: Schema = { type: 'integer', format: 'int64' };
export const number: Schema = { type: 'number' };
export const boolean: Schema = { type: 'boolean' };
export const time: Schema = { type: 'string', format: 'date-time' };
/** Any JSON value. */
export const any: Schema = {};

export function listOf(items: Schema): Schema {
  return { type: 'array', items };
}

export function orNull(schema: Schema): Schema {
  return typeof schema.type === 'string'
    ? { ...schema, type: [schema.type, 'null'] }
    : { anyOf: [schema, { type: 'null' }] };
}

/** Adds a description, for a field that the shared descriptions in `meanings.ts` do not cover. */
export function is(schema: Schema, description: string): Schema {
  return { description, ...schema };
}

export function ref(name: string): Schema {
  return { $ref: `#/components/schemas/${name}` };
}

/** Builds an object schema. Properties whose names end in `?` are optional. */
export function object(members: Readonly<Record<string, Schema>>): Schema {
  const names = Object.keys(members);
  const properties = Object.entries(members).map(([name, schema]) => {
    const plain = name.replace('?', '');
    // A `$ref` gets no description, because some tools ignore its sibling keys.
    return [plain, '$ref' in schema || 'description' in schema ? schema : is(schema, meaningOf(plain))] as const;
  });
  return {
    type: 'object',
    properties: Object.fromEntries(properties),
    required: names.filter((name) => !name.endsWith('?')),
  };
}

const kinds: Readonly<Record<Kind, Schema>> = {
  text,
  number,
  boolean,
  texts: listOf(text),
  object: { type: 'object', additionalProperties: true },
  'user limit': ref('UserLimit'),
  any,
};

/** Converts an operation's input shape to a schema. Integer fields are recognized by their names. */
export function schemaOf(shape: Shape): Schema {
  const members = Object.entries(shape).map(([name, kind]) => {
    const isWhole = kind === 'number' && /(Ms|[rR]evision)\??$/.test(name);
    return [name, isWhole ? integer : kinds[kind]] as const;
  });
  return { ...object(Object.fromEntries(members)), additionalProperties: false };
}
