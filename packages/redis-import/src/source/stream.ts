/** A stream of the source, with its groups, consumers and pending entries, as the rows that the cluster stores. */
import { createHash } from 'node:crypto';
import {
  type CollectionMember,
  encodeStreamRow,
  formatStreamId,
  limits,
  STREAM_ID_MAX,
  STREAM_ROW_OVERHEAD_BYTES,
  type StreamId,
  type StreamRow,
  streamLimits,
  tooLarge,
} from '@holdfast/protocol';
import { ErrorReply } from '@redis/client';
import type { RedisClock } from '../clocks.ts';
import type { RedisCommand, RedisConnection, RedisReply } from '../redis/connection.ts';
import { commandError } from '../redis/errors.ts';

type Info = ReadonlyMap<string, RedisReply>;
type Items = readonly (readonly RedisReply[])[];

/** A stream above this size is not kept in memory. It is read once for its digest, and again if it must be written. */
export const KEPT_BYTES_MAX = 1_048_576;
const PENDING_PAGE_LENGTH = 1_000;

/** Requests the stream's metadata, groups and consumers. COUNT 1 keeps the lists of entries and pending IDs short. */
export function describeStream(key: Buffer): RedisCommand {
  return ['XINFO', 'STREAM', key, 'FULL', 'COUNT', 1];
}

export class SourceStream {
  readonly kind = 'stream';
  /** The size and digest of the last complete read. */
  sizeBytes = 0;
  content: Uint8Array = new Uint8Array(0);
  readonly #connection: RedisConnection;
  readonly #clock: RedisClock;
  readonly #key: Buffer;
  readonly #info: Info;
  readonly #pageLength: number;
  #nextNumber = 0;
  #kept: CollectionMember[] | undefined;

  /** @param description the reply to `describeStream` */
  constructor(
    connection: RedisConnection,
    clock: RedisClock,
    key: Buffer,
    description: RedisReply,
    pageLength: number,
  ) {
    this.#connection = connection;
    this.#clock = clock;
    this.#key = key;
    this.#info = infoOf(description);
    this.#pageLength = pageLength;
  }

  /** @throws {RequestError} TOO_LARGE, or VALIDATION if the source denies a command */
  async load(): Promise<this> {
    const kept: CollectionMember[] = [];
    for await (const member of this.#read()) if (this.sizeBytes <= KEPT_BYTES_MAX) kept.push(member);
    if (this.sizeBytes <= KEPT_BYTES_MAX) this.#kept = kept;
    return this;
  }

  /** The stream's database must still be selected. */
  members(): Iterable<CollectionMember> | AsyncIterable<CollectionMember> {
    return this.#kept ?? this.#read();
  }

  async *#read(): AsyncGenerator<CollectionMember> {
    const hash = createHash('sha1').update(this.kind);
    let count = 0;
    this.sizeBytes = 0;
    for await (const row of this.#rows()) {
      const member = encodeStreamRow(row);
      this.sizeBytes += member.name.length + member.value.length + STREAM_ROW_OVERHEAD_BYTES;
      checkLimit(this.sizeBytes, limits.collectionBytesMax);
      checkLimit(++count, limits.collectionMembersMax);
      checkLimit(member.value.length, streamLimits.entryBytesMax);
      if (row.type === 'entry') checkLimit(row.fields.length / 2, streamLimits.entryFieldsMax);
      if ('name' in row) checkLimit(row.name.length, streamLimits.nameBytesMax);
      // The digest omits delivery times, which are derived from idle times and so vary between reads. A new delivery
      // still changes the digest, because it also updates the consumer's row.
      const { name, value } = row.type === 'pending' ? encodeStreamRow({ ...row, deliveredAt: 0 }) : member;
      hash.update(`${name.length},${value.length},`).update(name).update(value);
      yield member;
    }
    this.content = hash.digest();
  }

