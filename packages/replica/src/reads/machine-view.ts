import {
  type Collection,
  type CollectionKind,
  collectionPageBytes,
  type LeaderView,
  type PolicyView,
  pooledCopy,
  type QueryView,
  RequestError,
  type SessionMetadata,
  type ViewedSession,
} from '@holdfast/protocol';
import {
  collectionKindOf,
  isLive,
  metadataOf,
  newCollection,
  type Overlay,
  openCollection,
  type SessionMachine,
  type SessionRecord,
} from '@holdfast/sessions';
import type { ReadCounter } from '../maintenance/read-counter.ts';
import { mayHaveExpired } from './clock-lag.ts';
import { asFailure } from './read-failures.ts';
import type { ReadPacer } from './read-pacer.ts';

/**
 * Thrown to postpone a query whose first value must wait, because this event loop iteration has already read too many
 * bytes. The query has not raised any session's read count yet.
 */
export class ValueTooLargeNow {
  readonly sizeBytes: number;

  constructor(sizeBytes: number) {
    this.sizeBytes = sizeBytes;
  }
}

/** A view of the applied state. On the leader, an overlay can add the effects of commands that are not yet applied. */
export class MachineView implements QueryView {
  readonly nowMs: number;
  leader?: LeaderView;
  isStallAnnounced?: boolean;
  /** The sessions that the query has found expired at `nowMs`, but still stored. */
  expired: { readonly ids: string[]; isAheadOfLog: boolean } | undefined;
  /** The total size of the values and collection pages read so far. */
  readBytes = 0;
  /** The query was the first to read a session, which a quota may evict as unused until this read is replicated. */
  hasFirstRead = false;
  /** The query is being rerun, so it must not raise read counts again, except for sessions created since its first run. */
  isCounted = false;
  /** If set, called instead of counting a session's first read. */
  onFirstRead: ((record: SessionRecord) => void) | undefined;
  /** Set for a lease read, whose result may be discarded. It receives the IDs looked up, and the read counts to raise. */
  tentative: { readonly ids: string[]; readonly counts: (() => void)[]; mayHaveExpired: boolean } | undefined;
  /** If set, `readValue` may throw `ValueTooLargeNow`. */
  pacer: ReadPacer | undefined;
  readonly #machine: SessionMachine;
  readonly #accesses: ReadCounter;
  readonly #overlay: Overlay | undefined;

  constructor(machine: SessionMachine, accesses: ReadCounter, nowMs: number, overlay?: Overlay) {
    this.#machine = machine;
    this.#accesses = accesses;
    this.nowMs = nowMs;
    this.#overlay = overlay;
  }

  get wallOffsetMs(): number {
    return this.#machine.wallOffsetMs;
  }

  get revision(): number {
    return (this.#overlay ?? this.#machine).revision;
  }

  read(id: string, withData: boolean, isAccess = withData): ViewedSession | null {
    const record = this.#live(id);
    if (record === null) return null;
    if (isAccess) this.#count(record);
    else if (withData) this.readBytes += record.sizeBytes;
    const metadata = this.#metadataOf(record);
    if (record.collectionBytes === 0) return { metadata, data: withData ? pooledCopy(record.data) : undefined };
    const collectionKind = collectionKindOf(record.data);
    if (!withData) return { metadata, data: undefined, collectionKind };
    const collection = openCollection(record.data, (pageId) => this.#readPage(pageId));
    return { metadata, data: undefined, collectionKind, collection };
  }

  readValue(id: string): Uint8Array | null | undefined {
    const record = this.#live(id);
    if (record === null) return null;
    if (record.collectionBytes > 0) return undefined;
    if (this.readBytes === 0 && this.pacer?.mustWait(record.sizeBytes) === true)
      throw new ValueTooLargeNow(record.sizeBytes);
    this.#count(record);
    return record.data;
  }

  tryReadValue(id: string, largeBytes: number): Uint8Array | null | undefined {
    const record = this.#get(id);
    if (record === undefined) return null;
    const { sizeBytes } = record;
    if (record.collectionBytes > 0 || sizeBytes >= largeBytes || this.pacer?.mustWait(sizeBytes)) return undefined;
    if (!isLive(record, this.nowMs) || this.#accesses.isFirstRead(record)) return undefined;
    this.#count(record);
    return record.data;
  }

  get policies(): PolicyView {
    return {
      policyOf: (id) => this.#machine.policies.policyOf(id)?.settings,
      staysDeleted: (id) => {
        try {
          return this.#overlay?.staysDeleted(id) === true;
        } catch (error) {
          throw new RequestError(asFailure(error));
        }
      },
    };
  }

  newCollection(kind: CollectionKind): Collection {
    return newCollection(kind, collectionPageBytes.standard);
  }

  wasWrittenAfter(id: string, revision: number): boolean {
    if (this.#overlay?.changed.has(id) === true) return true;
    return (this.#get(id)?.revision ?? this.#machine.recent.lastRevisionOf(id)) > revision;
  }

  #live(id: string): SessionRecord | null {
    const record = this.#get(id);
    if (record === undefined) return null;
    if (isLive(record, this.nowMs)) return record;
    this.expired ??= { ids: [], isAheadOfLog: false };
    this.expired.ids.push(id);
    this.expired.isAheadOfLog ||= isLive(record, this.#machine.logTimeMs);
    return null;
  }

  #count(record: SessionRecord): void {
    const isFirstRead = this.#accesses.isFirstRead(record);
    this.hasFirstRead ||= isFirstRead;
    if (isFirstRead && this.onFirstRead !== undefined) this.onFirstRead(record);
    else if (this.leader?.whenKept !== undefined)
      this.leader.whenKept(this.#accesses.deferredCount(record, this.nowMs));
    else if (isFirstRead || !this.isCounted) {
      if (this.tentative === undefined) this.#accesses.count(record, this.nowMs);
      else this.tentative.counts.push(this.#accesses.deferredCount(record, this.nowMs));
    }
    this.readBytes += record.sizeBytes;
  }

  /** Can fail, because the session's read counts may have to be loaded from the engine. */
  #metadataOf(record: SessionRecord): SessionMetadata {
    try {
      return metadataOf(record);
    } catch (error) {
      throw new RequestError(asFailure(error));
    }
  }

  #readPage(id: string): Uint8Array | undefined {
    try {
      const page = (this.#overlay ?? this.#machine).readPage(id);
      this.readBytes += page?.length ?? 0;
      return page;
    } catch (error) {
      throw new RequestError(asFailure(error));
    }
  }

  #get(id: string): SessionRecord | undefined {
    this.tentative?.ids.push(id);
    try {
      const record = (this.#overlay ?? this.#machine).get(id);
      if (this.tentative && record && mayHaveExpired(record, this.nowMs)) this.tentative.mayHaveExpired = true;
      return record;
    } catch (error) {
      throw new RequestError(asFailure(error));
    }
  }
}
