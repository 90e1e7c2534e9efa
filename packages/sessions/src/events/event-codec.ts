/** Events are stored in pages, because one row per event would cost as much as writing the sessions. */

import {
  decodeArray,
  type EventCursor,
  encodeArray,
  eventDetails,
  eventTypes,
  Fields,
  metadataPart,
  type SessionEvent,
} from '@holdfast/protocol';
import type { Pacer, TableView } from '@holdfast/tables';
import { eventHeadsKey, eventKinds, rangeOf } from '../engine/keys.ts';

export interface LoadedEvents {
  /** The position from which the stored history is complete: one for `changes`, then one for `touches`. */
  readonly keptFrom: readonly [EventCursor, EventCursor];
  readonly changes: readonly StoredPage[];
  readonly touches: readonly StoredPage[];
}

export interface StoredPage {
  readonly key: Uint8Array;
  readonly events: readonly SessionEvent[];
}

/** @throws {RequestError} VALIDATION */
function decodeEvents(value: Uint8Array): SessionEvent[] {
  const events = new Fields(decodeArray(value, 'a page of events'), 'a page of events');
  const decoded: SessionEvent[] = [];
  while (events.left > 0) decoded.push(decodeEvent(events.list('event')));
  return decoded;
}

function decodeEvent(fields: Fields): SessionEvent {
  const event = {
    revision: fields.integer('revision'),
    order: fields.integer('order'),
    type: fields.choice('type', eventTypes),
    id: fields.text('id'),
    timeMs: fields.integer('timeMs'),
    metadata: metadataPart.read(fields.list('metadata'), 'metadata'),
    data: fields.bytesOrNull('data'),
  };
  const details = fields.left > 0 ? eventDetails.read(fields, 'details') : undefined;
  fields.end();
  return details === undefined ? event : { ...event, details };
}

export function encodeHeads(keptFrom: readonly [EventCursor, EventCursor]): Uint8Array {
  return encodeArray(keptFrom.flatMap(({ revision, order }) => [revision, order]));
}

function readCursor(fields: Fields): EventCursor {
  return { revision: fields.integer('revision'), order: fields.integer('order') };
}

/** Undefined if no event log is stored, as after a snapshot was installed. */
export async function loadEvents(system: TableView, pacer: Pacer): Promise<LoadedEvents | undefined> {
  const heads = system.get(eventHeadsKey())?.value;
  if (heads === undefined) return undefined;
  const fields = new Fields(decodeArray(heads, 'the event log'), 'the event log');
  const keptFrom = [readCursor(fields), readCursor(fields)] as const;
  const changes = await loadPages(system, eventKinds.change, pacer);
  return { keptFrom, changes, touches: await loadPages(system, eventKinds.touch, pacer) };
}

async function loadPages(system: TableView, kind: number, pacer: Pacer): Promise<StoredPage[]> {
  const pages: StoredPage[] = [];
  const slices = system.scan(rangeOf(kind), pacer, ({ key, value }) => ({
    key: key.slice(),
    events: decodeEvents(value),
  }));
  for await (const slice of slices) pages.push(...slice);
  return pages;
}
