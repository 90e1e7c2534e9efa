import type { ConfState, Entry, LogIndex, LogView, Message, NodeId, SnapshotMeta, Term } from '@holdfast/raft';

/** The index and term that precede the first entry of every log. */
export const base = { index: 1, term: 1 } as const;

/**
 * One node's disk contents, immutable. The commit index is omitted: Raft does not require it to be stored, and losing
 * it at every restart is the stricter test.
 */
export class StableLog implements LogView {
  readonly durableTerm: Term;
  readonly durableVote: NodeId;
  readonly held: readonly Entry[];
  readonly #conf: ConfState;

  constructor(conf: ConfState, term: Term = base.term, vote: NodeId = 0, all: readonly Entry[] = []) {
    this.#conf = conf;
    this.durableTerm = term;
    this.durableVote = vote;
    this.held = all;
  }

  initialState() {
    return { hardState: { term: this.durableTerm, vote: this.durableVote, commit: base.index }, conf: this.#conf };
  }

  firstIndex(): LogIndex {
    return base.index + 1;
  }

  lastIndex(): LogIndex {
    return base.index + this.held.length;
  }

  term(index: LogIndex): Term | undefined {
    return index === base.index ? base.term : this.held[index - this.firstIndex()]?.term;
  }

  entries(low: LogIndex, high: LogIndex, sizeBytesMax: number): readonly Entry[] | undefined {
    if (low < this.firstIndex()) return undefined;
    const from = low - this.firstIndex();
    // `ONE_ENTRY` yields a single entry. Any other size limit is larger than a whole explored log, so it is ignored.
    return this.held.slice(from, sizeBytesMax === ONE_ENTRY ? from + 1 : high - this.firstIndex());
  }

  snapshot(): SnapshotMeta | undefined {
    return undefined;
  }

  /** Returns the disk after one atomic write. */
  write({ term, vote, entries }: Message): StableLog {
    const first = entries[0]?.index;
    const all = first === undefined ? this.held : [...this.held.slice(0, first - this.firstIndex()), ...entries];
    return term === 0
      ? new StableLog(this.#conf, this.durableTerm, this.durableVote, all)
      : new StableLog(this.#conf, term, vote, all);
  }
}

/** A value of `sizeBytesMax` that makes `entries` return a single entry. */
export const ONE_ENTRY = 1;
