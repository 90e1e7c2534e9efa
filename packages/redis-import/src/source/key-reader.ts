/**
 * Reads keys from Redis and encodes their values as Holdfast's Redis front end does. Replies count against the source's
 * `maxmemory` and can cause evictions, so only one batch of bounded size is in flight.
 */

import { isRequestError, limits } from '@holdfast/protocol';
import { encodeText } from '@holdfast/redis/values';
import { ErrorReply } from '@redis/client';
import { batches } from '../batches.ts';
import { RedisClock } from '../clocks.ts';
import type { RedisCommand, RedisConnection, RedisReply } from '../redis/connection.ts';
import { commandError, isSlotError, RedisUnavailable } from '../redis/errors.ts';
import { SourceCollection } from './collection.ts';
import { isCollection, measureKeys, type SizedKey } from './key-sizes.ts';
import { describeStream, SourceStream } from './stream.ts';

/** A value whose members may take several requests to write to the cluster. */
export type SourceMembers = SourceCollection | SourceStream;

export interface SourceKey {
  readonly key: Buffer;
  /** Absent if the key does not exist or is skipped. */
  readonly data?: Uint8Array | SourceMembers;
  /** Unix time in milliseconds on the source's clock; null: no expiry. */
  readonly expiresAt: number | null;
  readonly skipReason?: string;
}

export interface SourceClock {
  readonly nowMs: number;
  /** False before Redis 7, where expiry times are derived from PTTL and vary between reads. */
  readonly hasExactExpiry: boolean;
}

type Content = Pick<SourceKey, 'data' | 'skipReason'>;

/** Limits the total size of the values that are requested together. A larger value is requested alone. */
const BATCH_BYTES_MAX = 256 * 1_024;
const PAGE_LENGTH_MAX = 5_000;
const ATTEMPTS_MAX = 10;
const tooLarge: Content = { skipReason: 'larger than 8 MiB' };
export const collectionTooLarge: Content = { skipReason: 'over the size limit of collections' };
const unreadableStream: Content = { skipReason: 'stream, which needs Redis 6 and +xinfo +xrange +xpending' };
const NO_SUCH_KEY = -2;

export class KeyReader implements SourceClock {
  readonly hasExactExpiry: boolean;
  readonly #connection: RedisConnection;
  readonly #hasFieldExpiry: boolean;
  readonly #clock: RedisClock;

  private constructor(connection: RedisConnection, [expiry, fieldExpiry]: readonly RedisReply[]) {
    this.#connection = connection;
    this.#clock = new RedisClock(connection);
    this.hasExactExpiry = typeof expiry === 'number' || isSlotError(expiry);
    this.#hasFieldExpiry = !(fieldExpiry instanceof ErrorReply && /unknown|unsupported/i.test(fieldExpiry.message));
  }

  /** @param probeKey a key name that the user may read; it need not exist */
  static async open(connection: RedisConnection, probeKey: Buffer): Promise<KeyReader> {
    const probes = [
      ['PEXPIRETIME', probeKey],
      ['HPTTL', probeKey, 'FIELDS', 1, ''],
    ];
    const reader = new KeyReader(connection, await connection.pipeline(probes));
    await reader.#clock.synchronize();
    return reader;
  }

  get nowMs(): number {
    return this.#clock.nowMs;
  }

