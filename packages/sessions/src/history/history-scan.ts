/** Reads the history of all users, a bounded part at a time. */
import { Threshold } from '@holdfast/base';
import { type EndCause, type EventCursor, type HistorySinceFilter, isBefore } from '@holdfast/protocol';
import { type Ending, endingsOf, type HistoryPage } from './history-page.ts';
import { type FoundItem, type HistorySearch, itemOf, matches } from './history-search.ts';

/** A scan stops after this many bytes of pages, which hold a few thousand endings. */
const scanBytes = new Threshold('sessions.historyScanBytes', 262_144, [1, 512]);
const automaticCauses: readonly EndCause[] = ['expired', 'lifetime', 'evicted'];

export type HistoryScan = HistorySearch<HistorySinceFilter>;

export interface ScanResult {
  /** Newest position first. */
  readonly items: readonly FoundItem[];
  /** The endings before this position were not examined. Null if none remains. */
  readonly stoppedAt: EventCursor | null;
}

/** @param pages oldest first */
export function scanPages(pages: readonly HistoryPage[], scan: HistoryScan): ScanResult {
  const { filter, before, endedAtMin, limit } = scan;
  // Expiries are not recorded in the order of their times, so an old page does not end the scan.
  const candidates = pages.filter(
    (page) => page.endedAtMax >= endedAtMin && (before === null || isBefore(page.first, before)),
  );
  const items: FoundItem[] = [];
  let workBytes = 0;
  for (const page of candidates.toReversed()) {
    for (const ending of endingsOf(page.contents, filter.user).reverse()) {
      if (!matches(scan, ending) || !matchesTokens(filter, ending)) continue;
      const { revision, order } = ending;
      if (items.push(itemOf(ending)) === limit) return { items, stoppedAt: { revision, order } };
    }
    workBytes += page.sizeBytes;
    if (page !== candidates[0] && scanBytes.isReachedBy(workBytes)) return { items, stoppedAt: page.first };
  }
  return { items, stoppedAt: null };
}

/** `notBy` keeps a deletion whose token is unknown, because anybody may have made it. */
function matchesTokens(filter: HistorySinceFilter, { details, cause }: Ending): boolean {
  const by = details?.by ?? null;
  if (filter.by !== undefined && (by === null || !filter.by.includes(by))) return false;
  if (filter.notBy === undefined) return true;
  return !automaticCauses.includes(cause) && (by === null || !filter.notBy.includes(by));
}
