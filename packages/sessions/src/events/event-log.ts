import { Threshold } from '@holdfast/base';
import {
  type EventCursor,
  type EventDetails,
  type EventFilter,
  type EventPage,
  isBefore,
  RequestError,
  type SessionEvent,
  type SessionMetadata,
} from '@holdfast/protocol';
import type { EngineWrite } from '@holdfast/storage';
import { eventHeadsKey, eventKinds } from '../engine/keys.ts';
import { sizeOf } from './event-bytes.ts';
import { encodeHeads, type LoadedEvents } from './event-codec.ts';
import { EventRing } from './event-ring.ts';

const keptEvents = new Threshold('sessions.keptEvents', 32_768, [8, 256]);
/** Touches have their own ring, so that they never evict other events. */
const keptTouches = new Threshold('sessions.keptTouches', 8_192, [2, 64]);
/** Events are kept as long as the history of ended sessions, but at least this long, so that a watcher can resume. */
const ageMsMin = new Threshold('sessions.eventAgeMsMin', 3_600_000, [4_000, 8_000]);

/** How much one page may hold. */
export interface EventPageBounds {
  readonly events: number;
  /** The approximate total size of the events. A page with a single event may exceed it. */
  readonly bytes: number;
}

/**
 * A history of session changes, bounded by size and age, and written during apply. Installing a snapshot resets it, and
 * its age limit is a node's own, so the hashes that compare replicas exclude it and no command depends on it. An event's
 * revision and order are the same on every node.
 */
export class EventLog {
  readonly #changes: EventRing;
  readonly #touches: EventRing;
  readonly #retentionMs: number;
  /** The history has no endings up to this revision, so its retention does not cover their events. */
  erasedRevision = 0;
  #revision = 0;
  /** The order of the next event within `#revision`. */
  #order = 0;

  /**
   * @param revision the state's current revision
   * @param loaded the stored events; without them, the log begins after `revision`
   * @param retentionMs that of the history of ended sessions. Default: no age limit, as for an offline command.
   */
  constructor(revision: number, loaded: LoadedEvents | undefined, retentionMs = Number.POSITIVE_INFINITY) {
    this.#retentionMs = retentionMs;
    const start = cursorAfterRevision(revision);
    const [changesFrom, touchesFrom] = loaded?.keptFrom ?? [start, start];
    this.#changes = new EventRing(eventKinds.change, changesFrom, keptEvents);
    this.#touches = new EventRing(eventKinds.touch, touchesFrom, keptTouches);
    for (const page of loaded?.changes ?? []) this.#changes.load(page);
    for (const page of loaded?.touches ?? []) this.#touches.load(page);
  }

  changed(
    type: SessionEvent['type'],
    id: string,
    revision: number,
    timeMs: number,
    metadata: SessionMetadata,
    data: Uint8Array | null,
    details?: EventDetails,
  ): void {
    const ring = type === 'touch' ? this.#touches : this.#changes;
    ring.add({ type, id, revision, order: this.#next(revision), timeMs, metadata, data, details });
  }

  /** Drops the events that are beyond the age limit at this log time. */
  dropOld(nowMs: number): void {
    const isOld = (timeMs: number, revision: number): boolean =>
      (nowMs - timeMs > this.#retentionMs || revision <= this.erasedRevision) && ageMsMin.isExceededBy(nowMs - timeMs);
    this.#changes.dropWhile(isOld);
    this.#touches.dropWhile(isOld);
  }

  /**
   * Returns the events that match the filter, starting at `from`.
   * @param revision the state's current revision
   * @throws {RequestError} COMPACTED if events at or after `from` were dropped
   */
  read(from: EventCursor, filter: EventFilter, bounds: EventPageBounds, revision: number): EventPage {
    const rings = filter.touches === true ? [this.#changes, this.#touches] : [this.#changes];
    const gaps = rings.map((ring) => ring.keptFrom).filter((keptFrom) => isBefore(from, keptFrom));
    if (gaps.length > 0) throw new RequestError({ code: 'COMPACTED', revision: Math.max(...gaps.map(wholeRevision)) });
    const parts = rings.map((ring) => ring.read(from, filter, bounds));
    let next = cursorAfterRevision(revision);
    // If a ring was read only in part, end the page where it stopped. Otherwise its unread events would be skipped.
    for (const part of parts) if (part.next !== undefined && isBefore(part.next, next)) next = part.next;
    const found = parts.flatMap((part) => part.events).filter((event) => isBefore(event, next));
    found.sort((left, right) => left.revision - right.revision || left.order - right.order);
    const events: SessionEvent[] = [];
    let bytes = 0;
    for (const event of found) {
      bytes += sizeOf(event);
      if (events.length === bounds.events || (events.length > 0 && bytes > bounds.bytes)) {
        next = event;
        break;
      }
      events.push(event);
    }
    if (isBefore(next, from)) next = from;
    return { events, next: { revision: next.revision, order: next.order } };
  }

  /** Drops all events. The log then begins after `revision`. */
  restart(revision: number): void {
    this.#changes.restart(cursorAfterRevision(revision));
    this.#touches.restart(cursorAfterRevision(revision));
  }

  /** The writes that persist all changes since the last call. Later changes do not affect them. */
  beginWrite(): Iterable<EngineWrite> {
    const heads = encodeHeads([this.#changes.keptFrom, this.#touches.keptFrom]);
    const [changes, touches] = [this.#changes.beginWrite(), this.#touches.beginWrite()];
    return (function* () {
      yield* changes;
      yield* touches;
      yield { type: 'put', key: eventHeadsKey(), value: heads } as const;
    })();
  }

  #next(revision: number): number {
    if (revision !== this.#revision) {
      this.#revision = revision;
      this.#order = 0;
    }
    return this.#order++;
  }
}

function cursorAfterRevision(revision: number): EventCursor {
  return { revision: revision + 1, order: 0 };
}

/** The first revision whose events all lie at or after this position. */
function wholeRevision({ revision, order }: EventCursor): number {
  return order === 0 ? revision : revision + 1;
}