  /** Reads from the selected database. Rereads a string that grew, or a key that changed type, after being measured. */
  async *read(keys: readonly Buffer[]): AsyncGenerator<SourceKey[]> {
    await this.#clock.synchronize();
    let remaining = keys;
    for (let attempt = 0; remaining.length > 0; attempt += 1) {
      if (attempt === ATTEMPTS_MAX)
        throw new RedisUnavailable(this.#connection.address, `${remaining[0]} keeps changing type`);
      const sized = await measureKeys(this.#connection, remaining);
      // On a retry, read up to the size limit: a string that keeps growing always exceeds its measured length.
      if (attempt > 0) for (const entry of sized) entry.bytes = Math.max(entry.bytes, limits.valueBytesMax);
      const unread = sized.filter((entry) => !isReadable(entry));
      if (unread.length > 0) yield unread.map(withoutValue);
      const changed: Buffer[] = [];
      for (const batch of batches(sized.filter(isReadable), BATCH_BYTES_MAX, ({ bytes }) => bytes))
        yield await this.#readBatch(batch, changed);
      remaining = changed;
    }
  }

  async #readBatch(batch: readonly SizedKey[], changed: Buffer[]): Promise<SourceKey[]> {
    const expiryCommand = this.hasExactExpiry ? 'PEXPIRETIME' : 'PTTL';
    const replies = await this.#connection.callAll(
      batch.flatMap((entry) => [readCommand(entry), [expiryCommand, entry.key]]),
    );
    const baseMs = this.hasExactExpiry ? 0 : Math.round(this.nowMs);
    const contents = await Promise.all(batch.map((entry, i) => this.#content(entry, replies[2 * i] ?? null)));
    return batch.flatMap(({ key }, i): SourceKey[] => {
      const [content, expiry] = [contents[i], Number(replies[2 * i + 1])];
      if (expiry === NO_SUCH_KEY) return [{ key, expiresAt: null }];
      const expiresAt = expiry < 0 ? null : Math.min(baseMs + expiry, Number.MAX_SAFE_INTEGER);
      if (content !== undefined) return [{ key, expiresAt, ...content }];
      changed.push(key);
      return [];
    });
  }

  /** Undefined if the key no longer matches its measurement. */
  async #content(entry: SizedKey, reply: RedisReply): Promise<Content | undefined> {
    if (entry.type === 'stream') return reply === 'stream' ? this.#stream(entry) : undefined;
    if (Buffer.isBuffer(reply)) return reply.length > entry.bytes ? undefined : { data: encodeText(reply) };
    if (!isCollection(entry)) return undefined;
    const collection = new SourceCollection(entry.type);
    for (let page: RedisReply = reply; ;) {
      if (!Array.isArray(page)) return undefined;
      const [cursor, items] = splitPage(entry, page, collection.size);
      if (items.some(({ length }) => length > limits.valueBytesMax)) return tooLarge;
      if (entry.type === 'hash' && (await this.#hasExpiringField(entry.key, items)))
        return { skipReason: 'hash with field expiry' };
      collection.add(items);
      if (collection.sizeBytes > limits.collectionBytesMax || collection.size > limits.collectionMembersMax)
        return collectionTooLarge;
      if (cursor === '0') break;
      page = await this.#connection.call(readCommand(entry, cursor));
    }
    return collection.size === 0 ? undefined : { data: collection.data };
  }

  async #stream(entry: SizedKey): Promise<Content | undefined> {
    const description = await this.#connection.tryCall(describeStream(entry.key));
    if (description instanceof ErrorReply) {
      if (isSlotError(description)) throw commandError(this.#connection.address, 'XINFO', description);
      return /^WRONGTYPE|no such key/.test(description.message) ? undefined : unreadableStream;
    }
    const stream = new SourceStream(this.#connection, this.#clock, entry.key, description, pageLength(entry));
    try {
      return { data: await stream.load() };
    } catch (error) {
      if (!isRequestError(error)) throw error;
      return error.code === 'TOO_LARGE' ? collectionTooLarge : unreadableStream;
    }
  }

  async #hasExpiringField(key: Buffer, fieldsAndValues: readonly Buffer[]): Promise<boolean> {
    if (!this.#hasFieldExpiry || fieldsAndValues.length === 0) return false;
    const fields = fieldsAndValues.filter((_, i) => i % 2 === 0);
    const ttls = await this.#connection.call(['HPTTL', key, 'FIELDS', fields.length, ...fields]);
    return Array.isArray(ttls) && ttls.some((ttl) => ttl !== null && Number(ttl) >= 0);
  }
}

export function hasMembers(data: SourceKey['data']): data is SourceMembers {
  return data !== undefined && !(data instanceof Uint8Array);
}

function isReadable(entry: SizedKey): boolean {
  return !entry.isTooLarge && (entry.type === 'string' || isCollection(entry));
}

function withoutValue({ key, type, isTooLarge }: SizedKey): SourceKey {
  if (type === 'none') return { key, expiresAt: null };
  if (!isTooLarge) return { key, expiresAt: null, skipReason: type };
  return { key, expiresAt: null, ...(type === 'string' ? tooLarge : collectionTooLarge) };
}

function needsScan({ bytes }: SizedKey): boolean {
  return bytes > BATCH_BYTES_MAX;
}

function readCommand(entry: SizedKey, cursor = '0'): RedisCommand {
  const { key, type, bytes } = entry;
  // The range is inclusive: one extra byte reveals that the string has grown.
  if (type === 'string') return ['GETRANGE', key, 0, bytes];
  // Send only TYPE for a stream, and read it separately, so that denied stream commands cannot fail the whole batch.
  if (type === 'stream') return ['TYPE', key];
  if (!needsScan(entry)) {
    if (type === 'list') return ['LRANGE', key, 0, -1];
    if (type === 'zset') return ['ZRANGE', key, 0, -1, 'WITHSCORES'];
    return [type === 'hash' ? 'HGETALL' : 'SMEMBERS', key];
  }
  if (type === 'list') return ['LRANGE', key, cursor, Number(cursor) + pageLength(entry) - 1];
  return [`${type.charAt(0).toUpperCase()}SCAN`, key, cursor, 'COUNT', pageLength(entry)];
}

function pageLength({ bytes, elements }: SizedKey): number {
  if (!Number.isFinite(bytes)) return 10;
  return Math.min(PAGE_LENGTH_MAX, Math.max(1, Math.floor((elements * BATCH_BYTES_MAX) / bytes)));
}

/** Returns a page's next cursor and its items. The cursor is '0' at the end. For a list, it is the next index. */
function splitPage(entry: SizedKey, page: readonly RedisReply[], offset: number): [string, readonly Buffer[]] {
  if (!needsScan(entry)) return ['0', page as Buffer[]];
  if (entry.type !== 'list') return [String(page[0]), page[1] as Buffer[]];
  return [page.length < pageLength(entry) ? '0' : String(offset + page.length), page as Buffer[]];
}
