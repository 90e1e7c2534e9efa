import type { EndCause, SessionMetadata } from '@holdfast/protocol';
import type { EngineWrite } from '@holdfast/storage';
import { historyHeadKey, historyKey } from '../engine/keys.ts';
import type { MachineState } from '../machine-state.ts';
import { type Ending, HistoryPage } from './history-page.ts';
import { type FoundItem, type HistorySearch, searchPages } from './history-search.ts';
import {
  type Coverage,
  coverageWithout,
  encodeHead,
  type HistoryLimits,
  PAGE_OVERHEAD_BYTES,
  type StoredHistory,
} from './stored-history.ts';

const DEVICE_TAG = 'device:';
const PAGE_BYTES = 16_384;
/** Pages are dropped whole, so one takes at most this share of the size limit, and of the retention period. */
const PAGE_SHARE = 1 / 32;
const off: HistoryLimits = { retentionMs: 0, sizeBytesMax: 0 };

/** What one node knows about a user's ended sessions. */
export interface LocalHistory extends Coverage {
  readonly items: readonly FoundItem[];
}

/**
 * The ended sessions that had a user, bounded by size and age. Like the event log, it is written during apply, saved
 * with each checkpoint, and excluded from hashes and snapshots. No command depends on it.
 */
export class SessionHistory {
  readonly limits: HistoryLimits;
  readonly isEnabled: boolean;
  readonly #state: Pick<MachineState, 'revision' | 'logTimeMs'>;
  readonly #yieldTurn: () => Promise<void>;
  /** Oldest first. */
  readonly #pages: HistoryPage[];
  /** The last page while it accepts endings, and the log time at which it began. */
  #open: HistoryPage | undefined;
  #openedAtMs = 0;
  #sizeBytes = 0;
  #unwrittenBytes = 0;
  #start: Omit<Coverage, 'revision'>;
  /** The keys of stored rows that the next checkpoint deletes. */
  #obsolete: Uint8Array[];
  /** The position of the last ending. */
  #revision = 0;
  #order = 0;

