/** The rows of the history in the system table: its pages, and a head that says which revisions they cover. */
import { decodeArray, encodeArray, Fields, parts } from '@holdfast/protocol';
import type { Pacer, TableView } from '@holdfast/tables';
import { historyHeadKey, historyRange } from '../engine/keys.ts';
import { HistoryPage } from './history-page.ts';

const FORMAT = 1;
/** The memory that a page needs besides its endings. */
export const PAGE_OVERHEAD_BYTES = 1_024;

/** If either limit is 0, no history is kept. */
export interface HistoryLimits {
  readonly retentionMs: number;
  readonly sizeBytesMax: number;
}

/** The period in which a node's history lacks no ending. */
export interface Coverage {
  /** It has the endings of all revisions after `afterRevision`, up to `revision`. */
  readonly afterRevision: number;
  readonly revision: number;
  /** The log time at which the period begins. Null until the node has applied an entry in it. */
  readonly sinceMs: number | null;
}

export type HistoryHead = Coverage & HistoryLimits;

export interface StoredHistory {
  /** Undefined if there is none, or if a later release wrote another format. */
  readonly head: HistoryHead | undefined;
  readonly hasHeadRow: boolean;
  /** Oldest first. */
  readonly pages: readonly HistoryPage[];
  /** The keys of the pages that cannot be used. */
  readonly unusable: readonly Uint8Array[];
}

const headPart = parts.members<HistoryHead>({
  afterRevision: parts.integer,
  revision: parts.integer,
  sinceMs: parts.integerOrNull,
  retentionMs: parts.integer,
  sizeBytesMax: parts.integer,
});

export function encodeHead(head: HistoryHead): Uint8Array {
  return encodeArray([FORMAT, ...parts.valuesOf(headPart, head)]);
}

function decodeHead(value: Uint8Array): HistoryHead | undefined {
  const fields = new Fields(decodeArray(value, 'the history'), 'the history');
  return fields.integer('format') === FORMAT ? headPart.read(fields, 'head') : undefined;
}

/** @param limits only the newest pages within these limits are held in memory; default: the stored limits */
export async function loadHistory(
  system: TableView,
  pacer: Pacer,
  limits: HistoryLimits | undefined,
): Promise<StoredHistory> {
  const row = system.get(historyHeadKey())?.value;
  let head = row && decodeHead(row);
  const sizeBytesMax = head === undefined ? 0 : (limits ?? head).sizeBytesMax;
  const pages: HistoryPage[] = [];
  const unusable: Uint8Array[] = [];
  let sizeBytes = 0;
  const read = ({ key, value }: { readonly key: Uint8Array; readonly value: Uint8Array }): HistoryPage =>
    HistoryPage.load(key, head === undefined ? new Uint8Array(0) : value);
  for await (const slice of system.scan(historyRange, pacer, read)) {
    for (const page of slice) {
      pages.push(page);
      sizeBytes += page.sizeBytes + PAGE_OVERHEAD_BYTES;
    }
    while (sizeBytes > sizeBytesMax) {
      const oldest = pages.shift() as HistoryPage;
      sizeBytes -= oldest.sizeBytes + PAGE_OVERHEAD_BYTES;
      unusable.push(oldest.key);
      head &&= { ...head, ...coverageWithout(head, oldest) };
    }
  }
  return { head, hasHeadRow: row !== undefined, pages, unusable };
}

/** Where the coverage begins once its oldest page is dropped. */
export function coverageWithout(
  { afterRevision, sinceMs }: Omit<Coverage, 'revision'>,
  { lastRevision, endedAtMax }: HistoryPage,
): Omit<Coverage, 'revision'> {
  return {
    afterRevision: Math.max(afterRevision, lastRevision),
    sinceMs: sinceMs === null ? null : Math.max(sinceMs, endedAtMax + 1),
  };
}
