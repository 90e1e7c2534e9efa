/**
 * Encodes one event as `[revision, order, type, id, timeMs, [metadata…], a removed session's data or null]`. An event
 * with details has `[cause, by, reason]` as an eighth element.
 */
import {
  type EventCursor,
  type EventDetails,
  type EventFilter,
  eventTypes,
  isInScope,
  legacyLimits,
  type Narrowed,
  RequestError,
  type SessionEvent,
  type SessionMetadata,
  utf8Bytes,
} from '@holdfast/protocol';
import { utf8Copy } from '../bytes.ts';
import type { PackReader } from '../pack-reader.ts';
import type { PackWriter } from '../pack-writer.ts';

/** Copies the event, and keeps no reference to it. */
export function writeEvent(to: PackWriter, event: SessionEvent): void {
  const { details } = event;
  to.array(details === undefined ? 7 : 8);
  to.integer(event.revision);
  to.integer(event.order);
  to.text(event.type);
  to.text(event.id);
  to.integer(event.timeMs);
  writeMetadata(to, event.metadata);
  if (event.data === null) to.nothing();
  else to.binary(event.data);
  if (details !== undefined) writeDetails(to, details);
}

/** Must match the encoding of the protocol's `eventDetails`. */
function writeDetails(to: PackWriter, { cause, by, reason }: EventDetails): void {
  to.array(3);
  to.text(cause);
  to.textOrNull(by);
  to.textOrNull(reason);
}

/** Must match the encoding of the protocol's `metadataPart`. */
function writeMetadata(to: PackWriter, metadata: SessionMetadata): void {
  const { user, tags } = metadata;
  to.array(10);
  to.integer(metadata.createdAt);
  to.integer(metadata.lastAccessedAt);
  to.integerOrNull(metadata.expiresAt);
  to.integerOrNull(metadata.ttlMs);
  to.integerOrNull(metadata.lifetimeMs);
  to.integer(metadata.sizeBytes);
  to.integer(metadata.accessCount);
  to.integer(metadata.revision);
  to.textOrNull(user);
  to.array(tags.length);
  for (const tag of tags) to.text(tag);
}

export function readEvent(from: PackReader): SessionEvent {
  const hasDetails = from.array() > 7;
  const revision = from.integer();
  const order = from.integer();
  const type = from.text();
  const known = eventTypes.find((name) => name === type);
  if (known === undefined) throw new RequestError({ code: 'INTERNAL', problem: `unknown event type ${type}` });
  const [id, timeMs] = [from.text(), from.integer()];
  const event = { revision, order, type: known, id, timeMs, metadata: readMetadata(from), data: from.binaryOrNull() };
  return hasDetails ? { ...event, details: readDetails(from) } : event;
}

function readDetails(from: PackReader): EventDetails {
  from.array();
  return { cause: from.text() as EventDetails['cause'], by: from.textOrNull(), reason: from.textOrNull() };
}

function readMetadata(from: PackReader): SessionMetadata {
  from.array();
  // The properties must be in the order of `writeMetadata`.
  return {
    createdAt: from.integer(),
    lastAccessedAt: from.integer(),
    expiresAt: from.integerOrNull(),
    ttlMs: from.integerOrNull(),
    lifetimeMs: from.integerOrNull(),
    sizeBytes: from.integer(),
    accessCount: from.integer(),
    revision: from.integer(),
    user: from.textOrNull(),
    tags: readTags(from),
  };
}

function readTags(from: PackReader): string[] {
  const tags: string[] = [];
  for (let left = from.array(); left > 0; left -= 1) tags.push(from.text());
  return tags;
}

/** The approximate size of an event without its ID, user, tags, data and reason. */
const OTHER_BYTES = 128;

export function sizeOf({ id, data, metadata, details }: SessionEvent): number {
  let sizeBytes = OTHER_BYTES + utf8Bytes(id) + (metadata.user?.length ?? 0) + (data?.length ?? 0);
  for (const tag of metadata.tags) sizeBytes += tag.length;
  return sizeBytes + (details?.reason?.length ?? 0);
}

/** The bytes that count against the event log's size limit: the data, plus ID bytes beyond `legacyLimits.idBytesMax`. */
export function dataBytesOf({ id, data }: SessionEvent): number {
  const { idBytesMax } = legacyLimits;
  return (data?.length ?? 0) + (id.length * 3 > idBytesMax ? Math.max(0, utf8Bytes(id) - idBytesMax) : 0);
}

export function readCursor(from: PackReader): EventCursor {
  from.array();
  return { revision: from.integer(), order: from.integer() };
}

export function readTimeMs(from: PackReader): number {
  from.array();
  for (let i = 0; i < 4; i++) from.skip();
  return from.integer();
}

/** Returns a test of encoded events against the filter. Most watchers want few events, so most are never decoded. */
export function matcherOf(filter: Narrowed<EventFilter>): (from: PackReader) => boolean {
  const { id, prefix = '', user, scope } = filter;
  if (id === undefined && prefix === '' && user === undefined && scope === undefined) return () => true;
  if (id !== undefined && !id.startsWith(prefix)) return () => false;
  const idBytes = utf8Copy(id ?? prefix);
  const isWanted = (found: string): boolean =>
    (id === undefined ? found.startsWith(prefix) : found === id) && scope !== undefined && isInScope(scope, found);
  const userBytes = user === undefined ? undefined : utf8Copy(user);
  return (from) => {
    from.array();
    for (let i = 0; i < 3; i++) from.skip();
    if (!(scope === undefined ? from.hasText(idBytes, id === undefined) : isWanted(from.text()))) return false;
    if (userBytes === undefined) return true;
    from.skip();
    from.array();
    for (let i = 0; i < 8; i++) from.skip();
    return from.hasText(userBytes, false);
  };
}
