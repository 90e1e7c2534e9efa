import { Threshold } from '@holdfast/base';
import type { Failure, ReplyTarget, StateQuery, ViewQuery } from '@holdfast/protocol';

/** Limits the pending reads. Further reads are refused. */
const readsMax = new Threshold('replica.pendingReadsMax', 16_384, [2, 8]);
/** Limits the unconfirmed ReadIndex rounds. Reads that arrive meanwhile share the next round. */
const ROUNDS_IN_FLIGHT_MAX = 2;
/**
 * The minimum average gap between the starts of rounds, when more than `ROUNDS_IN_FLIGHT_MAX` are in flight. With
 * distant voters, rounds are slow, and that limit would delay even occasional reads. So up to
 * `SMALL_ROUNDS_IN_FLIGHT_MAX` rounds are allowed, as long as they average fewer than `READS_OF_LOAD` reads.
 */
const extraRoundMs = new Threshold('replica.extraReadRoundMs', 2, [0, 2]);
const SMALL_ROUNDS_IN_FLIGHT_MAX = 8;
/**
 * A round in flight with this many reads indicates load. The next round then waits until it has `READS_WORTH_A_ROUND`
 * reads, because a round costs the cluster as much as about thirty reads. It waits at most `GROW_MAX_MS` plus a tick.
 */
const READS_OF_LOAD = 3;
const READS_WORTH_A_ROUND = 32;
const GROW_MAX_MS = 10;
/** A round unconfirmed for this long is resent with a new ID. A late response to an earlier attempt still counts. */
const retryAfterMs = new Threshold('replica.readRetryMs', 1_000, [1, 200]);

/**
 * Added to the context ID of a round that reads no session, such as a proxy's poll for changes. The leader does not slow
 * down bulk work for such a round.
 */
const BACKGROUND = 2 ** 52;

export function isInteractiveRound(context: number): boolean {
  return context < BACKGROUND;
}

export type SessionQuery = Extract<StateQuery, { type: 'get' | 'meta' | 'touch-due' | 'read-members' }>;

export function isSessionQuery(query: WaitingRead['query']): query is SessionQuery {
  return query.type === 'get' || query.type === 'meta' || query.type === 'touch-due' || query.type === 'read-members';
}

/** The sessions that a query reads, if they are known before it runs. */
export function sessionIdsOf(query: WaitingRead['query']): readonly string[] | undefined {
  if (isSessionQuery(query)) return [query.id];
  return query.type === 'view' ? query.ids : undefined;
}

export function readsSession({ query }: WaitingRead): boolean {
  if (query.type === 'view') return query.ids !== undefined || query.isInteractive === true;
  return query.type === 'get' || query.type === 'meta' || query.type === 'touch-due';
}

/** A query that waits for its read index. */
export interface WaitingRead {
  readonly query: StateQuery | ViewQuery;
  readonly deadlineMs: number;
  readonly target: ReplyTarget;
  readonly number: number;
  /** The query has already run once, and raised the replicated access counts of its sessions. */
  readonly isCounted?: boolean;
  /** How often it has waited for the removal of expired sessions. */
  readonly removals?: number;
  /** Set if a lease covered the read in this term, unless it finds a key that is being written or about to expire. */
  readonly leaseTerm?: number | undefined;
}

interface Round {
  reads: WaitingRead[];
  sentAtMs: number;
  /** The context IDs of the round's retries. */
  retries?: number[];
  /** Set when the leader has confirmed the round, which then waits only for `index` to be applied. */
  confirmed: { readonly index: number; readonly nowMs: number } | undefined;
}

export interface ReadRoundsPorts {
  readonly nowMs: () => number;
  /** Requests a read index from Raft. Returns false if there is no leader. */
  readonly readIndex: (context: number) => boolean;
  readonly appliedIndex: () => number;
  /** Serves a read whose read index is applied. `nowMs` is the cluster's clock, sampled after the read began. */
  readonly serve: (read: WaitingRead, nowMs: number) => void;
  /** Called with a round's reads just before they are served, to prefetch their sessions. */
  readonly prepare?: (reads: readonly WaitingRead[]) => void;
  readonly wake: () => void;
}

/**
 * Linearizable reads without a log write (ReadIndex, Raft thesis §6.4). The waiting reads share one round: the leader
 * confirms its leadership and returns its commit index, and the reads are served once this node has applied that index.
 * A read never joins a round that was already sent. Each attempt has a unique context ID, so that a late or duplicate
 * response cannot confirm a newer round.
 */
export class ReadRounds {
  readonly #ports: ReadRoundsPorts;
  #waiting: WaitingRead[] = [];
  /** The open rounds by context ID, oldest first. */
  readonly #rounds = new Map<number, Round>();
  #context: number;
  #count = 0;

  /** @param firstContext random for each start, so that a response to an earlier incarnation matches no round */
  constructor(ports: ReadRoundsPorts, firstContext: number) {
    this.#ports = ports;
    this.#context = firstContext;
  }

