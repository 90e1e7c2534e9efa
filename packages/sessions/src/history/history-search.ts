import { Threshold } from '@holdfast/base';
import {
  databaseOf,
  type EventCursor,
  type HistoryFilter,
  type HistoryItem,
  isBefore,
  isInScope,
  locate,
  loginKeyOf,
  type Narrowed,
  unescapeReason,
} from '@holdfast/protocol';
import { hashId } from '../hash.ts';
import { type Ending, endingsOf, type HistoryPage } from './history-page.ts';

/** A search lets other work run after this many bytes of pages, which take a few milliseconds. */
const sliceBytes = new Threshold('sessions.historySliceBytes', 16 * 1_048_576, [1, 512]);
/** Decoding an ending costs about as much as skipping this many bytes. */
const DECODE_BYTES = 4_096;

export interface HistorySearch<Filter = HistoryFilter> {
  readonly filter: Narrowed<Filter>;
  /** Selects only the endings before this position. */
  readonly before: EventCursor | null;
  /** Selects only the sessions that ended at or after this log time. */
  readonly endedAtMin: number;
  readonly limit: number;
}

export type FoundItem = HistoryItem & EventCursor;

/** Returns the newest endings that match at the call, newest first, without their IDs. @param pages oldest first */
export async function searchPages(
  pages: readonly HistoryPage[],
  search: HistorySearch,
  yieldTurn: () => Promise<void>,
): Promise<FoundItem[]> {
  const items: FoundItem[] = [];
  let workBytes = 0;
  const userHash = hashId(search.filter.user);
  const revisionMax = search.before?.revision ?? Number.POSITIVE_INFINITY;
  const candidates = pages.filter((page) => page.firstRevision <= revisionMax && page.mayConcern(userHash));
  for (const contents of candidates.map((page) => page.contents).reverse()) {
    const endings = endingsOf(contents, search.filter.user);
    for (const ending of endings.reverse()) {
      if (!matches(search, ending)) continue;
      if (items.push(itemOf(ending)) === search.limit) return items;
    }
    workBytes += contents.length + endings.length * DECODE_BYTES;
    if (!sliceBytes.isReachedBy(workBytes)) continue;
    workBytes = 0;
    await yieldTurn();
  }
  return items;
}

/** Checks every condition but the user. */
export function matches(
  { filter, before, endedAtMin }: HistorySearch<Partial<HistoryFilter>>,
  ending: Ending,
): boolean {
  if (ending.endedAt < endedAtMin || (before !== null && !isBefore(ending, before))) return false;
  if (ending.user === null) return true;
  const { keyPrefix = '', db, scope } = filter;
  const { id } = ending;
  if ((db !== undefined && databaseOf(id) !== db) || (scope !== undefined && !isInScope(scope, id))) return false;
  return keyPrefix === '' || isInScope({ prefix: keyPrefix, db: databaseOf(id) }, id);
}

export function itemOf({ id, details, ...ending }: Ending): FoundItem {
  const db = databaseOf(id);
  const isKnown = ending.user !== null && !Number.isNaN(db);
  const { by = null, reason: stored = null, addresses = [] } = details ?? {};
  const reason = unescapeReason(stored);
  const application = loginKeyOf(locate(id).key)?.applicationPrefix;
  return {
    ...ending,
    by,
    reason,
    ...(reason !== stored && { isOperatorReason: true }),
    addresses,
    db: isKnown ? db : null,
    ...(application !== undefined && { application }),
  };
}
