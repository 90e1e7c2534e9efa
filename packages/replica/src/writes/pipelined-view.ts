import { Threshold } from '@holdfast/base';
import {
  type Collection,
  type CollectionKind,
  IdMap,
  type KeyRead,
  type LeaderView,
  type StateView,
  type ViewedSession,
} from '@holdfast/protocol';
import type { LogIndex } from '@holdfast/raft';
import type { Overlay } from '@holdfast/sessions';
import type { MachineView } from '../reads/machine-view.ts';
import type { PendingWrites } from './pending-writes.ts';

/**
 * Limits a request's read set, which every replica checks for changes before applying the request's writes. A request
 * that exceeds the limit is rerun on a fully applied log.
 */
const readSetBytes = new Threshold('replica.readSetBytes', 32_768, [64, 512]);
const READ_OVERHEAD_BYTES = 64;

/** A special `awaitedIndex`: the request must wait, with other proposals held back, until the whole log is applied. */
export const WHOLE_LOG = Number.POSITIVE_INFINITY;

/** The state as requests see it while earlier entries are unapplied. It records what they read, and finds conflicts. */
export class PipelinedView implements StateView {
  readonly nowMs: number;
  readonly wallOffsetMs: number;
  readonly leader: LeaderView;
  /** Above 0 after a conflict: the result is void, and the request must wait until this index is applied. */
  awaitedIndex: LogIndex = 0;
  readonly #view: MachineView;
  readonly #overlay: Overlay;
  readonly #pending: PendingWrites;
  readonly #appliedRevision: number;
  #reads = new IdMap<KeyRead>();
  #readBytes = 0;

  constructor(view: MachineView, leader: LeaderView, overlay: Overlay, pending: PendingWrites) {
    this.nowMs = view.nowMs;
    this.wallOffsetMs = view.wallOffsetMs;
    this.#view = view;
    this.#overlay = overlay;
    this.#pending = pending;
    this.#appliedRevision = overlay.revision;
    this.leader = {
      ...leader,
      isPending: (id) => this.#isPending(id),
      listIds: (prefix) => {
        this.#await(WHOLE_LOG);
        return leader.listIds(prefix);
      },
      refuseQuota: (operations) => {
        const refusal = leader.refuseQuota?.(operations);
        // Retry once the whole log is applied, because an unapplied deletion may free enough of the quota.
        if (refusal !== undefined) this.#await(WHOLE_LOG);
        return refusal;
      },
    };
  }

  /** Reading the store's revision makes a request wait for all unapplied entries, which raise it by an unknown amount. */
  get revision(): number {
    this.#await(WHOLE_LOG);
    return this.#view.revision;
  }

  begin(): void {
    this.awaitedIndex = 0;
    this.#reads = new IdMap();
    this.#readBytes = 0;
  }

  /** The current request's read set: the keys that it has read from the applied state. */
  get reads(): KeyRead[] {
    return Array.from(this.#reads, ([, read]) => read);
  }

  read(id: string, withData: boolean, isAccess = withData): ViewedSession | null {
    const { changed } = this.#overlay;
    this.#isPending(id);
    // An access raises the session's access count, which identifies the session by its `createdRevision`. That
    // revision is not final until the session's creation is applied, so the request must wait.
    if (isAccess && (changed.get(id)?.createdRevision ?? 0) > this.#appliedRevision) this.#await(WHOLE_LOG);
    const found = this.#view.read(id, withData, isAccess);
    if (changed.has(id) || this.#reads.has(id)) return found;
    this.#reads.set(id, {
      id,
      revision: found?.metadata.revision ?? null,
      expiresAt: found?.metadata.expiresAt ?? null,
    });
    this.#readBytes += READ_OVERHEAD_BYTES + id.length;
    if (readSetBytes.isExceededBy(this.#readBytes)) this.#await(WHOLE_LOG);
    return found;
  }

  newCollection(kind: CollectionKind): Collection {
    return this.#view.newCollection(kind);
  }

  wasWrittenAfter(id: string, revision: number): boolean {
    this.read(id, false);
    return this.#view.wasWrittenAfter(id, revision);
  }

  #isPending(id: string): boolean {
    const index = this.#pending.lastIndexOf(id);
    if (index > 0) this.#await(index);
    return index > 0;
  }

  #await(index: LogIndex): void {
    this.awaitedIndex = Math.max(this.awaitedIndex, index);
  }
}
