/**
 * Copies the endings of a gap from one node's history to another's, in batches from the newest to the oldest. Endings
 * travel in their stored encoding, so fields that only a later release reads are preserved.
 */
import { Threshold } from '@holdfast/base';
import { type EventCursor, isBefore } from '@holdfast/protocol';
import { HistoryPage, runsOf } from './history-page.ts';
import type { Period, RevisionRange } from './periods.ts';

/** A batch ends with the page at which it reaches this size. */
const batchBytes = new Threshold('sessions.historyCopyBytes', 262_144, [1, 512]);
/** Greater than the order of any ending. */
const ORDER_END = 2 ** 32 - 1;

/** Asks for the endings after a revision and before a position. */
export interface CopyRequest {
  readonly afterRevision: number;
  readonly before: EventCursor;
}

export interface CopyBatch {
  /** What the receiver covers once it has added this batch and the earlier ones of the same gap. */
  readonly period: Period;
  /** The batch also has the endings of the revision `period.afterRevision` from this order on. */
  readonly order: number;
  /** Oldest first. Each is a page, or a part of one. */
  readonly pages: readonly Uint8Array[];
}

export function firstRequest({ afterRevision, revision }: RevisionRange): CopyRequest {
  return { afterRevision, before: { revision, order: ORDER_END } };
}

/** Undefined if the batch has reached the beginning of the gap. */
export function nextRequest({ afterRevision }: CopyRequest, { period, order }: CopyBatch): CopyRequest | undefined {
  const revision = period.afterRevision;
  return revision > afterRevision ? { afterRevision, before: { revision, order } } : undefined;
}

/** The newest requested endings that lie in one of the periods. Null if no period overlaps the request. */
export function batchOf(
  pages: readonly HistoryPage[],
  periods: readonly Period[],
  { afterRevision, before }: CopyRequest,
): CopyBatch | null {
  const overlapOf = (period: Period): RevisionRange => ({
    afterRevision: Math.max(period.afterRevision, afterRevision),
    revision: Math.min(period.revision, before.revision),
  });
  const source = periods.findLast((period) => overlapOf(period).afterRevision < overlapOf(period).revision);
  if (source === undefined) return null;
  const range = overlapOf(source);
  const isBeforeEnd = (position: EventCursor): boolean =>
    position.revision <= range.revision && isBefore(position, before);
  const runs: Uint8Array[] = [];
  let sizeBytes = 0;
  let start: EventCursor = { revision: range.afterRevision, order: ORDER_END };
  for (const page of pages.toReversed()) {
    if (page.lastRevision <= range.afterRevision) break;
    if (!isBeforeEnd(page.first)) continue;
    runs.unshift(...runsOf(page.contents, (at) => at.revision > range.afterRevision && isBeforeEnd(at)));
    sizeBytes += page.sizeBytes;
    if (page.firstRevision > range.afterRevision && batchBytes.isReachedBy(sizeBytes)) {
      start = page.first;
      break;
    }
  }
  const sinceMs = sinceMsAfter(start.revision, source, pages);
  const period = { afterRevision: start.revision, revision: range.revision, sinceMs };
  return { period, order: start.order, pages: runs };
}

/** The start time of the part of a period that follows a revision. */
function sinceMsAfter(revision: number, period: Period, pages: readonly HistoryPage[]): number | null {
  if (revision === period.afterRevision || period.sinceMs === null) return period.sinceMs;
  const omitted = pages.filter(({ firstRevision }) => firstRevision <= revision);
  return omitted.reduce((sinceMs, { endedAtMax }) => Math.max(sinceMs, endedAtMax + 1), period.sinceMs);
}

/**
 * New pages for the endings of a batch that are not in `held`. A node can hold endings outside its periods, such as those
 * of an interrupted copy. No page skips an ending, so a page holds every position between its first and its last.
 */
export function missingPages(batch: CopyBatch, held: readonly HistoryPage[]): HistoryPage[] {
  const { afterRevision, revision } = batch.period;
  const near = held.filter((page) => page.lastRevision >= afterRevision && page.firstRevision <= revision);
  const isMissing = (at: EventCursor): boolean => near.every((page) => !page.spans(at));
  return batch.pages.flatMap((contents) => runsOf(contents, isMissing)).map(HistoryPage.copyOf);
}
