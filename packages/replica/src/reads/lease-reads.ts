import { Threshold } from '@holdfast/base';
import type { Meters } from '@holdfast/monitoring';
import type { Failure } from '@holdfast/protocol';
import type { Term } from '@holdfast/raft';
import type { Core } from '../core.ts';
import type { Sequencer } from '../writes/sequencer.ts';
import { type ReadRounds, type ReadRoundsPorts, readsSession, sessionIdsOf, type WaitingRead } from './read-rounds.ts';

/** With more unapplied entries than this, reads ask the leader, because finding those entries' keys would take too long. */
const unappliedMax = new Threshold('replica.leaseUnappliedMax', 64, [0, 1]);

export interface LeaseReadsPorts extends Core, Pick<ReadRoundsPorts, 'appliedIndex' | 'serve' | 'prepare'> {
  readonly isEnabled: boolean;
  readonly rounds: ReadRounds;
  readonly sequencer: Pick<Sequencer, 'pending' | 'slices'>;
  readonly meters: Pick<Meters, 'leaseReads' | 'confirmedReads'>;
}

/**
 * The way in for linearizable reads. Serves reads of keys without a ReadIndex round while this node holds a lease, and
 * passes all others to `ReadRounds`.
 *
 * Under a lease, this node's log has every committed entry, but it may not know which are committed. So the applied
 * state is current for exactly those keys that no unapplied entry may change. A read is checked again when it runs,
 * because only then are its keys and their expiry known.
 */
export class LeaseReads {
  readonly #ports: LeaseReadsPorts;
  #waiting: WaitingRead[] = [];
  #closed: Failure | undefined;

  constructor(ports: LeaseReadsPorts) {
    this.#ports = ports;
  }

  submit(read: WaitingRead): void {
    const { isEnabled, rounds, driver } = this.#ports;
    if (!readsKeys(read)) rounds.submit(read);
    else if (!isEnabled) this.askLeader(read);
    else if (this.#waiting.push(read) === 1) driver.wake();
  }

  /** Serves the reads of this turn of the event loop. The lease is checked after they arrived, so a later pause is harmless. */
  flush(): void {
    if (this.#waiting.length === 0) return;
    const { raft, sequencer, clusterClock, prepare, serve } = this.#ports;
    const reads = this.#waiting;
    this.#waiting = [];
    raft.useLease();
    if (raft.isLeader && reads.some(readsSession)) sequencer.slices.noteInteractive();
    const state = this.#state();
    const covered: WaitingRead[] = [];
    for (const read of reads) {
      const isPending = sessionIdsOf(read.query)?.some((id) => !this.isCurrent(id, raft.term)) === true;
      if (state === 'unknown' || isPending) this.askLeader(read);
      else covered.push({ ...read, leaseTerm: raft.term });
    }
    // The leader may have treated a session as expired at the time of an entry that is still unapplied here.
    const nowMs = Math.max(clusterClock.nowMs(), state === 'pending' ? sequencer.pending.timeMs : 0);
    prepare?.(covered);
    for (const read of covered) serve(read, nowMs);
  }

  /** Whether a read that the lease covered in `term` may use this key's applied state. */
  isCurrent(id: string, term: Term): boolean {
    const { raft, sequencer, appliedIndex } = this.#ports;
    return raft.term === term && sequencer.pending.lastIndexOf(id) <= appliedIndex();
  }

  count(): void {
    this.#ports.meters.leaseReads += 1;
  }

  askLeader(read: WaitingRead): void {
    this.#ports.meters.confirmedReads += 1;
    if (this.#closed !== undefined) read.target.fail(read.number, this.#closed);
    else this.#ports.rounds.submit(read.leaseTerm === undefined ? read : { ...read, leaseTerm: undefined });
  }

  close(failure: Failure): void {
    this.#closed = failure;
    for (const read of this.#waiting.splice(0)) read.target.fail(read.number, failure);
    this.#ports.rounds.close(failure);
  }

  /** `pending` means that the applied state is current except for the keys in `PendingWrites`. */
  #state(): 'current' | 'pending' | 'unknown' {
    const { raft, sequencer, appliedIndex } = this.#ports;
    const [index, applied] = [raft.leaseReadIndex, appliedIndex()];
    if (index === undefined || applied < 0) return 'unknown';
    if (applied >= index) return 'current';
    if (unappliedMax.isExceededBy(raft.lastIndex - applied)) return 'unknown';
    return sequencer.pending.update(applied) ? 'pending' : 'unknown';
  }
}

/** False for a read of an index or of the cluster's settings, and for a node's or proxy's own polling. */
function readsKeys({ query }: WaitingRead): boolean {
  return sessionIdsOf(query) !== undefined || (query.type === 'view' && query.commands > 0);
}
