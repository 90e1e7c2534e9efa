import type { LogIndex, NodeId } from './types.ts';

/** A read that waits for confirmation of leadership. */
export interface ReadRequest {
  readonly from: NodeId;
  /** An ID that the requester chooses anew for each attempt at the read. */
  readonly context: number;
}

export interface Round {
  readonly id: number;
  /** Undefined for a round that only extends the lease. */
  readonly request: ReadRequest | undefined;
  /** The commit index when the request arrived, which the read must observe. */
  readonly index: LogIndex;
  /** Once a quorum confirms this round, the lease lasts until this time. Undefined if the round grants no lease. */
  readonly leaseEnd: number | undefined;
}

/** Read requests beyond this many are dropped. The driver batches reads, so only overload reaches this limit. */
const PENDING_MAX = 4_096;

/**
 * The leader's open read rounds (ReadIndex, thesis §6.4). Each request opens a round with an increasing, never reused
 * ID. Heartbeats carry the newest ID, and a response confirms that round and all earlier ones. A late or duplicate
 * response carries an old ID, so it cannot confirm a newer round (etcd#20418).
 */
export class ReadRequests {
  #nextRound = 1;
  #rounds: Round[] = [];
  /** The newest round that each peer has confirmed. */
  readonly #acks = new Map<NodeId, number>();
  /** The peers whose responses formed the last round's quorum. */
  #quickest: readonly NodeId[] = [];
  /** Requests that arrived before the leader's first commit in its term, when its commit index was unreliable. */
  #postponed: ReadRequest[] = [];

  /** The ID of the newest unconfirmed ReadIndex round, or 0. Heartbeats carry it. */
  get lastRound(): number {
    return this.#rounds.at(-1)?.id ?? 0;
  }

  /** Queues a read until the leader's first commit in its term. A full queue drops it, and its sender retries. */
  postpone(request: ReadRequest): void {
    if (this.#postponed.length < PENDING_MAX) this.#postponed.push(request);
  }

  takePostponed(): readonly ReadRequest[] {
    const postponed = this.#postponed;
    this.#postponed = [];
    return postponed;
  }

  /** Starts a ReadIndex round. If too many are pending, it returns false and drops the request, whose sender retries. */
  open(request: ReadRequest | undefined, index: LogIndex, leaseEnd: number | undefined): boolean {
    if (this.#rounds.length >= PENDING_MAX) return false;
    this.#rounds.push({ id: this.#nextRound, request, index, leaseEnd });
    this.#nextRound += 1;
    return true;
  }

  acknowledge(from: NodeId, round: number): void {
    // Ignore IDs that were never issued. IDs from earlier terms are harmless, being below all open rounds.
    if (round < this.#nextRound && round > (this.#acks.get(from) ?? 0)) this.#acks.set(from, round);
  }

  acknowledgedBy(id: NodeId): number | undefined {
    return this.#acks.get(id);
  }

  get quickest(): readonly NodeId[] {
    return this.#quickest;
  }

  /** Removes and returns all rounds up to `confirmed`. */
  advance(confirmed: number): readonly Round[] {
    const done = this.#rounds.filter(({ id }) => id <= confirmed);
    if (done.length > 0) {
      this.#rounds = this.#rounds.slice(done.length);
      this.#quickest = [...this.#acks].filter(([, round]) => round >= confirmed).map(([id]) => id);
    }
    return done;
  }

  /** Drops all pending reads after a change of role or term. Round IDs keep increasing. */
  reset(): void {
    this.#rounds = [];
    this.#acks.clear();
    this.#postponed = [];
    this.#quickest = [];
  }

  save() {
    return {
      nextRound: this.#nextRound,
      rounds: this.#rounds.slice(),
      acks: [...this.#acks].sort(([a], [b]) => a - b),
      postponed: this.#postponed.slice(),
      quickest: this.#quickest,
    };
  }

  load({ nextRound, rounds, acks, postponed, quickest }: ReturnType<ReadRequests['save']>): void {
    this.reset();
    this.#nextRound = nextRound;
    this.#rounds.push(...rounds);
    for (const [id, round] of acks) this.#acks.set(id, round);
    this.#postponed.push(...postponed);
    this.#quickest = quickest;
  }
}
