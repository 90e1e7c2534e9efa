import { firstWhere, Threshold } from '@holdfast/base';
import { cursorAfter, type EventCursor, type EventFilter, isBefore, type SessionEvent } from '@holdfast/protocol';
import type { EngineWrite } from '@holdfast/storage';
import { eventKey } from '../engine/keys.ts';
import { dataBytesOf, matcherOf, sizeOf } from './event-bytes.ts';
import type { StoredPage } from './event-codec.ts';
import { EventPage, WHOLE_PAGE_EVENTS } from './event-page.ts';

/** The limit on session data in delete and expire events. See `EventRing` for when it can be exceeded. */
const dataBytesMax = new Threshold('sessions.keptEventDataBytes', 16 * 1_048_576, [64, 8_192]);

/**
 * While the ring exceeds `dataBytesMax`, each new event evicts about `max(PUSHED_OUT_BYTES, 2 * its data size)` bytes
 * of old events.
 */
const PUSHED_OUT_BYTES = 4_096;
/** A new page is a little larger than the previous one, so that similar events neither outgrow it nor leave much to trim. */
const capacity = { firstBytes: 4_096, bytesMax: 131_072, factor: 17 / 16 } as const;

/**
 * The newest events of one kind, bounded by count and by the size of their data. One command's events may exceed the
 * size limit. Later commands evict them gradually, so that watchers have time to read them.
 */
export class EventRing {
  readonly #kind: number;
  readonly #countMax: Threshold;
  /** Oldest first; each has an event that is not dropped. Only the last may accept new events. */
  #pages: EventPage[] = [];
  #count = 0;
  #dataBytes = 0;
  /** The position after the last page that was dropped entirely. The getter also accounts for a partly dropped page. */
  #keptFrom: EventCursor;
  /** Keys of pages of which every event was dropped. */
  #emptied: Uint8Array[] = [];

  constructor(kind: number, keptFrom: EventCursor, countMax: Threshold) {
    this.#kind = kind;
    this.#keptFrom = keptFrom;
    this.#countMax = countMax;
  }

  /** The position from which no event is missing. */
  get keptFrom(): EventCursor {
    const [oldest] = this.#pages;
    // Computed on demand, because in a full ring it changes with every event.
    if (oldest === undefined || oldest.dropped === 0) return this.#keptFrom;
    return cursorAfter(oldest.cursorAt(oldest.dropped - 1));
  }

  /** Copies the event, and keeps no reference to it. */
  add(event: SessionEvent): void {
    this.#append(event);
    let mayPushOut = Math.max(PUSHED_OUT_BYTES, 2 * dataBytesOf(event));
    for (;;) {
      const oldest = this.#pages[0];
      if (oldest === undefined) return;
      const isOverData =
        dataBytesMax.isExceededBy(this.#dataBytes) &&
        mayPushOut > 0 &&
        oldest.cursorAt(oldest.dropped).revision < event.revision;
      if (!this.#countMax.isExceededBy(this.#count) && !isOverData) return;
      mayPushOut -= this.#dropFirst(oldest);
    }
  }

  /** Drops the oldest events while their log time meets the condition. */
  dropWhile(isOld: (timeMs: number, revision: number) => boolean): void {
    for (let page = this.#pages[0]; page !== undefined; page = this.#pages[0]) {
      if (!isOld(page.timeMsAt(page.dropped), page.cursorAt(page.dropped).revision)) return;
      this.#dropFirst(page);
    }
  }

  /** Loads a stored page, without the events that were dropped before the restart. */
  load({ key, events }: StoredPage): void {
    const kept = events.filter((event) => !isBefore(event, this.#keptFrom));
    // Small pages are merged and written again.
    const isWhole = kept.length >= WHOLE_PAGE_EVENTS;
    if (isWhole) this.#begin(key);
    else this.#emptied.push(key);
    for (const event of kept) this.#append(event);
    const page = this.#pages.at(-1);
    if (!isWhole || page === undefined) return;
    page.close();
    page.written = page.count;
  }

  /**
   * Returns the events that match the filter, starting at `from` and within the bounds. `next` is the position at which
   * to continue, or undefined at the end of the ring.
   */
  read(
    from: EventCursor,
    filter: EventFilter,
    bounds: { readonly events: number; readonly bytes: number },
  ): { readonly events: SessionEvent[]; readonly next: EventCursor | undefined } {
    const matches = matcherOf(filter);
    const events: SessionEvent[] = [];
    let bytes = 0;
    for (const page of this.#pages.slice(this.#pageOf(from))) {
      const start = firstWhere(page.dropped, page.count, (at) => !isBefore(page.cursorAt(at), from));
      for (let at = start; at < page.count; at += 1) {
        if (events.length >= bounds.events) return { events, next: page.cursorAt(at) };
        if (!page.isMatch(at, matches)) continue;
        const event = page.eventAt(at);
        bytes += sizeOf(event);
        if (events.length > 0 && bytes > bounds.bytes) return { events, next: page.cursorAt(at) };
        events.push(event);
      }
    }
    return { events, next: undefined };
  }

  beginWrite(): Iterable<EngineWrite> {
    const last = this.#pages.at(-1);
    if (last !== undefined && last.count >= WHOLE_PAGE_EVENTS) last.close();
    const unwritten = this.#pages.filter((page) => (page.written ?? 0) < page.count);
    const pages = unwritten.map((page) => ({ page, count: page.count }));
    for (const { page, count } of pages) page.written = count;
    const emptied = this.#emptied;
    this.#emptied = [];
    return (function* (): Generator<EngineWrite> {
      for (const key of emptied) yield { type: 'del', key };
      for (const { page, count } of pages) yield { type: 'put', key: page.key, value: page.valueOf(count) };
    })();
  }

  /** Drops all events. Later events must be at or after `keptFrom`. */
  restart(keptFrom: EventCursor): void {
    for (const page of this.#pages) if (page.written !== undefined) this.#emptied.push(page.key);
    this.#pages = [];
    this.#count = 0;
    this.#dataBytes = 0;
    this.#keptFrom = keptFrom;
  }

  #append(event: SessionEvent): void {
    const last = this.#pages.at(-1);
    const page =
      last === undefined || last.isClosed ? this.#begin(eventKey(this.#kind, event.revision, event.order)) : last;
    page.add(event);
    this.#count += 1;
    this.#dataBytes += dataBytesOf(event);
  }

  #begin(key: Uint8Array): EventPage {
    const last = this.#pages.at(-1);
    last?.close();
    const sizeBytes = last === undefined ? capacity.firstBytes : Math.ceil(capacity.factor * last.sizeBytes);
    const page = new EventPage(key, Math.min(sizeBytes, capacity.bytesMax));
    this.#pages.push(page);
    return page;
  }

  /** @returns the size of the dropped event's data */
  #dropFirst(page: EventPage): number {
    const at = page.dropped;
    const dataBytes = page.dataBytesAt(at);
    page.dropped += 1;
    this.#count -= 1;
    this.#dataBytes -= dataBytes;
    if (page.dropped === page.count) {
      this.#keptFrom = cursorAfter(page.cursorAt(at));
      this.#pages.shift();
      if (page.written !== undefined) this.#emptied.push(page.key);
    }
    return dataBytes;
  }

  /** The index of the last page that begins at or before this position, or 0 if there is none. */
  #pageOf(cursor: EventCursor): number {
    const { length } = this.#pages;
    const behind = firstWhere(0, length, (at) => {
      const page = this.#pages[at];
      return page !== undefined && isBefore(cursor, page.cursorAt(page.dropped));
    });
    return Math.max(0, behind - 1);
  }
}