  submit(read: WaitingRead): void {
    if (readsMax.isReachedBy(this.#count)) {
      read.target.fail(read.number, {
        code: 'OVERLOADED',
        problem: `this node has too many pending reads (${this.#count})`,
      });
      return;
    }
    this.#count += 1;
    this.#waiting.push(read);
    this.#ports.wake();
  }

  /** Starts a round for the waiting reads, unless rounds in flight delay it. */
  flush(): void {
    if (this.#waiting.length === 0 || this.#isWindowFull() || this.#mayGrow()) return;
    const reads = this.#waiting;
    const context = this.#nextContext(reads);
    // Register the round first, because a sole voter confirms it within the call.
    this.#rounds.set(context, { reads, sentAtMs: this.#ports.nowMs(), confirmed: undefined });
    this.#waiting = [];
    if (this.#ports.readIndex(context)) return;
    this.#rounds.delete(context);
    this.#waiting = reads;
  }

  /** Handles the leader's confirmation of a round. `index` covers every entry committed before the round began. */
  onReadState(context: number, index: number, nowMs: number): void {
    const round =
      this.#rounds.get(context) ?? [...this.#rounds.values()].find(({ retries }) => retries?.includes(context));
    if (round === undefined || round.confirmed !== undefined) return;
    round.confirmed = { index, nowMs };
    this.onApplied();
    if (this.#waiting.length > 0) this.#ports.wake();
  }

  /** Serves the rounds whose read index has been applied. */
  onApplied(): void {
    const appliedIndex = this.#ports.appliedIndex();
    for (const [context, round] of this.#rounds) {
      const { reads, confirmed } = round;
      if (confirmed === undefined || confirmed.index > appliedIndex) continue;
      this.#rounds.delete(context);
      // A long-lived Map can retain deleted values until a major garbage collection, so release the reads now.
      round.reads = [];
      this.#count -= reads.length;
      this.#ports.prepare?.(reads);
      for (const read of reads) this.#ports.serve(read, confirmed.nowMs);
    }
  }

  /** After a leader change, requeues the reads that the old leader did not confirm. */
  onLeader(): void {
    for (const [context, round] of this.#rounds) {
      if (round.confirmed !== undefined) continue;
      this.#rounds.delete(context);
      this.#waiting = round.reads.concat(this.#waiting);
    }
    if (this.#waiting.length > 0) this.#ports.wake();
  }

  onTick(): void {
    const nowMs = this.#ports.nowMs();
    for (const [context, round] of this.#rounds) {
      const failure: Failure = round.confirmed === undefined ? unconfirmed : behind;
      round.reads = this.#expire(round.reads, nowMs, failure);
      if (round.confirmed !== undefined || !retryAfterMs.isReachedBy(nowMs - round.sentAtMs)) continue;
      if (round.reads.length === 0) this.#rounds.delete(context);
      else this.#resend(round, nowMs);
    }
    // A failure callback may submit a new read synchronously.
    const left = this.#expire(this.#waiting.splice(0), nowMs, unconfirmed);
    this.#waiting = left.concat(this.#waiting);
    if (this.#waiting.length > 0) this.#ports.wake();
  }

  close(failure: Failure): void {
    const reads = [...this.#waiting, ...[...this.#rounds.values()].flatMap((round) => round.reads)];
    this.#waiting = [];
    this.#rounds.clear();
    this.#count = 0;
    for (const read of reads) read.target.fail(read.number, failure);
  }

  #nextContext(reads: readonly WaitingRead[]): number {
    this.#context = (this.#context + 1) % BACKGROUND;
    return reads.some(readsSession) ? this.#context : this.#context + BACKGROUND;
  }

  #mayGrow(): boolean {
    if (this.#waiting.length >= READS_WORTH_A_ROUND) return false;
    for (const { confirmed, reads, sentAtMs } of this.#rounds.values()) {
      if (confirmed !== undefined) continue;
      return reads.length >= READS_OF_LOAD && this.#ports.nowMs() - sentAtMs < GROW_MAX_MS;
    }
    return false;
  }

  #isWindowFull(): boolean {
    let rounds = 0;
    let reads = 0;
    let oldestAtMs = Number.POSITIVE_INFINITY;
    for (const round of this.#rounds.values()) {
      if (round.confirmed !== undefined) continue;
      rounds += 1;
      reads += round.reads.length;
      oldestAtMs = Math.min(oldestAtMs, round.sentAtMs);
    }
    if (rounds < ROUNDS_IN_FLIGHT_MAX) return false;
    if (rounds >= SMALL_ROUNDS_IN_FLIGHT_MAX || reads >= READS_OF_LOAD * rounds) return true;
    return !extraRoundMs.isReachedBy((this.#ports.nowMs() - oldestAtMs) / rounds);
  }

  #resend(round: Round, nowMs: number): void {
    const context = this.#nextContext(round.reads);
    round.sentAtMs = nowMs;
    round.retries = [...(round.retries ?? []), context];
    this.#ports.readIndex(context);
    this.#ports.wake();
  }

  #expire(reads: WaitingRead[], nowMs: number, failure: Failure): WaitingRead[] {
    if (!reads.some((read) => read.deadlineMs <= nowMs)) return reads;
    return reads.filter((read) => {
      if (read.deadlineMs > nowMs) return true;
      this.#count -= 1;
      read.target.fail(read.number, failure);
      return false;
    });
  }
}

const unconfirmed: Failure = {
  code: 'NO_QUORUM',
  problem: 'no leader confirmed the read in time: a majority of the voters must be reachable',
};
const behind: Failure = {
  code: 'NOT_READY',
  problem: 'the read timed out because this node lags too far behind the leader',
};
