import type { EventCursor, SessionEvent } from '@holdfast/protocol';
import { PackReader } from '../pack-reader.ts';
import { PackWriter } from '../pack-writer.ts';
import { dataBytesOf, readCursor, readEvent, readTimeMs, writeEvent } from './event-bytes.ts';

/** The limits of one page. Never lower them, because stored pages must fit when they are loaded. */
const PAGE_EVENTS = 128;
const PAGE_DATA_BYTES = 65_536;
/**
 * A flush closes a page only if it has at least this many events. A smaller page keeps growing and is written again, so
 * that frequent flushes leave no tiny pages.
 */
export const WHOLE_PAGE_EVENTS = 16;
/** A page is a MessagePack array whose header always takes three bytes. */
const HEAD_BYTES = 3;

/** Consecutive events that are stored under one key, held in memory in their stored encoding. */
export class EventPage {
  readonly key: Uint8Array;
  /** The number of leading events that the event log has evicted. */
  dropped = 0;
  /** The number of events handed to a checkpoint. Undefined if the page was never written. */
  written: number | undefined;
  readonly #events: PackWriter;
  /** Where each event begins, and where the last one ends. */
  readonly #starts = new Uint32Array(PAGE_EVENTS + 1);
  /** The total `dataBytesOf` the events before each position. */
  readonly #dataStarts = new Uint32Array(PAGE_EVENTS + 1);
  readonly #reader = new PackReader();
  #count = 0;
  #isClosed = false;

  constructor(key: Uint8Array, capacityBytes: number) {
    this.key = key;
    this.#events = new PackWriter(capacityBytes);
    this.#events.length = HEAD_BYTES;
    this.#starts[0] = HEAD_BYTES;
  }

  /** The number of events, including dropped ones. */
  get count(): number {
    return this.#count;
  }

  get sizeBytes(): number {
    return this.#events.length;
  }

  get isClosed(): boolean {
    return this.#isClosed || this.#count === PAGE_EVENTS || (this.#dataStarts[this.#count] ?? 0) > PAGE_DATA_BYTES;
  }

  close(): void {
    this.#isClosed = true;
    this.#events.trim();
  }

  add(event: SessionEvent): void {
    writeEvent(this.#events, event);
    this.#count += 1;
    this.#starts[this.#count] = this.#events.length;
    this.#dataStarts[this.#count] = (this.#dataStarts[this.#count - 1] ?? 0) + dataBytesOf(event);
  }

  /** The event's data is a view of the page, which is safe because pages are append-only. */
  eventAt(position: number): SessionEvent {
    return readEvent(this.#at(position));
  }

  cursorAt(position: number): EventCursor {
    return readCursor(this.#at(position));
  }

  timeMsAt(position: number): number {
    return readTimeMs(this.#at(position));
  }

  /** The event's charge against the byte limit of the event log. */
  dataBytesAt(position: number): number {
    return (this.#dataStarts[position + 1] ?? 0) - (this.#dataStarts[position] ?? 0);
  }

  isMatch(position: number, matches: (from: PackReader) => boolean): boolean {
    return matches(this.#at(position));
  }

  /** Encodes the first `count` events for storage. */
  valueOf(count: number): Uint8Array {
    const value = this.#events.bytes.slice(0, this.#starts[count]);
    value[0] = 0xdc;
    value[1] = count >>> 8;
    value[2] = count & 0xff;
    return value;
  }

  #at(position: number): PackReader {
    this.#reader.open(this.#events.bytes, this.#starts[position] ?? 0);
    return this.#reader;
  }
}
