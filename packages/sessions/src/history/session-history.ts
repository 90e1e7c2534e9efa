import {
  type Actor,
  addressesIn,
  deviceIn,
  type EndCause,
  isBefore,
  isUnusedTransition,
  type SessionMetadata,
  sinceVersion,
} from '@holdfast/protocol';
import type { EngineWrite } from '@holdfast/storage';
import { causeOfExpiry } from '../commands/end-causes.ts';
import { historyHeadKey, historyKey } from '../engine/keys.ts';
import type { MachineState } from '../machine-state.ts';
import { batchOf, type CopyBatch, type CopyRequest, firstRequest, missingPages, nextRequest } from './history-copy.ts';
import { type Ending, HistoryPage } from './history-page.ts';
import { type HistoryScan, type ScanResult, scanPages } from './history-scan.ts';
import { type FoundItem, type HistorySearch, searchPages } from './history-search.ts';
import { type Period, Periods } from './periods.ts';
import { type HistoryLimits, headRow, isEnabledBy, PAGE_OVERHEAD_BYTES, type StoredHistory } from './stored-history.ts';

const PAGE_BYTES = 16_384;
/** Pages are dropped whole, so one takes at most this share of the size limit, and of the retention period. */
const PAGE_SHARE = 1 / 32;
const off: HistoryLimits = { retentionMs: 0, sizeBytesMax: 0 };

/** What one node knows about a user's ended sessions. The period is its newest, so it includes no gap. */
export interface LocalHistory extends Period {
  readonly items: readonly FoundItem[];
}

export interface LocalScan extends Period, ScanResult {}

/**
 * The ended sessions that had a user, bounded by size and age. Like the event log, it is written during apply, saved
 * with each checkpoint, and excluded from hashes and snapshots. No command depends on it. It outlasts the
 * installation of a snapshot, and the endings that the snapshot skipped are copied from other members.
 */
export class SessionHistory {
  readonly limits: HistoryLimits;
  readonly isEnabled: boolean;
  readonly #state: Pick<MachineState, 'revision' | 'logTimeMs' | 'version'>;
  readonly #yieldTurn: () => Promise<void>;
  /** Oldest first. No two have an ending in common. */
  readonly #pages: HistoryPage[];
  /** The last page while it accepts endings, and the log time at which it began. */
  #open: HistoryPage | undefined;
  #openedAtMs = 0;
  #sizeBytes = 0;
  #unwrittenBytes = 0;
  #hasUnsavedCopy = false;
  #isHandedOver = false;
  #periods: Periods;
  /** The keys of stored rows that the next checkpoint deletes. */
  #obsolete: Uint8Array[];
  /** The position of the last ending. */
  #revision = 0;
  #order = 0;

