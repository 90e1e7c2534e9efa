import type { StreamId, StreamRow } from '@holdfast/protocol';
import { required, type Section, type Stream } from './stream.ts';

/** Fewer entries than this are deleted one by one, which is cheaper than searching for ranges among them. */
const RANGE_LENGTH_MIN = 32;

interface PendingRange {
  readonly start: StreamId;
  readonly count: number;
}

export type Consumer = StreamRow<'consumer'>;
export type PendingEntry = StreamRow<'pending'>;

/**
 * A consumer group. Each pending entry has a `pending` row in the group and an `owned` row under its consumer. This
 * class updates the two together.
 */
export class ConsumerGroup {
  readonly stream: Stream;
  readonly consumers: Section<'consumer'>;
  readonly pending: Section<'pending'>;
  row: StreamRow<'group'>;
  /** Caches the consumer that `#disown` last looked up, because consecutive entries often have the same owner. */
  #lastOwner: Consumer | undefined;

  constructor(stream: Stream, row: StreamRow<'group'>) {
    this.stream = stream;
    this.row = row;
    this.consumers = stream.section('consumer', row.number);
    this.pending = stream.section('pending', row.number);
  }

  static find(stream: Stream, name: Buffer): ConsumerGroup | undefined {
    const row = stream.groups.get(name);
    return row && new ConsumerGroup(stream, row);
  }

  moveTo(lastId: StreamId, entriesRead: bigint | null): void {
    this.row = { ...this.row, lastId, entriesRead };
    this.stream.put(this.row);
  }

  /** Advances the group's last delivered ID and read counter past these newly delivered entries. */
  advance(entries: readonly StreamRow<'entry'>[]): void {
    if (entries.length === 0) return;
    const history = new StreamHistory(this.stream);
    let { lastId, entriesRead } = this.row;
    for (const { id } of entries) {
      entriesRead = entriesRead === null || history.hasLossAfter(lastId) ? history.addedUpTo(id) : entriesRead + 1n;
      lastId = id;
    }
    this.moveTo(lastId, entriesRead);
  }

  /** The number of entries that are yet to be delivered. Null if the counters cannot tell. */
  lag(history: StreamHistory): bigint | null {
    const { lastId, entriesRead } = this.row;
    const { entriesAdded } = history.head;
    if (entriesAdded === 0n) return 0n;
    if (entriesRead === null || history.hasGapFrom(lastId)) {
      const read = history.addedUpTo(lastId);
      return read === null ? null : entriesAdded - read;
    }
    // The read counter does not include entries that were trimmed unread.
    return history.length === 0 || lastId < history.firstId ? BigInt(history.length) : entriesAdded - entriesRead;
  }

  /** Updates a consumer's last-seen time, creating the consumer if needed. @param isActive whether it received entries */
  touchConsumer(name: Buffer, nowMs: number, isActive = false): Consumer {
    const before = this.consumers.get(name);
    const number = before?.number ?? this.stream.takeNumber();
    const activeAt = isActive ? nowMs : (before?.activeAt ?? null);
    const consumer: Consumer = { type: 'consumer', group: this.row.number, name, number, seenAt: nowMs, activeAt };
    this.stream.put(consumer);
    return consumer;
  }

  ownedBy({ number }: Consumer): Section<'owned'> {
    return this.stream.section('owned', number);
  }

  *pendingOf(consumer: Consumer, selection: Parameters<Section<'owned'>['select']>[0]): Generator<PendingEntry> {
    for (const { id } of this.ownedBy(consumer).select(selection)) yield required(this.pending.get(id));
  }

  /** Makes an entry pending for this consumer, and for no other. @param before its row, if it is pending already */
  assign(
    { id, deliveredAt, deliveries }: Pick<PendingEntry, 'id' | 'deliveredAt' | 'deliveries'>,
    { name, number }: Consumer,
    before: PendingEntry | undefined,
  ): void {
    this.stream.put({ type: 'pending', group: this.row.number, id, consumer: name, deliveredAt, deliveries });
    if (before?.consumer.equals(name)) return;
    if (before !== undefined) this.#disown(before);
    this.stream.put({ type: 'owned', consumer: number, id });
  }

  acknowledge(entry: PendingEntry): void {
    this.#disown(entry);
    this.pending.delete(entry.id);
  }

  /** Returns the consumer's number of pending entries. */
  deleteConsumer(consumer: Consumer): number {
    const owned = this.ownedBy(consumer);
    const count = owned.count();
    for (const range of this.#rangesOf(owned)) {
      if (range.count === 1) this.pending.delete(range.start);
      else this.pending.removeFirst(range.count, range.start);
    }
    owned.removeFirst();
    this.consumers.delete(consumer.name);
    return count;
  }

  /** Finds the ranges of the group's pending entries that a consumer owns, by bisection. */
  #rangesOf(owned: Section<'owned'>): PendingRange[] {
    const rowAt = owned.byPosition();
    const ranges: PendingRange[] = [];
    const search = (from: number, count: number): void => {
      const start = rowAt(from).id;
      if (this.pending.countBetween(start, rowAt(from + count - 1).id) === count) ranges.push({ start, count });
      else if (count < RANGE_LENGTH_MIN) {
        for (const { id } of owned.select({ start, count })) ranges.push({ start: id, count: 1 });
      } else {
        const half = count >> 1;
        search(from, half);
        search(from + half, count - half);
      }
    };
    if (owned.count() > 0) search(0, owned.count());
    return ranges;
  }

  destroy(): void {
    for (const consumer of [...this.consumers.select()]) this.ownedBy(consumer).removeFirst();
    this.pending.removeFirst();
    this.consumers.removeFirst();
    this.stream.groups.delete(this.row.name);
  }

  #disown({ id, consumer }: PendingEntry): void {
    if (!this.#lastOwner?.name.equals(consumer)) this.#lastOwner = this.consumers.get(consumer);
    this.ownedBy(required(this.#lastOwner)).delete(id);
  }
}

/**
 * Derives a group's `entries-read` and lag from the stream's counters alone, as Valkey does, without counting the
 * entries before an ID.
 */
export class StreamHistory {
  readonly head: StreamRow<'head'>;
  readonly length: number;
  /** 0 in an empty stream. */
  readonly firstId: StreamId;

  constructor(stream: Stream) {
    this.head = stream.head();
    this.length = stream.entries.count();
    this.firstId = stream.entries.first()?.id ?? 0n;
  }

  /** Whether entries after this ID may have been trimmed or deleted. A group's read counter does not include those. */
  hasLossAfter(id: StreamId): boolean {
    return id < this.firstId || this.hasGapFrom(id);
  }

  /** Whether XDEL has removed an entry at this ID or later, from a stream that is not empty. */
  hasGapFrom(id: StreamId): boolean {
    const { maxDeletedId } = this.head;
    return this.length > 0 && maxDeletedId > 0n && maxDeletedId >= id;
  }

  /** The number of entries ever added up to this ID. Null if the counters cannot tell, as in the middle of the stream. */
  addedUpTo(id: StreamId): bigint | null {
    const { lastId, entriesAdded, maxDeletedId } = this.head;
    if (entriesAdded === 0n || id === lastId || (id < lastId && this.length === 0)) return entriesAdded;
    if (id > 0n && id < maxDeletedId) return null;
    if (id > this.firstId || this.hasGapFrom(this.firstId) || entriesAdded < this.length) return null;
    return entriesAdded - BigInt(this.length) + (id === this.firstId ? 1n : 0n);
  }
}
