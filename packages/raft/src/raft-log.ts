import { entriesSizeBytes, limitSize } from './entry-size.ts';
import type { Entry, LogIndex, LogView, SnapshotMeta, Term } from './types.ts';
import { Unstable } from './unstable.ts';

export interface RaftLogOptions {
  readonly view: LogView;
  readonly applied: LogIndex;
  /** Limit on the entries that were passed to the state machine and are not yet applied. */
  readonly applyingBytesMax: number;
}

/** The whole Raft log: the durable entries in {@link LogView}, followed by those not yet durable (`unstable`). */
export class RaftLog {
  readonly #view: LogView;
  readonly unstable: Unstable;
  committed: LogIndex;
  /** The last index passed to the state machine. */
  #applying: LogIndex;
  applied: LogIndex;
  readonly #applyingBytesMax: number;
  #applyingBytes = 0;
  #isApplyingPaused = false;

  constructor({ view, applied, applyingBytesMax }: RaftLogOptions) {
    this.#view = view;
    this.unstable = new Unstable(view.lastIndex() + 1);
    this.committed = view.firstIndex() - 1;
    this.applied = Math.max(this.committed, applied);
    this.#applying = this.applied;
    this.#applyingBytesMax = applyingBytesMax;
  }

  firstIndex(): LogIndex {
    return this.unstable.firstIndex() ?? this.#view.firstIndex();
  }

  lastIndex(): LogIndex {
    return this.unstable.lastIndex() ?? this.#view.lastIndex();
  }

  lastTerm(): Term {
    return this.term(this.lastIndex()) ?? 0;
  }

  /** Undefined when the entry is compacted away or not there yet. */
  term(index: LogIndex): Term | undefined {
    const unstable = this.unstable.term(index);
    if (unstable !== undefined) return unstable;
    if (index + 1 < this.firstIndex() || index > this.lastIndex()) return undefined;
    return this.#view.term(index);
  }

  matchTerm(index: LogIndex, term: Term): boolean {
    return this.term(index) === term;
  }

  /** Whether a log with this last entry is at least as up to date as the local log (Raft thesis §3.6.1). */
  isUpToDate(lastTerm: Term, lastIndex: LogIndex): boolean {
    const ownTerm = this.lastTerm();
    return lastTerm > ownTerm || (lastTerm === ownTerm && lastIndex >= this.lastIndex());
  }

  /**
   * Appends a leader's entries after `previous`.
   * @returns the index of the last new entry, or undefined if the log does not match at `previous`
   */
  maybeAppend(
    previous: { term: Term; index: LogIndex },
    entries: readonly Entry[],
    leaderCommit: LogIndex,
  ): LogIndex | undefined {
    if (!this.matchTerm(previous.index, previous.term)) return undefined;
    const lastNew = previous.index + entries.length;
    const conflict = entries.findIndex(({ index, term }) => !this.matchTerm(index, term));
    const firstNew = entries[conflict];
    if (firstNew !== undefined) {
      if (firstNew.index <= this.committed) {
        throw new Error(`entry ${firstNew.index} conflicts with committed entry (committed index ${this.committed})`);
      }
      this.append(conflict === 0 ? entries : entries.slice(conflict));
    }
    // Commit only entries that this append has shown to match, even if the leader has committed more.
    this.commitTo(Math.min(leaderCommit, lastNew));
    return lastNew;
  }

  append(entries: readonly Entry[]): LogIndex {
    const first = entries[0];
    if (first !== undefined && first.index - 1 < this.committed) {
      throw new Error(`append at ${first.index} would replace committed entries (committed index ${this.committed})`);
    }
    this.unstable.append(entries);
    return this.lastIndex();
  }

  /**
   * Finds the last entry at or before `index` whose term is at most `term`. If a peer's entry at `index` has `term`,
   * the two logs cannot match beyond the entry found. The returned term is 0 if the entry was compacted.
   */
  findConflictByTerm(index: LogIndex, term: Term): { index: LogIndex; term: Term } {
    for (let candidate = index; candidate > 0; candidate -= 1) {
      const ownTerm = this.term(candidate);
      if (ownTerm === undefined) return { index: candidate, term: 0 };
      if (ownTerm <= term) return { index: candidate, term: ownTerm };
    }
    return { index: 0, term: 0 };
  }