  /** @param limits default: those of the stored history, so that an offline command neither cuts nor starts one */
  constructor(
    state: Pick<MachineState, 'revision' | 'logTimeMs'>,
    { head, hasHeadRow, pages, unusable }: StoredHistory,
    limits: HistoryLimits | undefined,
    yieldTurn: () => Promise<void>,
  ) {
    this.#state = state;
    this.#yieldTurn = yieldTurn;
    this.limits = limits ?? head ?? off;
    this.isEnabled = this.limits.retentionMs > 0 && this.limits.sizeBytesMax > 0;
    this.#pages = [...pages];
    this.#obsolete = [...unusable];
    for (const page of pages) this.#sizeBytes += page.sizeBytes + PAGE_OVERHEAD_BYTES;
    // A release without a history leaves these rows alone, so after a rollback, the head is older than the state.
    const isCurrent = head?.revision === state.revision;
    this.#start = isCurrent ? head : { afterRevision: state.revision, sinceMs: null };
    if (this.isEnabled) this.#trim(state.logTimeMs);
    else {
      while (this.#pages.length > 0) this.#dropOldest();
      if (hasHeadRow) this.#obsolete.push(historyHeadKey());
    }
  }

  /** The memory that it holds. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get dirtyBytes(): number {
    return Math.min(this.#unwrittenBytes, this.#sizeBytes);
  }

  /** Whether dropped endings are still stored, until the next checkpoint. */
  get hasObsolete(): boolean {
    return this.#obsolete.length > 0;
  }

  /** Call before the state's log time advances to that of the next entry. */
  beginEntry(timeMs: number): void {
    if (!this.isEnabled) return;
    // The period begins here, and not at the state's last entry: a recovery may have dropped sessions in between.
    if (this.#start.sinceMs === null)
      this.#start = { ...this.#start, sinceMs: Math.max(timeMs, this.#state.logTimeMs + 1) };
    if (timeMs - this.#openedAtMs > PAGE_SHARE * this.limits.retentionMs) this.#closePage();
    this.#trim(timeMs);
  }

  /** Records that the running command has ended a session, unless it has no user. */
  ended(id: string, metadata: SessionMetadata, cause: EndCause): void {
    const { user, createdAt, lastAccessedAt } = metadata;
    if (user === null || !this.isEnabled) return;
    const revision = this.#state.revision + 1;
    const order = this.#next(revision);
    const endedAt = this.#state.logTimeMs;
    this.#add({ revision, order, endedAt, cause, user, id, device: deviceOf(metadata), createdAt, lastAccessedAt });
  }

  /** Records that the running command has removed an expired session, which ended at its expiry time. */
  expired(id: string, metadata: SessionMetadata): void {
    const { user, createdAt, lastAccessedAt, lifetimeMs, expiresAt: endedAt } = metadata;
    if (user === null || endedAt === null || !this.isEnabled) return;
    const revision = this.#state.revision + 1;
    const order = this.#next(revision);
    const cause = lifetimeMs !== null && endedAt >= createdAt + lifetimeMs ? 'lifetime' : 'expired';
    this.#add({ revision, order, endedAt, cause, user, id, device: deviceOf(metadata), createdAt, lastAccessedAt });
  }

  /** Records a restore once for all users, because it does not visit the sessions that it removes. */
  restored(): void {
    if (!this.isEnabled) return;
    const { revision, logTimeMs: endedAt } = this.#state;
    const none = { user: null, id: '', device: null, createdAt: null, lastAccessedAt: null };
    this.#add({ revision, order: this.#next(revision), endedAt, cause: 'restore', ...none });
  }

  /** Searches the history as it is at the call. */
  async read(search: HistorySearch): Promise<LocalHistory> {
    const coverage = this.#coverage();
    return { ...coverage, items: await searchPages(this.#pages, search, this.#yieldTurn) };
  }

  /** The writes that persist all changes since the last call. Later changes do not affect them. */
  beginWrite(): EngineWrite[] {
    const writes: EngineWrite[] = this.#obsolete.map((key) => ({ type: 'del', key }));
    this.#obsolete = [];
    this.#unwrittenBytes = 0;
    for (const page of this.#pages) {
      if (page.writtenBytes === page.sizeBytes) continue;
      page.writtenBytes = page.sizeBytes;
      writes.push({ type: 'put', key: page.key, value: page.contents });
    }
    if (this.isEnabled)
      writes.push({ type: 'put', key: historyHeadKey(), value: encodeHead({ ...this.limits, ...this.#coverage() }) });
    return writes;
  }

  #coverage(): Coverage {
    const { revision } = this.#state;
    if (!this.isEnabled) return { afterRevision: revision, revision, sinceMs: null };
    return { afterRevision: this.#start.afterRevision, revision, sinceMs: this.#start.sinceMs };
  }

  #next(revision: number): number {
    this.#order = revision === this.#revision ? this.#order + 1 : 0;
    this.#revision = revision;
    return this.#order;
  }

  #add(ending: Ending): void {
    const { logTimeMs } = this.#state;
    const pageBytes = Math.min(PAGE_BYTES, Math.ceil(PAGE_SHARE * this.limits.sizeBytesMax));
    if (this.#open === undefined) {
      // The spare capacity is for the ending that fills the page.
      this.#open = new HistoryPage(historyKey(ending.revision, ending.order), pageBytes + 256);
      this.#openedAtMs = logTimeMs;
      this.#pages.push(this.#open);
      this.#sizeBytes += PAGE_OVERHEAD_BYTES;
    }
    const page = this.#open;
    const bytesBefore = page.sizeBytes;
    page.add(ending);
    this.#sizeBytes += page.sizeBytes - bytesBefore;
    this.#unwrittenBytes += page.sizeBytes - bytesBefore;
    if (page.sizeBytes >= pageBytes) this.#closePage();
    while (this.#sizeBytes > this.limits.sizeBytesMax) this.#dropOldest();
  }

  #closePage(): void {
    this.#open?.close();
    this.#open = undefined;
  }

  #trim(timeMs: number): void {
    const endedAtMin = timeMs - this.limits.retentionMs;
    while ((this.#pages[0]?.endedAtMax ?? endedAtMin) < endedAtMin) this.#dropOldest();
  }

  #dropOldest(): void {
    const page = this.#pages.shift() as HistoryPage;
    if (page === this.#open) this.#open = undefined;
    if (page.writtenBytes > 0) this.#obsolete.push(page.key);
    this.#sizeBytes -= page.sizeBytes + PAGE_OVERHEAD_BYTES;
    this.#start = coverageWithout(this.#start, page);
  }
}

function deviceOf({ tags }: SessionMetadata): string | null {
  return tags.find((tag) => tag.startsWith(DEVICE_TAG))?.slice(DEVICE_TAG.length) ?? null;
}
