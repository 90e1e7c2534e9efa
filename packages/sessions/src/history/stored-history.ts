/** The rows of the history in the system table: its pages, and a head that says which revisions they cover. */
import { decodeArray, encodeArray, Fields, parts } from '@holdfast/protocol';
import type { EnginePair } from '@holdfast/storage';
import type { Pacer, TableView } from '@holdfast/tables';
import { historyHeadKey, historyRange } from '../engine/keys.ts';
import { HistoryPage } from './history-page.ts';
import { type Period, Periods } from './periods.ts';

const FORMAT = 1;
/** The memory that a page needs besides its endings. */
export const PAGE_OVERHEAD_BYTES = 1_024;

/** If either limit is 0, no history is kept. */
export interface HistoryLimits {
  readonly retentionMs: number;
  readonly sizeBytesMax: number;
}

export interface StoredHistory {
  /** Undefined if there is no head, or if a later release wrote another format. */
  readonly limits: HistoryLimits | undefined;
  /** Undefined if there is no head, because the history was turned off, or the state was written without one. */
  readonly periods: Periods | undefined;
  /** Oldest first. */
  readonly pages: readonly HistoryPage[];
  /** The keys of the pages that cannot be used. */
  readonly unusable: readonly Uint8Array[];
}

/** It begins with the newest period. Release 0.10.0 reads and writes only that and the limits. */
interface Head extends Period, HistoryLimits {
  readonly floorRevision: number | undefined;
  readonly earlier: readonly Period[] | undefined;
}

const periodParts = { afterRevision: parts.integer, revision: parts.integer, sinceMs: parts.integerOrNull };
const headPart = parts.members<Head>({
  ...periodParts,
  retentionMs: parts.integer,
  sizeBytesMax: parts.integer,
  floorRevision: parts.trailing(parts.integer),
  earlier: parts.trailing(parts.rows(parts.members<Period>(periodParts))),
});

export function isEnabledBy({ retentionMs, sizeBytesMax }: HistoryLimits): boolean {
  return retentionMs > 0 && sizeBytesMax > 0;
}

/** @param revision that of the state with which the head is saved */
export function headRow(limits: HistoryLimits, periods: Periods, revision: number): EnginePair {
  const earlier = periods.upTo(revision);
  const newest = earlier.pop() ?? { afterRevision: revision, revision, sinceMs: null };
  const head = { ...newest, ...limits, floorRevision: periods.floorRevision, earlier };
  return { key: historyHeadKey(), value: encodeArray([FORMAT, ...parts.valuesOf(headPart, head)]) };
}

function decodeHead(value: Uint8Array): Pick<StoredHistory, 'limits' | 'periods'> {
  const fields = new Fields(decodeArray(value, 'the history'), 'the history');
  if (fields.integer('format') !== FORMAT) return { limits: undefined, periods: new Periods(0, []) };
  const { retentionMs, sizeBytesMax, floorRevision = 0, earlier = [], ...newest } = headPart.read(fields, 'head');
  return { limits: { retentionMs, sizeBytesMax }, periods: new Periods(floorRevision, [...earlier, newest]) };
}

/** @param limits only the newest pages within these limits are held in memory; default: the stored limits */
export async function loadHistory(
  system: TableView,
  pacer: Pacer,
  limits: HistoryLimits | undefined,
): Promise<StoredHistory> {
  const row = system.get(historyHeadKey())?.value;
  const head = row === undefined ? { limits: undefined, periods: undefined } : decodeHead(row);
  const sizeBytesMax = head.limits === undefined ? 0 : (limits ?? head.limits).sizeBytesMax;
  const pages: HistoryPage[] = [];
  const unusable: Uint8Array[] = [];
  let sizeBytes = 0;
  const read = ({ key, value }: EnginePair): HistoryPage =>
    HistoryPage.load(key, head.limits === undefined ? new Uint8Array(0) : value);
  for await (const slice of system.scan(historyRange, pacer, read)) {
    for (const page of slice) {
      pages.push(page);
      sizeBytes += page.sizeBytes + PAGE_OVERHEAD_BYTES;
    }
    while (sizeBytes > sizeBytesMax) {
      const oldest = pages.shift() as HistoryPage;
      sizeBytes -= oldest.sizeBytes + PAGE_OVERHEAD_BYTES;
      unusable.push(oldest.key);
      head.periods?.drop(oldest);
    }
  }
  return { ...head, pages, unusable };
}

/**
 * The history with which an engine continues after it was cleared for a snapshot, and the rows to save with the snapshot.
 * The head is saved even without pages, because a state without one counts as erased.
 * @param kept what the engine's previous machine held
 * @param revision that of the snapshot
 */
export function historyAfterSnapshot(
  kept: StoredHistory | undefined,
  givenLimits: HistoryLimits | undefined,
  revision: number,
): { readonly history: StoredHistory; readonly rows: readonly EnginePair[] } {
  const limits = givenLimits ?? kept?.limits;
  if (limits === undefined || !isEnabledBy(limits))
    return { history: { limits: undefined, periods: undefined, pages: [], unusable: [] }, rows: [] };
  const { pages = [], periods = new Periods(0, []) } = kept ?? {};
  for (const page of pages) page.writtenBytes = page.sizeBytes;
  const rows = [headRow(limits, periods, revision), ...pages.map(({ key, contents }) => ({ key, value: contents }))];
  return { history: { limits, periods, pages, unusable: [] }, rows };
}
