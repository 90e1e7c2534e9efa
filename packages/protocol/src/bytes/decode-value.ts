/** Decodes session data written by any Holdfast version, or encoded by other programs. */
import { invalid } from '../errors.ts';
import { limits } from '../limits/limits.ts';
import { scan } from './pack.ts';
import { DEEPER_KEY, originalText } from './stored-text.ts';
import { Unpacker } from './unpack.ts';

export const valueLimits = { depthMax: limits.valueDepthMax, itemsMax: limits.valueItemsMax, anyValue: true };
/** `encodeValue` embeds subtrees that are nested too deeply as bytes. This limits how many such embeddings can nest. */
const PACKINGS_MAX = Math.ceil(limits.valueLevelsMax / (limits.valueDepthMax - 2));
const [DEEPER_KEY_BYTE] = Buffer.from(DEEPER_KEY);
/** Caches short ASCII map keys by a hash of their bytes. V8 adds a property much faster if its name string is reused. */
const recentKeys = new Array<string>(4_096).fill('');

/**
 * Reverses `encodeValue`. The bytes are scanned first, to bound the depth and exclude types that could run code.
 * @throws {RequestError} VALIDATION for bytes that are not one msgpack value
 */
export function decodeValue(bytes: Uint8Array): unknown {
  return decodePacked(bytes, 0);
}

/**
 * Decodes session data, or returns the raw bytes if `decodeValue` refuses them. One undecodable session therefore
 * cannot fail a whole listing, or be lost by a request that deletes and returns it.
 */
export function decodeStored(bytes: Uint8Array): unknown {
  try {
    return decodeValue(bytes);
  } catch {
    // Copied, because the underlying buffer may hold other sessions' data.
    return new Uint8Array(bytes);
  }
}

/** @throws {RequestError} VALIDATION unless the bytes are one supported msgpack value within `valueLimits` */
export function checkEncoded(bytes: Uint8Array): void {
  const problem = scan(bytes, valueLimits);
  if (problem !== undefined) throw notValue(problem);
}

function decodePacked(bytes: Uint8Array, packings: number): unknown {
  if (packings > PACKINGS_MAX) throw notValue(`it is nested deeper than ${limits.valueLevelsMax} levels`);
  checkEncoded(bytes);
  return new ValueUnpacker(bytes, packings).value();
}

/** Also decodes maps, dates and bigints, and unescapes strings. The result shares no memory with the input. */
class ValueUnpacker extends Unpacker {
  readonly #packings: number;

  constructor(bytes: Uint8Array, packings: number) {
    super(bytes);
    this.#packings = packings;
  }

  protected override text(sizeBytes: number): string {
    return originalText(super.text(sizeBytes));
  }

  protected override binary(sizeBytes: number): Uint8Array {
    // A Buffer's own `slice` does not copy.
    return Uint8Array.prototype.slice.call(super.binary(sizeBytes));
  }

  protected override integer64(high: number, low: number): bigint {
    return (BigInt(high) << 32n) + BigInt(low);
  }

  /** The timestamp extension, in its three sizes. */
  protected override extension(sizeBytes: number): Date {
    this.at += 1;
    const first = this.unsigned(4);
    if (sizeBytes === 4) return new Date(first * 1_000);
    const [nanoseconds, high] = sizeBytes === 8 ? [first >>> 2, first & 3] : [first, this.unsigned(4) | 0];
    return new Date(nanoseconds / 1e6 + (high * 2 ** 32 + this.unsigned(4)) * 1_000);
  }

  protected override map(size: number): unknown {
    const packed = size === 1 ? this.#packedValue() : undefined;
    if (packed !== undefined) return decodePacked(packed, this.#packings + 1);
    const object: Record<string, unknown> = {};
    /** A key that is `__proto__` or not a string cannot be assigned to `object`. Once one occurs, all fields go here. */
    let entries: [unknown, unknown][] | undefined;
    for (let left = size; left > 0; left -= 1) {
      const key = this.#key();
      const value = this.value();
      if (entries === undefined && typeof key === 'string' && key !== '__proto__') object[key] = value;
      else {
        entries ??= Object.entries(object);
        entries.push([key, value]);
      }
    }
    if (entries === undefined) return object;
    // Earlier clients stored maps with dates and objects as keys.
    if (entries.some(([key]) => typeof key === 'object' && key !== null)) return new Map(entries);
    // `fromEntries` defines own properties, so no key can reach a prototype.
    return Object.fromEntries(entries.map(([key, value]) => [String(key), value]));
  }

  /** If the next map entry is an embedded subtree (`DEEPER_KEY` with a binary value), consumes it and returns its bytes. */
  #packedValue(): Uint8Array | undefined {
    const { bytes, at } = this;
    const token = bytes[at] as number;
    if (token >= 0xa0 && token <= 0xbf && bytes[at + 1] === DEEPER_KEY_BYTE) {
      this.at += 1;
      const isDeeper = super.text(token & 0x1f) === DEEPER_KEY;
      const next = this.unsigned(1);
      if (isDeeper && next >= 0xc4 && next <= 0xc6) return super.binary(this.unsigned(1 << (next - 0xc4)));
    }
    this.at = at;
    return undefined;
  }

  #key(): unknown {
    const { bytes } = this;
    const length = (bytes[this.at] as number) - 0xa0;
    if (length < 0 || length > 0x1f) return this.value();
    const from = this.at + 1;
    let hash = length;
    let bits = 0;
    for (let i = from; i < from + length; i += 1) {
      hash = (hash * 31 + (bytes[i] as number)) & 0xfff;
      bits |= bytes[i] as number;
    }
    if (bits >= 0x80) return this.value();
    const recent = recentKeys[hash] as string;
    let isSame = recent.length === length;
    for (let i = 0; isSame && i < length; i += 1) isSame = recent.charCodeAt(i) === bytes[from + i];
    if (isSame) this.at = from + length;
    else recentKeys[hash] = this.value() as string;
    return recentKeys[hash];
  }
}

function notValue(problem: string): Error {
  return invalid(`the session data is not a msgpack value: ${problem}`, 'encode one value with encodeValue');
}

/** The header length of a text or binary value, given its first byte. Undefined for other types. */
export function stringHeadBytes(token: number): number | undefined {
  if (token >= 0xa0 && token <= 0xbf) return 1;
  if (token === 0xd9 || token === 0xc4) return 2;
  if (token === 0xda || token === 0xc5) return 3;
  return token === 0xdb || token === 0xc6 ? 5 : undefined;
}
