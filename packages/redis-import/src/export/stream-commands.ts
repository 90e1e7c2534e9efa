/**
 * Turns a stream's stored rows (its metadata, entries, groups, consumers and pending IDs) into the commands that build
 * it in Redis.
 */
import { type CollectionMember, decodeStreamRow, formatStreamId, type StreamRow } from '@holdfast/protocol';
import type { RedisCommand, RedisReply } from '../redis/connection.ts';

/** If the stream changes while it is read, its pages may repeat or miss rows. The commands are valid even then. */
export class StreamCommands {
  readonly #losses = new Set<string>();
  readonly #version: number;
  readonly #groups = new Map<number, Buffer>();
  /** The stream's last ID and counters, kept for XSETID, which must follow the entries and precede the groups. */
  #head: StreamRow<'head'> | undefined;
  #lastName: Uint8Array = new Uint8Array(0);
  #lastId = 0n;
  #entries = 0n;

  /** @param version the Redis version, such as 6.2 */
  constructor(version: number) {
    this.#version = version;
  }

  *add(key: Buffer, members: readonly CollectionMember[]): Generator<RedisCommand> {
    for (const member of members) {
      if (Buffer.compare(member.name, this.#lastName) <= 0) continue;
      this.#lastName = member.name;
      yield* this.#commandsOf(key, decodeStreamRow(member));
    }
  }

  /** Call after the last row. */
  *end(key: Buffer): Generator<RedisCommand> {
    if (this.#head === undefined) return;
    const { lastId, maxDeletedId, entriesAdded } = this.#head;
    this.#head = undefined;
    const counters = [
      'ENTRIESADDED',
      String(max(entriesAdded, this.#entries)),
      'MAXDELETEDID',
      formatStreamId(maxDeletedId),
    ];
    yield ['XSETID', key, formatStreamId(max(lastId, this.#lastId)), ...(this.#version < 7 ? [] : counters)];
  }

  /**
   * Describes what the copy lacks so far. For example, XCLAIM cannot restore a pending ID whose entry was deleted, and
   * then gives an empty reply.
   */
  lossesAfter(commands: readonly RedisCommand[], replies: readonly RedisReply[]): string | undefined {
    if (commands.some(([name], i) => name === 'XCLAIM' && String(replies[i]) === ''))
      this.#losses.add('pending IDs of deleted entries dropped');
    return [...this.#losses].join(', and ') || undefined;
  }

  *#commandsOf(key: Buffer, row: StreamRow): Generator<RedisCommand> {
    const group = 'group' in row ? this.#groups.get(row.group) : undefined;
    if (row.type === 'head') {
      this.#head = row;
      // Create the empty stream through a temporary group, because XADD would use up an entry ID.
      yield ['XGROUP', 'CREATE', key, 'export', 0, 'MKSTREAM'];
      yield ['XGROUP', 'DESTROY', key, 'export'];
    } else if (row.type === 'entry') {
      this.#lastId = row.id;
      this.#entries += 1n;
      yield ['XADD', key, formatStreamId(row.id), ...row.fields];
    } else if (row.type === 'group') {
      yield* this.end(key);
      this.#groups.set(row.number, Buffer.from(row.name));
      const counter = this.#version < 7 ? [] : ['ENTRIESREAD', String(row.entriesRead ?? -1)];
      yield ['XGROUP', 'CREATE', key, row.name, formatStreamId(row.lastId), ...counter];
    } else if (row.type === 'consumer' && group !== undefined) {
      this.#losses.add('idle times of consumers reset');
      // XREADGROUP with ID 0 creates the consumer without delivering entries. XGROUP CREATECONSUMER would need Redis
      // 6.2.
      yield ['XREADGROUP', 'GROUP', group, row.name, 'STREAMS', key, 0];
    } else if (row.type === 'pending' && group !== undefined) {
      const delivery = ['TIME', row.deliveredAt, 'RETRYCOUNT', String(row.deliveries)];
      yield ['XCLAIM', key, group, row.consumer, 0, formatStreamId(row.id), ...delivery, 'FORCE', 'JUSTID'];
    }
  }
}

function max(left: bigint, right: bigint): bigint {
  return left > right ? left : right;
}
