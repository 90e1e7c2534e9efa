/** `cjson`: JSON to tables and back. An empty table is an object, as there. */
import { tableOf, textArgument } from './library.ts';
import { LuaError, type LuaValue, Table, textOf } from './values.ts';

const depthMax = 1_000;

/** What null is within a table: it has a place there, unlike nil. */
const nothing = new Table().share();

function valueOfJson(json: unknown): LuaValue {
  if (json === null) return nothing;
  if (typeof json === 'string') return Buffer.from(json).toString('latin1');
  if (typeof json !== 'object') return json as number | boolean;
  if (Array.isArray(json)) return Table.of(json.map(valueOfJson));
  return tableOf(Object.fromEntries(Object.entries(json).map(([name, value]) => [latin1(name), valueOfJson(value)])));
}

function latin1(text: string): string {
  return Buffer.from(text).toString('latin1');
}

function jsonOf(value: LuaValue, depth = 0): unknown {
  if (depth > depthMax) throw new LuaError('Cannot serialise, excessive depth');
  if (value === undefined || value === nothing) return null;
  if (typeof value === 'function') throw new LuaError('Cannot serialise function: type not supported');
  if (typeof value === 'string') return Buffer.from(value, 'latin1').toString('utf8');
  if (typeof value === 'number' && !Number.isFinite(value)) {
    throw new LuaError('Cannot serialise number: must not be NaN or Infinity');
  }
  if (!(value instanceof Table)) return value;
  if (value.length > 0 && value.fields.size === 0) return value.list.map((item) => jsonOf(item, depth + 1));
  // Made this way, no name of a field means something else.
  return Object.fromEntries(
    value.entries().map(([name, item]) => {
      const text = textOf(name);
      if (text === undefined) throw new LuaError('Cannot serialise table: table key must be a number or string');
      return [Buffer.from(text, 'latin1').toString('utf8'), jsonOf(item, depth + 1)];
    }),
  );
}

export const cjson = tableOf({
  decode: (text) => {
    try {
      return [valueOfJson(JSON.parse(Buffer.from(textArgument(text), 'latin1').toString('utf8')))];
    } catch (error) {
      if (error instanceof LuaError) throw error;
      throw new LuaError('Expected value but found invalid token');
    }
  },
  encode: (value) => [Buffer.from(JSON.stringify(jsonOf(value))).toString('latin1')],
  null: nothing,
}).share();
