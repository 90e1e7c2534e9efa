/** Session data from bytes, of any version of Holdfast and of programs that wrote them by themselves. */
import { Packr } from 'msgpackr';
import { problemOf } from '../errors.ts';
import { invalid } from '../limits/check-values.ts';
import { limits } from '../limits/limits.ts';
import { scan } from './pack.ts';
import { deeperKey, originalText, signByte } from './stored-text.ts';

const options = { useRecords: false, moreTypes: false, copyBuffers: true };
const packr = new Packr({ ...options, mapsAsObjects: true });
const mapPackr = new Packr({ ...options, mapsAsObjects: false });
const valueLimits = { depthMax: limits.valueDepthMax, itemsMax: limits.valueItemsMax, anyValue: true };

/**
 * The value that was given to `encodeValue`. It is scanned first: no kind of value that runs code, bounded depth.
 * @throws {RequestError} VALIDATION for bytes that are not one msgpack value
 */
export function decodeValue(bytes: Uint8Array): unknown {
  checkEncoded(bytes);
  if (!bytes.includes(signByte)) {
    try {
      return packr.decode(bytes);
    } catch {
      // A map whose keys no object can have.
    }
  }
  try {
    return originalOf(mapPackr.decode(bytes));
  } catch (error) {
    throw notValue(problemOf(error));
  }
}

/**
 * Session data for an application: its value, or the bytes as they are, where a program stored what is no value. So no
 * session keeps others from being read, and none is lost when it is taken.
 */
export function decodeStored(bytes: Uint8Array): unknown {
  try {
    return decodeValue(bytes);
  } catch {
    // A copy: around them may stand data of others.
    return new Uint8Array(bytes);
  }
}

/** @throws {RequestError} VALIDATION for bytes that `decodeValue` would refuse */
export function checkEncoded(bytes: Uint8Array): void {
  const problem = scan(bytes, valueLimits);
  if (problem !== undefined) throw notValue(problem);
}

/** What `encodeValue` was given: see `stored-text.ts`. */
function originalOf(stored: unknown): unknown {
  if (typeof stored === 'string') return originalText(stored);
  if (Array.isArray(stored)) return stored.map(originalOf);
  if (!(stored instanceof Map)) return stored;
  const deeper: unknown = stored.size === 1 ? stored.get(deeperKey) : undefined;
  if (deeper instanceof Uint8Array) return decodeValue(deeper);
  const entries = Array.from(
    stored,
    ([key, value]: [unknown, unknown]) => [originalOf(key), originalOf(value)] as const,
  );
  // Earlier clients stored maps with dates and objects as keys.
  if (entries.some(([key]) => typeof key === 'object' && key !== null)) return new Map(entries);
  // Makes fields of its own, whatever their names: no prototype is reached.
  return Object.fromEntries(entries.map(([key, value]) => [String(key), value]));
}

function notValue(problem: string): Error {
  return invalid(`the session data is not a msgpack value: ${problem}`, 'encode one value with encodeValue');
}