  /** @param limits default: those of the stored history, so that an offline command neither cuts nor starts one */
  constructor(
    state: Pick<MachineState, 'revision' | 'logTimeMs' | 'version'>,
    stored: StoredHistory,
    limits: HistoryLimits | undefined,
    yieldTurn: () => Promise<void>,
  ) {
    this.#state = state;
    this.#yieldTurn = yieldTurn;
    this.limits = limits ?? stored.limits ?? off;
    this.isEnabled = isEnabledBy(this.limits);
    this.#pages = [...stored.pages];
    this.#obsolete = [...stored.unusable];
    for (const page of stored.pages) this.#sizeBytes += page.sizeBytes + PAGE_OVERHEAD_BYTES;
    // Turning the history off deletes the head, so without one, everything up to the state counts as erased.
    this.#periods = stored.periods ?? new Periods(state.revision, []);
    // This leaves a gap if the head is older than the state: after a snapshot, or a release without a history.
    this.#periods.add({ afterRevision: state.revision, revision: Number.POSITIVE_INFINITY, sinceMs: null });
    if (this.isEnabled) this.#trim(state.logTimeMs);
    else {
      while (this.#pages.length > 0) this.#dropOldest();
      if (stored.periods !== undefined) this.#obsolete.push(historyHeadKey());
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

  /** Whether something was copied from another member since the last checkpoint. The log cannot replay that. */
  get hasUnsavedCopy(): boolean {
    return this.#hasUnsavedCopy;
  }

  /** Whether the machine of a snapshot has taken over the pages. Anything that is added here afterwards is lost. */
  get isHandedOver(): boolean {
    return this.#isHandedOver;
  }

  /** The endings up to this revision were erased or dropped, and are not copied back. */
  get floorRevision(): number {
    return this.#periods.floorRevision;
  }

  get hasGaps(): boolean {
    return this.isEnabled && this.#periods.gaps().length > 0;
  }

  /** The ranges of revisions of which it has every ending, oldest first. */
  periods(): Period[] {
    return this.isEnabled ? this.#periods.upTo(this.#state.revision) : [];
  }

  /** Call before the state's log time advances to that of the next entry. */
  beginEntry(timeMs: number): void {
    if (!this.isEnabled) return;
    // The period begins here, and not at the state's last entry: a recovery may have dropped sessions in between.
    if (!this.#periods.hasBegun) this.#periods.begin(Math.max(timeMs, this.#state.logTimeMs + 1));
    if (timeMs - this.#openedAtMs > PAGE_SHARE * this.limits.retentionMs) this.#closePage();
    this.#trim(timeMs);
  }

  /** Drops all endings so far. They are not copied back from other members. */
  erase(): void {
    const { revision } = this.#state;
    while (this.#pages.length > 0) this.#dropOldest();
    this.#periods = new Periods(revision, [
      { afterRevision: revision, revision: Number.POSITIVE_INFINITY, sinceMs: null },
    ]);
  }

  /** Records that the running command has ended a session, unless it has no user. */
  ended(id: string, metadata: SessionMetadata, cause: EndCause, actor?: Actor): void {
    this.#record(id, metadata, this.#state.logTimeMs, cause, actor);
  }

  /** Records that the running command has removed an expired session, which ended at its expiry time. */
  expired(id: string, metadata: SessionMetadata): void {
    const { user, createdAt, lastAccessedAt, expiresAt } = metadata;
    if (user === null || expiresAt === null) return;
    // An unused transition record was nobody's login. It keeps its position, by which members match their endings.
    if (isUnusedTransition(id, createdAt, lastAccessedAt)) this.#next(this.#state.revision + 1);
    else this.#record(id, metadata, expiresAt, causeOfExpiry(metadata), undefined);
  }

  #record(id: string, metadata: SessionMetadata, endedAt: number, cause: EndCause, actor: Actor | undefined): void {
    const { user, tags, createdAt, lastAccessedAt } = metadata;
    if (user === null || !this.isEnabled) return;
    const revision = this.#state.revision + 1;
    const order = this.#next(revision);
    const device = deviceIn(tags) ?? null;
    const details =
      this.#state.version < sinceVersion.actors
        ? undefined
        : { by: actor?.by ?? null, reason: actor?.reason ?? null, addresses: addressesIn(tags) };
    this.#add({ revision, order, endedAt, cause, user, id, device, createdAt, lastAccessedAt, details });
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
    return { ...this.#newestPeriod(), items: await searchPages(this.#pages, search, this.#yieldTurn) };
  }

  /** Examines a bounded part of the history, for all users. */
  scan(scan: HistoryScan): LocalScan {
    return { ...this.#newestPeriod(), ...scanPages(this.#pages, scan) };
  }

  /** The writes that persist all changes since the last call. Later changes do not affect them. */
  beginWrite(): EngineWrite[] {
    const writes: EngineWrite[] = this.#obsolete.map((key) => ({ type: 'del', key }));
    this.#obsolete = [];
    this.#unwrittenBytes = 0;
    this.#hasUnsavedCopy = false;
    for (const page of this.#pages) {
      if (page.writtenBytes === page.sizeBytes) continue;
      page.writtenBytes = page.sizeBytes;
      writes.push({ type: 'put', key: page.key, value: page.contents });
    }
    if (this.isEnabled) writes.push({ type: 'put', ...headRow(this.limits, this.#periods, this.#state.revision) });
    return writes;
  }

  /** Passes the pages on to the machine that replaces this one with a snapshot. */
  handOver(): StoredHistory {
    this.#closePage();
    this.#isHandedOver = true;
    const periods = new Periods(this.floorRevision, this.periods());
    return { limits: this.limits, periods, pages: [...this.#pages], unusable: [] };
  }

  /** The next batch of a copy for another member. Null if this node covers none of the requested revisions. */
  batchFor(request: CopyRequest): CopyBatch | null {
    return batchOf(this.#pages, this.periods(), request);
  }

  /**
   * Copies what one other member has of the gaps, newest first, until the size or age limit is reached.
   * @param fetch returns the result of that member's `batchFor`
   * @returns the number of batches that were added
   * @throws what `fetch` threw; the batches before it are kept
   */
  async fillGaps(fetch: (request: CopyRequest) => Promise<CopyBatch | null>): Promise<number> {
    let batches = 0;
    for (const gap of this.isEnabled ? this.#periods.gaps() : []) {
      for (let request: CopyRequest | undefined = firstRequest(gap); request !== undefined; batches += 1) {
        const batch = await fetch(request);
        // Once a limit has dropped endings of this gap, or later ones, the batch would not complete what it claims.
        if (batch === null || this.floorRevision > gap.afterRevision) break;
        this.#addCopy(batch);
        request = nextRequest(request, batch);
      }
    }
    return batches;
  }

  #newestPeriod(): Period {
    const { revision } = this.#state;
    return this.periods().at(-1) ?? { afterRevision: revision, revision, sinceMs: null };
  }

  #addCopy(batch: CopyBatch): void {
    for (const page of missingPages(batch, this.#pages)) {
      this.#pages.splice(this.#pages.findLastIndex((held) => isBefore(held.first, page.first)) + 1, 0, page);
      this.#sizeBytes += page.sizeBytes + PAGE_OVERHEAD_BYTES;
      this.#unwrittenBytes += page.sizeBytes;
    }
    if (batch.period.afterRevision < batch.period.revision) this.#periods.add(batch.period);
    this.#hasUnsavedCopy = true;
    while (this.#sizeBytes > this.limits.sizeBytesMax) this.#dropOldest();
    this.#trim(this.#state.logTimeMs);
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
    this.#periods.drop(page);
  }
}
