import { Threshold, TransientMap } from '@holdfast/base';
import { changedIdsOf, decodeBatch, decodeCommandBody, HASHED_LENGTH_MAX, isRequestError } from '@holdfast/protocol';
import type { Entry, LogIndex, RawNode } from '@holdfast/raft';

/**
 * An entry above this size is not decoded to find its keys, so `execute` requests wait until it is applied. That bounds
 * both the decoding time and the size of their unapplied effects.
 */
const trackedEntryBytes = new Threshold('replica.trackedEntryBytes', 262_144, [256, 4_096]);

interface PendingEntry {
  readonly index: LogIndex;
  readonly keys: readonly string[];
}

/**
 * The keys that this node's unapplied entries may change. The leader's `execute` requests and lease reads need not wait
 * for those entries, unless they read such a key. An entry whose keys are unknown is a barrier, which all must wait for.
 * Membership changes and the entries of earlier terms, which may yet be replaced, are barriers.
 *
 * Entries are decoded only when such a request or read is about to run, so other traffic does not pay for it.
 */
export class PendingWrites {
  /** The highest timestamp of the decoded entries. */
  timeMs = 0;
  readonly #raft: Pick<RawNode, 'term' | 'lastIndex' | 'entriesFrom'>;
  #entries: PendingEntry[] = [];
  readonly #lastIndexByKey = new TransientMap<string, LogIndex>();
  #term = 0;
  /** Every entry up to this index is applied, is in `#entries`, or is at `#barrierIndex`. */
  #decodedIndex = 0;
  #barrierIndex = 0;

  constructor(raft: Pick<RawNode, 'term' | 'lastIndex' | 'entriesFrom'>) {
    this.#raft = raft;
  }

  release(appliedIndex: LogIndex): void {
    for (let entry = this.#entries[0]; entry !== undefined && entry.index <= appliedIndex; entry = this.#entries[0]) {
      for (const key of entry.keys) if (this.#lastIndexByKey.get(key) === entry.index) this.#lastIndexByKey.delete(key);
      this.#entries.shift();
    }
  }

  /** Decodes the new entries. Returns false if an unapplied entry has unknown keys, so `lastIndexOf` is incomplete. */
  update(appliedIndex: LogIndex): boolean {
    const raft = this.#raft;
    if (this.#term !== raft.term) this.#beginTerm();
    this.release(appliedIndex);
    this.#decodedIndex = Math.max(this.#decodedIndex, appliedIndex);
    while (this.#barrierIndex <= appliedIndex && this.#decodedIndex < raft.lastIndex) {
      this.#decodedIndex += 1;
      const entry = raft.entriesFrom(this.#decodedIndex, 0)?.[0];
      if (entry === undefined || !this.#add(entry)) this.#barrierIndex = this.#decodedIndex;
    }
    return this.#barrierIndex <= appliedIndex;
  }

  /** The index of the last unapplied entry that may change the key `id`; 0 if there is none. */
  lastIndexOf(id: string): LogIndex {
    return this.#lastIndexByKey.get(keyOf(id)) ?? 0;
  }

  #beginTerm(): void {
    this.#entries = [];
    this.#lastIndexByKey.clear();
    this.#term = this.#raft.term;
    this.#decodedIndex = 0;
    this.#barrierIndex = 0;
    this.timeMs = 0;
  }

  /** Returns false if the entry's keys are unknown. */
  #add({ term, index, type, data }: Entry): boolean {
    if (term !== this.#term || type !== 'EntryNormal' || data.length === 0) return false;
    if (trackedEntryBytes.isExceededBy(data.length)) return false;
    const keys: string[] = [];
    this.#entries.push({ index, keys });
    try {
      const { header, commands } = decodeBatch(data);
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
