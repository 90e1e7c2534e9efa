import {
  type Collection,
  type CollectionKind,
  collectionPageBytes,
  type LeaderView,
  passingCopy,
  RequestError,
  type StateView,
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
import type { ReadCounter } from '../upkeep/read-counter.ts';
import { asFailure } from './read-failures.ts';

/** The applied state, and on the leader the overlay on top of it. */
export class MachineView implements StateView {
  readonly nowMs: number;
  leader?: LeaderView;
  /** A session was reported absent that has expired by `nowMs`, but not yet by log time. */
  isAheadOfLog = false;
  /** Of the values and pages that were read. */
  readBytes = 0;
  /** See `ReadCounter.isFirstRead`. */
  hasFirstRead = false;
  /** The query runs a second time. Only sessions that are new since then are counted. */
  isCounted = false;
  readonly #machine: SessionMachine;
  readonly #accesses: ReadCounter;
  readonly #overlay: Overlay | undefined;

  constructor(machine: SessionMachine, accesses: ReadCounter, nowMs: number, overlay?: Overlay) {
    this.#machine = machine;
    this.#accesses = accesses;
    this.nowMs = nowMs;
    this.#overlay = overlay;
  }

  get revision(): number {
    return (this.#overlay ?? this.#machine).revision;
  }

  read(id: string, withData: boolean): ViewedSession | null {
    const record = this.#get(id);
    if (record === undefined) return null;
    if (!isLive(record, this.nowMs)) {
      this.isAheadOfLog ||= isLive(record, this.#machine.logTimeMs);
      return null;
    }
    if (withData) {
      const isFirstRead = this.#accesses.isFirstRead(record);
      this.hasFirstRead ||= isFirstRead;
      if (isFirstRead || !this.isCounted) this.#accesses.count(record, this.nowMs);
    }
    const metadata = metadataOf(record);
    if (withData) this.readBytes += record.data.length;
    if (record.collectionBytes === 0) return { metadata, data: withData ? passingCopy(record.data) : undefined };
    const collectionKind = collectionKindOf(record.data);
    if (!withData) return { metadata, data: undefined, collectionKind };
    const collection = openCollection(record.data, (pageId) => this.#readPage(pageId));
    return { metadata, data: undefined, collectionKind, collection };
  }

  newCollection(kind: CollectionKind): Collection {
    return newCollection(kind, collectionPageBytes.standard);
  }

  wasWrittenAfter(id: string, revision: number): boolean {
    if (this.#overlay?.changed.has(id) === true) return true;
    return (this.#get(id)?.revision ?? this.#machine.recent.lastRevisionOf(id)) > revision;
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
    try {
      return (this.#overlay ?? this.#machine).get(id);
    } catch (error) {
      throw new RequestError(asFailure(error));
    }
  }
}
