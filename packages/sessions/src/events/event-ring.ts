import { Threshold } from '@holdfast/base';
import { type EventFilter, type EventPlace, isBefore, placeAfter, type SessionEvent } from '@holdfast/protocol';
import type { EngineWrite } from '@holdfast/storage';
import { firstWhere } from '../binary-search.ts';
import { eventKey } from '../engine/keys.ts';
import { dataBytesOf, matcherOf, sizeOf } from './event-bytes.ts';
import type { StoredPage } from './event-codec.ts';
import { EventPage, wholePageEvents } from './event-page.ts';

/**
 * Bytes of the last data that deletions and expiries keep. What one command ended is kept whole, and goes as later events
 * come, by at most twice their data.
 */
const dataBytesMax = new Threshold('sessions.keptEventDataBytes', 16 * 1_048_576, [64, 8_192]);

/** Data that any event may push out, besides twice as much as it brings. */
const pushedOutBytes = 4_096;
/** A page is made as large as the one before it became: at first, and at most. */
const capacityBytes = { first: 4_096, max: 131_072 } as const;

/**
 * The newest events of one kind, bounded by number and by the data they carry. What one command did may carry more: it is
 * kept until others come, and goes little by little then, so that who reads meanwhile loses nothing.
 */
export class EventRing {
  readonly #kind: number;
  readonly #countMax: Threshold;
  /** Oldest first; each has an event that is not dropped. Only the last may be open. */
  #pages: EventPage[] = [];
  #count = 0;
  #dataBytes = 0;
  /** As of the last page that went. */
  #keptFrom: EventPlace;
  /** Keys of pages of which every event was dropped. */
  #emptied: Uint8Array[] = [];

  constructor(kind: number, keptFrom: EventPlace, countMax: Threshold) {
    this.#kind = kind;
    this.#keptFrom = keptFrom;
    this.#countMax = countMax;
  }

  /** From there on none is missing. */
  get keptFrom(): EventPlace {
    const [oldest] = this.#pages;
    // Not kept at hand: one is dropped for every one that comes.
    if (oldest === undefined || oldest.dropped === 0) return this.#keptFrom;
    return placeAfter(oldest.placeAt(oldest.dropped - 1));
  }

  /** Copies the event: nothing of it is held. */
  add(event: SessionEvent): void {
    this.#append(event);
    let mayPushOut = Math.max(pushedOutBytes, 2 * dataBytesOf(event));
    for (;;) {
      const oldest = this.#pages[0];
      if (oldest === undefined) return;
      const isOverData =
        dataBytesMax.isExceededBy(this.#dataBytes) &&
        mayPushOut > 0 &&
        oldest.placeAt(oldest.dropped).revision < event.revision;
      if (!this.#countMax.isExceededBy(this.#count) && !isOverData) return;
      mayPushOut -= this.#dropFirst(oldest);
    }
  }

  /** A page that the engine has; some of its events may have been dropped before this start. */
  load({ key, events }: StoredPage): void {
    const kept = events.filter((event) => !isBefore(event, this.#keptFrom));
    // Small ones are put together, and written anew.
    const isWhole = kept.length >= wholePageEvents;
    if (isWhole) this.#begin(key);
    else this.#emptied.push(key);
    for (const event of kept) this.#append(event);
    const page = this.#pages.at(-1);
    if (!isWhole || page === undefined) return;
    page.close();
    page.written = page.count;
  }

  /**
   * Events from a place on that pass the filter, as many as the bounds allow.
   * @returns and the place of the first that was not looked at; undefined when there is none
   */
  read(
    from: EventPlace,
    filter: EventFilter,
    bounds: { readonly events: number; readonly bytes: number },
  ): { readonly events: SessionEvent[]; readonly next: EventPlace | undefined } {
    const matches = matcherOf(filter);
    const events: SessionEvent[] = [];
    let bytes = 0;
    for (const page of this.#pages.slice(this.#pageOf(from))) {
      const start = firstWhere(page.dropped, page.count, (at) => !isBefore(page.placeAt(at), from));
      for (let at = start; at < page.count; at += 1) {
        if (events.length >= bounds.events) return { events, next: page.placeAt(at) };
        if (!page.isMatch(at, matches)) continue;
        const event = page.eventAt(at);
        bytes += sizeOf(event);
        if (events.length > 0 && bytes > bounds.bytes) return { events, next: page.placeAt(at) };
        events.push(event);
      }
    }
    return { events, next: undefined };
  }

  beginWrite(): Iterable<EngineWrite> {
    const last = this.#pages.at(-1);
    if (last !== undefined && last.count >= wholePageEvents) last.close();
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

  /** Drops all; the next event is at or behind `keptFrom`. */
  restart(keptFrom: EventPlace): void {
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
    const sizeBytes = last === undefined ? capacityBytes.first : Math.min(last.sizeBytes, capacityBytes.max);
    const page = new EventPage(key, sizeBytes);
    this.#pages.push(page);
    return page;
  }

  /** @returns bytes of the data that went with it */
  #dropFirst(page: EventPage): number {
    const at = page.dropped;
    const dataBytes = page.dataBytesAt(at);
    page.dropped += 1;
    this.#count -= 1;
    this.#dataBytes -= dataBytes;
    if (page.dropped === page.count) {
      this.#keptFrom = placeAfter(page.placeAt(at));
      this.#pages.shift();
      if (page.written !== undefined) this.#emptied.push(page.key);
    }
    return dataBytes;
  }

  /** Position of the page that a place lies in, or of the first behind it. */
  #pageOf(place: EventPlace): number {
    const { length } = this.#pages;
    const behind = firstWhere(0, length, (at) => {
      const page = this.#pages[at];
      return page !== undefined && isBefore(place, page.placeAt(page.dropped));
    });
    return Math.max(0, behind - 1);
  }
}