  /**
   * Yields the stream's rows, omitting entries and groups newer than the XINFO reply: they are imported when the key is
   * next copied. Redis 6 lacks some XINFO fields.
   */
  async *#rows(): AsyncGenerator<StreamRow> {
    const info = this.#info;
    const groups = (info.get('groups') as Items).map(infoOf);
    const lastId = idOf(info.get('last-generated-id'));
    const head: StreamRow = {
      type: 'head',
      lastId,
      maxDeletedId: idOf(info.get('max-deleted-entry-id') ?? '0-0'),
      entriesAdded: BigInt(Number(info.get('entries-added') ?? info.get('length'))),
      nextNumber: groups.reduce((sum, group) => sum + 1 + (group.get('consumers') as Items).length, 0),
    };
    yield head;
    const range = (from: string) => ['XRANGE', this.#key, from, formatStreamId(lastId), 'COUNT', this.#pageLength];
    for await (const page of this.#pages(Number(info.get('length')), range))
      for (const [id, fields] of page) yield { type: 'entry', id: idOf(id), fields: fields as Buffer[] };
    this.#nextNumber = 0;
    for (const group of groups) yield* this.#groupRows(group);
    if (this.#nextNumber > head.nextNumber) yield { ...head, nextNumber: this.#nextNumber };
  }

  async *#groupRows(info: Info): AsyncGenerator<StreamRow> {
    const group = this.#nextNumber++;
    const [name, read] = [info.get('name') as Buffer, info.get('entries-read')];
    const entriesRead = typeof read === 'number' && read >= 0 ? BigInt(read) : null;
    yield { type: 'group', name, number: group, lastId: idOf(info.get('last-delivered-id')), entriesRead };
    const numbers = new Map<string, number>();
    for (const consumer of (info.get('consumers') as Items).map(infoOf)) {
      const [name, number] = [consumer.get('name') as Buffer, this.#nextNumber++];
      const seenAt = Number(consumer.get('seen-time'));
      const activeAt = Number(consumer.get('active-time') ?? seenAt);
      numbers.set(name.toString('latin1'), number);
      yield { type: 'consumer', group, name, number, seenAt, activeAt: activeAt < 0 ? null : activeAt };
    }
    const range = (from: string) => ['XPENDING', this.#key, name, from, '+', PENDING_PAGE_LENGTH];
    for await (const page of this.#pages(Number(info.get('pel-count')), range)) {
      const nowMs = Math.round(this.#clock.nowMs);
      for (const [text, owner, idleMs, count] of page) {
        const [id, consumer] = [idOf(text), owner as Buffer];
        let number = numbers.get(consumer.toString('latin1'));
        // XNACK leaves an entry without an owner. Here every pending entry needs one, so it goes to the consumer with the
        // empty name. It counts as idle since 1970, so that any claim takes it at once, as in Redis.
        const isReleased = consumer.length === 0 && Number(idleMs) < 0;
        const atMs = isReleased ? 0 : nowMs;
        // Any other unknown consumer was created after the XINFO reply.
        if (number === undefined) {
          number = this.#nextNumber++;
          numbers.set(consumer.toString('latin1'), number);
          yield { type: 'consumer', group, name: consumer, number, seenAt: atMs, activeAt: atMs };
        }
        const deliveredAt = Math.max(0, atMs - Math.max(0, Number(idleMs)));
        // XNACK FATAL sets the highest 64-bit count, which a double rounds up.
        const deliveries = Number(count) >= 2 ** 63 ? 2n ** 63n - 1n : BigInt(Math.max(0, Number(count)));
        yield { type: 'pending', group, id, consumer, deliveredAt, deliveries };
        yield { type: 'owned', consumer: number, id };
      }
    }
  }

  /** Pages through about `count` items of XRANGE or XPENDING. Ends early if the key or group is gone. */
  async *#pages(count: number, commandFrom: (id: string) => RedisCommand): AsyncGenerator<Items> {
    for (let from = 0n, left = count; left > 0 && from <= STREAM_ID_MAX;) {
      const command = commandFrom(formatStreamId(from));
      const page = await this.#connection.tryCall(command);
      if (page instanceof ErrorReply && !/^(WRONGTYPE|NOGROUP) /.test(page.message))
        throw commandError(this.#connection.address, String(command[0]), page);
      if (!Array.isArray(page) || page.length === 0) return;
      yield page;
      left -= page.length;
      from = idOf(page.at(-1)[0]) + 1n;
    }
  }
}

function infoOf(reply: RedisReply): Info {
  const items = reply as readonly RedisReply[];
  return new Map(items.flatMap((name, i) => (i % 2 === 0 ? [[String(name), items[i + 1] ?? null] as const] : [])));
}

function idOf(text: RedisReply | undefined): StreamId {
  const [ms = '', sequence = ''] = String(text).split('-');
  return (BigInt(ms) << 64n) | BigInt(sequence);
}

function checkLimit(actual: number, limit: number): void {
  if (actual > limit) throw tooLarge('a part of a stream', actual, limit);
}