  commitTo(index: LogIndex): void {
    if (index <= this.committed) return;
    if (index > this.lastIndex()) {
      throw new Error(
        `commit index ${index} is beyond the last entry ${this.lastIndex()}: was the log damaged, cut or lost?`,
      );
    }
    this.committed = index;
  }

  /** Commits `index` if its entry has `term`. A leader counts replicas only for its own term's entries (thesis §3.6.2). */
  maybeCommit(index: LogIndex, term: Term): boolean {
    if (index <= this.committed || term === 0 || !this.matchTerm(index, term)) return false;
    this.commitTo(index);
    return true;
  }

  hasNextCommitted(allowUnstable: boolean): boolean {
    if (this.#isApplyingPaused || this.unstable.snapshot !== undefined) return false;
    return this.#applying < this.#maxAppliable(allowUnstable);
  }

  nextCommitted(allowUnstable: boolean): readonly Entry[] {
    if (!this.hasNextCommitted(allowUnstable)) return [];
    const high = this.#maxAppliable(allowUnstable) + 1;
    return this.slice(this.#applying + 1, high, this.#applyingBytesMax - this.#applyingBytes) ?? [];
  }

  /** Entries up to `index` were handed out to be applied. */
  acceptApplying(index: LogIndex, sizeBytes: number, allowUnstable: boolean): void {
    this.#applying = index;
    this.#applyingBytes += sizeBytes;
    this.#isApplyingPaused = this.#applyingBytes >= this.#applyingBytesMax || index < this.#maxAppliable(allowUnstable);
  }

  appliedTo(index: LogIndex, sizeBytes: number): void {
    if (index > this.committed || index < this.applied) {
      throw new Error(`applied index ${index} is out of range [${this.applied}, ${this.committed}]`);
    }
    this.applied = index;
    this.#applying = Math.max(this.#applying, index);
    this.#applyingBytes = Math.max(0, this.#applyingBytes - sizeBytes);
    this.#isApplyingPaused = this.#applyingBytes >= this.#applyingBytesMax;
  }

  restore(snapshot: SnapshotMeta): void {
    this.committed = snapshot.index;
    this.unstable.restore(snapshot);
  }

  /** The newest snapshot that can be sent to a follower, if any. */
  snapshot(): SnapshotMeta | undefined {
    return this.unstable.snapshot ?? this.#view.snapshot();
  }

  /** Entries from `low` on; undefined when they are compacted away. */
  entries(low: LogIndex, sizeBytesMax: number): readonly Entry[] | undefined {
    return low > this.lastIndex() ? [] : this.slice(low, this.lastIndex() + 1, sizeBytesMax);
  }

  /** The entries in [`low`, `high`), limited by `sizeBytesMax`. Undefined if they were compacted. */
  slice(low: LogIndex, high: LogIndex, sizeBytesMax: number): readonly Entry[] | undefined {
    if (low < this.firstIndex()) return undefined;
    if (low >= high) return [];
    const { offset } = this.unstable;
    if (low >= offset) return limitSize(this.unstable.slice(low, high), sizeBytesMax);
    const cut = Math.min(high, offset);
    const stable = this.#view.entries(low, cut, sizeBytesMax);
    if (stable === undefined || high <= offset || stable.length < cut - low) return stable;
    const leftBytes = sizeBytesMax - entriesSizeBytes(stable);
    if (leftBytes <= 0) return stable;
    const unstable = limitSize(this.unstable.slice(offset, high), leftBytes);
    if (unstable.length === 1 && entriesSizeBytes(unstable) > leftBytes) return stable;
    return stable.concat(unstable);
  }

  /** Returns this object's state as plain data, without the durable entries in the `LogView`. */
  save() {
    return {
      unstable: this.unstable.save(),
      committed: this.committed,
      applied: this.applied,
      applying: this.#applying,
      applyingBytes: this.#applyingBytes,
      isApplyingPaused: this.#isApplyingPaused,
    };
  }

  load(saved: ReturnType<RaftLog['save']>): void {
    this.unstable.load(saved.unstable);
    this.committed = saved.committed;
    this.applied = saved.applied;
    this.#applying = saved.applying;
    this.#applyingBytes = saved.applyingBytes;
    this.#isApplyingPaused = saved.isApplyingPaused;
  }

  #maxAppliable(allowUnstable: boolean): LogIndex {
    return allowUnstable ? this.committed : Math.min(this.committed, this.unstable.offset - 1);
  }
}
