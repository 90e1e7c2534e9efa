import { inspect, isDeepStrictEqual } from 'node:util';
import { decodeStored, legacyLimits } from '@holdfast/protocol';

/**
 * Whether `actual` matches `expected`, ignoring extra properties. Session data is compared after decoding, because
 * equal values may have different encodings.
 */
export function matches(expected: unknown, actual: unknown): boolean {
  if (typeof expected !== 'object' || expected === null || typeof actual !== 'object' || actual === null)
    return expected === actual;
  if (expected instanceof Uint8Array) {
    if (!(actual instanceof Uint8Array)) return false;
    return Buffer.compare(expected, actual) === 0 || isDeepStrictEqual(decode(expected), decode(actual));
  }
  if (Array.isArray(expected) && expected.length !== (actual as unknown[]).length) return false;
  const [wanted, found] = [expected, actual] as Record<string, unknown>[];
  for (const name in wanted) {
    if (name === 'id' && 'code' in expected && isShortened(wanted.id, found?.id)) continue;
    if (!matches(wanted[name], found?.[name])) return false;
  }
  return true;
}

/** Whether `given` is `id` truncated, as it is in an error that is replayed from the response cache. */
function isShortened(id: unknown, given: unknown): boolean {
  if (typeof id !== 'string' || id.length <= legacyLimits.idBytesMax) return false;
  return given === `${id.slice(0, legacyLimits.idBytesMax).toWellFormed()}…`;
}

/** Decodes from a plain Uint8Array, so that nested bytes have the same class whether or not `data` is a Buffer. */
function decode(data: Uint8Array): unknown {
  return decodeStored(new Uint8Array(data));
}

export function show(value: unknown): string {
  return inspect(readable(value), {
    depth: 8,
    maxStringLength: 200,
    maxArrayLength: 40,
    breakLength: 1 / 0,
    compact: true,
  });
}

function readable(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('latin1');
  if (value instanceof Error) return `-${value.message}`;
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(readable);
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, readable(field)]));
}
