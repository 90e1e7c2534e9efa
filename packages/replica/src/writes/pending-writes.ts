import { Threshold, TransientMap } from '@holdfast/base';
import { changedIdsOf, decodeBatch, decodeCommandBody, HASHED_LENGTH_MAX, isRequestError } from '@holdfast/protocol';
import type { LogIndex, RawNode } from '@holdfast/raft';

/**
 * An entry above this size is not decoded to find its keys, so `execute` requests wait until it is applied. That bounds
 * both the decoding time and the size of their unapplied effects.
 */
const trackedEntryBytes = new Threshold('replica.trackedEntryBytes', 262_144, [256, 4_096]);

interface PendingEntry {
  readonly index: LogIndex;
  readonly payload: Uint8Array;
  /** Empty until the entry is decoded. */
  readonly keys: string[];
}

/**
 * The keys that the leader's unapplied entries may change. An entry whose keys are unknown is a barrier: no `execute`
 * request runs until it is applied. Entries not passed to `add`, such as membership changes and those of earlier terms,
 * are barriers.
 *
 * Entries are decoded only when a request is about to be executed, so other traffic does not pay for it.
 */
export class PendingWrites {
  /** The highest timestamp of the decoded entries. */
  timeMs = 0;
  readonly #raft: Pick<RawNode, 'term' | 'lastIndex'>;
  #entries: PendingEntry[] = [];
  readonly #lastIndexByKey = new TransientMap<string, LogIndex>();
  #term = 0;
  /** Every entry up to this index is applied, is in `#entries`, or is at or before `#barrierIndex`. */
  #knownIndex = 0;
  #decodedIndex = 0;
  #barrierIndex = 0;

  constructor(raft: Pick<RawNode, 'term' | 'lastIndex'>) {
    this.#raft = raft;
  }

  /** Call right after this leader has appended the batch. */
  add(payload: Uint8Array): void {
    const index = this.#raft.lastIndex;
    this.#skipTo(index - 1);
    this.#entries.push({ index, payload, keys: [] });
    this.#knownIndex = index;
  }

  release(appliedIndex: LogIndex): void {
    for (let entry = this.#entries[0]; entry !== undefined && entry.index <= appliedIndex; entry = this.#entries[0]) {
      for (const key of entry.keys) if (this.#lastIndexByKey.get(key) === entry.index) this.#lastIndexByKey.delete(key);
      this.#entries.shift();
    }
  }

  clear(): void {
    if (this.#term === 0) return;
    this.#entries = [];
    this.#lastIndexByKey.clear();
    this.#term = 0;
    this.#knownIndex = 0;
    this.#decodedIndex = 0;
    this.#barrierIndex = 0;
    this.timeMs = 0;
  }

  /** Decodes the new entries. Returns false if an unapplied entry has unknown keys, so `lastIndexOf` is incomplete. */
  update(appliedIndex: LogIndex): boolean {
    this.#skipTo(this.#raft.lastIndex);
    this.release(appliedIndex);
    for (const entry of this.#entries) {
      if (this.#barrierIndex > appliedIndex) break;
      if (entry.index <= this.#decodedIndex) continue;
      this.#decodedIndex = entry.index;
      if (!this.#decode(entry)) this.#barrierIndex = entry.index;
    }
    return this.#barrierIndex <= appliedIndex;
  }

  /** The index of the last unapplied entry that may change the key `id`; 0 if there is none. */
  lastIndexOf(id: string): LogIndex {
    return this.#lastIndexByKey.get(keyOf(id)) ?? 0;
  }

  #skipTo(index: LogIndex): void {
    if (this.#term !== this.#raft.term) this.clear();
    this.#term = this.#raft.term;
    if (index > this.#knownIndex) this.#barrierIndex = index;
    this.#knownIndex = index;
  }

  #decode({ index, payload, keys }: PendingEntry): boolean {
    if (trackedEntryBytes.isExceededBy(payload.length)) return false;
    try {
      const { header, commands } = decodeBatch(payload);
      this.timeMs = Math.max(this.timeMs, header.timeMs);
      for (const { operationCode, body } of commands) {
        const ids = changedIdsOf(decodeCommandBody(operationCode, body));
        if (ids === undefined) return false;
        for (const id of ids) {
          keys.push(keyOf(id));
          this.#lastIndexByKey.set(keyOf(id), index);
        }
      }
      return true;
    } catch (error) {
      if (isRequestError(error)) return false;
      throw error;
    }
  }
}

/** Truncates a very long ID. A collision is harmless: it only makes a request wait needlessly. */
function keyOf(id: string): string {
  return id.length > HASHED_LENGTH_MAX ? id.slice(0, HASHED_LENGTH_MAX) : id;
}
