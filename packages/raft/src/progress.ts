import type { Inflights } from './inflights.ts';
import type { LogIndex } from './types.ts';

/**
 * Replication mode for a peer: one append at a time until the match index is found (probe), pipelined up to the
 * in-flight limit (replicate), or paused during a snapshot transfer (snapshot).
 */
export type ProgressState = 'StateProbe' | 'StateReplicate' | 'StateSnapshot';

/** The leader's view of a peer's replication progress. Invariant: 0 <= match < next. */
export class Progress {
  /** Highest index known to be durable in the peer's log. */
  match: LogIndex = 0;
  /** The next entry to send. */
  next: LogIndex;
  state: ProgressState = 'StateProbe';
  readonly isLearner: boolean;
  /** Whether the peer has responded since the last quorum check. */
  recentActive = false;
  /** The value of `recentActive` at the last quorum check. */
  #wasActive = false;
  /** Appends are paused until the peer responds to an append or a heartbeat. */
  isFlowPaused = false;
  /** A large append sent in `StateProbe` may still be in transit, so further probes carry no entries. */
  hasLargeProbe = false;
  /** Index of the snapshot in flight, or 0. */
  pendingSnapshot: LogIndex = 0;
  readonly inflights: Inflights;
  /** The commit index last sent to the peer, kept to avoid redundant empty appends. */
  #sentCommit: LogIndex = 0;

  constructor(next: LogIndex, isLearner: boolean, inflights: Inflights) {
    this.next = next;
    this.isLearner = isLearner;
    this.inflights = inflights;
  }

  /** Returns a copy with the given voter or learner role, or this object if the role is unchanged. */
  withRole(isLearner: boolean): Progress {
    if (this.isLearner === isLearner) return this;
    const changed = new Progress(this.next, isLearner, this.inflights);
    changed.match = this.match;
    changed.state = this.state;
    changed.recentActive = this.recentActive;
    changed.#wasActive = this.#wasActive;
    changed.isFlowPaused = this.isFlowPaused;
    changed.hasLargeProbe = this.hasLargeProbe;
    changed.pendingSnapshot = this.pendingSnapshot;
    changed.#sentCommit = this.#sentCommit;
    return changed;
  }

  /** Whether the peer is active. Remains true for one to two election timeouts after its last response. */
  get isHeard(): boolean {
    return this.recentActive || this.#wasActive;
  }

  /** Starts a new quorum check period. A peer that stays silent throughout it becomes inactive. */
  beginPeriod(): void {
    this.#wasActive = this.recentActive;
    this.recentActive = false;
  }

  get isPaused(): boolean {
    return this.state === 'StateSnapshot' || this.isFlowPaused;
  }

  becomeProbe(): void {
    // After a snapshot was sent, probe from its index, which may be beyond the last index that the peer acknowledged.
    const base = this.state === 'StateSnapshot' ? Math.max(this.match, this.pendingSnapshot) : this.match;
    this.#reset('StateProbe');
    this.#moveNextTo(base + 1);
  }

  becomeReplicate(): void {
    this.#reset('StateReplicate');
    this.next = this.match + 1;
  }

  becomeSnapshot(index: LogIndex): void {
    this.#reset('StateSnapshot');
    this.pendingSnapshot = index;
    this.next = index + 1;
    this.#sentCommit = index;
  }

  sentEntries(count: number, sizeBytes: number): void {
    if (this.state === 'StateReplicate') {
      if (count > 0) {
        this.next += count;
        this.inflights.add(this.next - 1, sizeBytes);
      }
      this.isFlowPaused = this.inflights.isFull;
    } else if (count > 0) {
      this.isFlowPaused = true;
    }
  }

  sentCommit(commit: LogIndex): void {
    this.#sentCommit = commit;
  }

  /** Whether an empty append would advance the peer's commit index. */
  canBumpCommit(commit: LogIndex): boolean {
    return commit > this.#sentCommit && this.#sentCommit < this.next - 1;
  }

  /** Records an acknowledgement up to `index`. Returns false if it is outdated. */
  maybeUpdate(index: LogIndex): boolean {
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    this.isFlowPaused = false;
    return true;
  }

  /**
   * Handles a rejected append whose previous index was `rejected`. `matchHint` is the last index at which the logs may
   * match. Returns false if the rejection is outdated.
   */
  maybeDecreaseTo(rejected: LogIndex, matchHint: LogIndex): boolean {
    if (this.state === 'StateReplicate') {
      if (rejected <= this.match) return false;
      this.#moveNextTo(this.match + 1);
      return true;
    }
    if (this.next - 1 !== rejected) return false;
    this.#moveNextTo(Math.max(Math.min(rejected, matchHint + 1), this.match + 1));
    this.isFlowPaused = false;
    return true;
  }

  save() {
    const { match, next, state, isLearner, recentActive, isFlowPaused, hasLargeProbe, pendingSnapshot } = this;
    const extra = { wasActive: this.#wasActive, sentCommit: this.#sentCommit, inflights: this.inflights.save() };
    return { match, next, state, isLearner, recentActive, isFlowPaused, hasLargeProbe, pendingSnapshot, ...extra };
  }

  static load(saved: ReturnType<Progress['save']>, inflights: Inflights): Progress {
    inflights.load(saved.inflights);
    const progress = new Progress(saved.next, saved.isLearner, inflights);
    progress.match = saved.match;
    progress.state = saved.state;
    progress.recentActive = saved.recentActive;
    progress.#wasActive = saved.wasActive;
    progress.isFlowPaused = saved.isFlowPaused;
    progress.hasLargeProbe = saved.hasLargeProbe;
    progress.pendingSnapshot = saved.pendingSnapshot;
    progress.#sentCommit = saved.sentCommit;
    return progress;
  }

  #moveNextTo(next: LogIndex): void {
    this.next = next;
    this.#sentCommit = Math.min(this.#sentCommit, next - 1);
  }

  #reset(state: ProgressState): void {
    this.state = state;
    this.isFlowPaused = false;
    this.hasLargeProbe = false;
    this.pendingSnapshot = 0;
    this.inflights.reset();
  }
}
