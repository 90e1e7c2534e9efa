/** Reads keys of the Redis that is copied, in the form in which the Redis port of a node stores them. */
import { isRequestError, limits } from '@holdfast/protocol';
import { encodeText, encodeValue, fieldNameOf, ReplyError } from '@holdfast/redis/values';
import type { SourceReply } from './reply-reader.ts';
import type { SourceLink } from './source-link.ts';

export interface SourceKey {
  readonly key: Buffer;
  /** Undefined: there is no such key. */
  readonly data: Uint8Array | undefined;
  /** By the clock of the Redis, ms since 1970; null: never. */
  readonly expiresAt: number | null;
  /** Why it cannot be taken; then there are no data. */
  readonly refusal: string | undefined;
}

const tooLarge = 'larger than 1 MiB';
/** What a hash or a set takes in the memory of a Redis that may fit here: its small members take many times their size. */
const readBytesMax = 64 * limits.valueBytesMax;
const none = -2;

export class SourceKeys {
  readonly #link: SourceLink;
  /** Whether it tells when a key expires, or only how long that takes. */
  readonly isExact: boolean;
  /** The time of the Redis less the monotonic one of this process. */
  readonly #clockMs: number;

  private constructor(link: SourceLink, isExact: boolean, clockMs: number) {
    this.#link = link;
    this.isExact = isExact;
    this.#clockMs = clockMs;
  }

  static async over(link: SourceLink): Promise<SourceKeys> {
    const sentMs = performance.now();
    const [time, probe] = await link.send([['TIME'], ['PEXPIRETIME', '']]);
    const [seconds = 0, microseconds = 0] = Array.isArray(time) ? time.map(Number) : [Date.now() / 1_000];
    const clockMs = seconds * 1_000 + microseconds / 1_000 - (sentMs + performance.now()) / 2;
    return new SourceKeys(link, typeof probe === 'number', clockMs);
  }

  /** By the clock of the Redis. */
  get nowMs(): number {
    return performance.now() + this.#clockMs;
  }

  /** @throws {SourceUnreachable} */
  async read(keys: readonly Buffer[]): Promise<SourceKey[]> {
    const expiry = this.isExact ? 'PEXPIRETIME' : 'PTTL';
    const replies = await this.#link.send(
      // One byte more than there may be tells what is too large, without all of it.
      keys.flatMap((key) => [
        [expiry, key],
        ['GETRANGE', key, 0, limits.valueBytesMax],
      ]),
    );
    return Promise.all(keys.map((key, i) => this.#read(key, Number(replies[2 * i]), replies[2 * i + 1])));
  }

  async #read(key: Buffer, expiry: number, text: SourceReply | undefined): Promise<SourceKey> {
    const expiresAt = expiry < 0 ? null : Math.round(this.isExact ? expiry : this.nowMs + expiry);
    const found = { key, expiresAt, data: undefined, refusal: undefined };
    if (expiry === none) return found;
    if (Buffer.isBuffer(text)) {
      if (text.length > limits.valueBytesMax) return { ...found, refusal: tooLarge };
      return { ...found, data: encodeText(text) };
    }
    if (!(text instanceof ReplyError)) return found;
    if (!text.message.startsWith('WRONGTYPE')) return { ...found, refusal: text.message };
    return { ...found, ...(await this.#readMembers(key)) };
  }

  async #readMembers(key: Buffer): Promise<Partial<SourceKey>> {
    const [type, size] = await this.#link.send([
      ['TYPE', key],
      ['MEMORY', 'USAGE', key],
    ]);
    if (type === 'none') return {};
    if (type !== 'hash' && type !== 'set') return { refusal: nameOfType(String(type)) };
    if (typeof size === 'number' && size > readBytesMax) return { refusal: tooLarge };
    const [items] = await this.#link.send([[type === 'hash' ? 'HGETALL' : 'SMEMBERS', key]]);
    // It became something else meanwhile: its change will be told.
    if (!Array.isArray(items) || items.length === 0) return {};
    try {
      return { data: encodeValue(type === 'hash' ? hashOf(items as Buffer[]) : membersOf(items as Buffer[])) };
    } catch (error) {
      if (isRequestError(error) && error.code === 'TOO_LARGE') return { refusal: tooLarge };
      throw error;
    }
  }
}

function nameOfType(type: string): string {
  return type === 'zset' ? 'sorted set' : type;
}

/** Sorted, since a Redis may tell the same members in another order. */
function hashOf(items: readonly Buffer[]): Map<string, Uint8Array> {
  const fields: [string, Uint8Array][] = [];
  for (let at = 0; at + 1 < items.length; at += 2) {
    fields.push([fieldNameOf(items[at] ?? Buffer.alloc(0)), encodeText(items[at + 1] ?? Buffer.alloc(0))]);
  }
  return new Map(fields.sort(([left], [right]) => (left < right ? -1 : 1)));
}

function membersOf(items: readonly Buffer[]): Set<string> {
  return new Set(items.map((item) => item.toString('latin1')).sort());
}
