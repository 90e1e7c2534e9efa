/** Positions in the event stream, and their text form, from which watchers resume. */
import { invalid, RequestError } from '../../errors.ts';

export interface EventCursor {
  /** The revision of the command that caused the event. All events of a transaction or expiry sweep share one revision. */
  readonly revision: number;
  /** The index among the events of that revision, from 0. */
  readonly order: number;
}

/** A recovery from a lost quorum raises the revision by at least this much. */
export const RECOVERY_REVISION_GAP = 2 ** 40;

export function isBefore(left: EventCursor, right: EventCursor): boolean {
  return left.revision < right.revision || (left.revision === right.revision && left.order < right.order);
}

/** The cursor that resumes just after an event, whether the next event has the same revision or a later one. */
export function cursorAfter({ revision, order }: EventCursor): EventCursor {
  return { revision, order: order + 1 };
}

/** An order beyond every event of a revision. */
const END_ORDER = 2 ** 32 - 1;

export interface WatchStart {
  readonly cursor: EventCursor;
  /** The caller chose a revision, which may lie in the future. Any other cursor is one that its cluster had reached. */
  readonly mayBeAhead: boolean;
}

export function startAtRevision(revision: number): WatchStart {
  return { cursor: { revision, order: 0 }, mayBeAhead: true };
}

/** A start that may be ahead is written as the end of the previous revision. */
export function formatStart({ cursor, mayBeAhead }: WatchStart): string {
  return formatCursor(mayBeAhead && cursor.revision > 1 ? { revision: cursor.revision - 1, order: END_ORDER } : cursor);
}

/** @throws {RequestError} VALIDATION */
export function parseStart(text: string): WatchStart {
  const cursor = parseCursor(text);
  return cursor.order === END_ORDER ? startAtRevision(cursor.revision + 1) : { cursor, mayBeAhead: false };
}

/**
 * Refuses a saved cursor that is ahead of the cluster. It comes from another cluster, such as one that this one has
 * replaced, and a watch from there would skip all events until the revision caught up.
 * @param current the cursor at which a new watch would start
 * @throws {RequestError} COMPACTED
 */
export function checkReached(saved: EventCursor, current: EventCursor): void {
  if (isBefore(current, saved)) throw new RequestError({ code: 'COMPACTED', revision: current.revision });
}

export function formatCursor({ revision, order }: EventCursor): string {
  return `${revision}.${order}`;
}

/** @throws {RequestError} VALIDATION unless the text has the form `REVISION.ORDER` */
export function parseCursor(text: string): EventCursor {
  const [, revision, order] = /^([1-9]\d{0,15})\.(0|[1-9]\d{0,15})$/.exec(text) ?? [];
  const cursor = { revision: Number(revision), order: Number(order) };
  if (Number.isSafeInteger(cursor.revision) && Number.isSafeInteger(cursor.order)) return cursor;
  throw invalid(
    `${JSON.stringify(String(text).slice(0, 40))} is not a valid watch cursor`,
    'use the `next` field of an event, such as 12.0',
  );
}
