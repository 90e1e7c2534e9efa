import type { EventPlace, SessionEvent } from '@holdfast/protocol';
import { PackReader } from '../pack-reader.ts';
import { PackWriter } from '../pack-writer.ts';
import { dataBytesOf, readDataBytes, readEvent, readPlace, writeEvent } from './event-bytes.ts';

/** Bounds of what stands under one key in the engine. A start takes such pages up again: never lower them. */
const pageEvents = 128;
const pageDataBytes = 65_536;
/** A page with fewer is written once more, with those that follow: else many flushes would leave many small ones. */
export const wholePageEvents = 16;
/** The page is an array of so many events: a msgpack head of three bytes, whatever their number. */
const headBytes = 3;

/** Events that stand together under one key in the engine, in memory as the bytes that are there. */
export class EventPage {
  readonly key: Uint8Array;
  /** How many of the first are dropped. */
  dropped = 0;
  /** How many the engine has; undefined as long as it was not given any. */
  written: number | undefined;
  readonly #events: PackWriter;
  /** Where each event begins, and where the last one ends. */
  readonly #starts = new Uint32Array(pageEvents + 1);
  readonly #reader = new PackReader();
  #count = 0;
  #dataBytes = 0;
  #isClosed = false;

  /** @param capacityBytes what its events will take, about */
  constructor(key: Uint8Array, capacityBytes: number) {
    this.key = key;
    this.#events = new PackWriter(capacityBytes);
    this.#events.length = headBytes;
    this.#starts[0] = headBytes;
  }

  /** Dropped ones too. */
  get count(): number {
    return this.#count;
  }

  get sizeBytes(): number {
    return this.#events.length;
  }

  /** No event can be added. */
  get isClosed(): boolean {
    return this.#isClosed || this.#count === pageEvents || this.#dataBytes > pageDataBytes;
  }

  close(): void {
    this.#isClosed = true;
    this.#events.trim();
  }

  add(event: SessionEvent): void {
    writeEvent(this.#events, event);
    this.#count += 1;
    this.#starts[this.#count] = this.#events.length;
    this.#dataBytes += dataBytesOf(event);
  }

  /** Its data is a view: bytes of events never change, they only become more. */
  eventAt(position: number): SessionEvent {
    return readEvent(this.#at(position));
  }

  placeAt(position: number): EventPlace {
    return readPlace(this.#at(position));
  }

  /** Bytes of the last data that the event carries. */
  dataBytesAt(position: number): number {
    return this.#dataBytes === 0 ? 0 : readDataBytes(this.#at(position));
  }

  isMatch(position: number, matches: (from: PackReader) => boolean): boolean {
    return matches(this.#at(position));
  }

  /** The engine's value for the first `count` events. */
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
