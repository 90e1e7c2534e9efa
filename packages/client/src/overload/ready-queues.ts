import type { RequestError } from '@holdfast/protocol';
import type { LeaderRoute } from '../connections/leader-route.ts';
import type { Settings } from '../options.ts';
import type { OpenRequest } from '../requests/open-request.ts';
import { LatencyLimit } from './latency-limit.ts';
import { ReadyQueue } from './ready-queue.ts';

/** A client's unsent requests. They wait in three queues, because they use different connections and limits. */
export class ReadyQueues {
  readonly writes: ReadyQueue;
  readonly reads: ReadyQueue;
  readonly leaderReads: ReadyQueue;
  readonly #leader: LeaderRoute;

  constructor(
    { environment: { clock }, proxy }: Settings,
    leader: LeaderRoute,
    reject: (request: OpenRequest, error: RequestError) => void,
  ) {
    // A proxy sends one request per Redis connection at a time, so its load already falls as the cluster slows down.
    this.writes = new ReadyQueue(clock, reject, proxy === undefined ? new LatencyLimit() : undefined);
    this.reads = new ReadyQueue(clock, reject);
    this.leaderReads = new ReadyQueue(clock, reject);
    this.#leader = leader;
  }

  get isEmpty(): boolean {
    return this.writes.isEmpty && this.reads.isEmpty && this.leaderReads.isEmpty;
  }

  /**
   * With lease reads, linearizable reads of sessions (those with `ids`) go to the leader. Other queries stay on the
   * main connection, because their result may depend on the node.
   */
  of({ isWrite, ids }: OpenRequest): ReadyQueue {
    if (isWrite) return this.writes;
    return ids.length > 0 && this.#leader.servesReads ? this.leaderReads : this.reads;
  }

  /** Takes back requests that were in flight. They go ahead of unsent ones. */
  putFirst(requests: readonly OpenRequest[]): void {
    for (const queue of [this.writes, this.reads, this.leaderReads]) {
      queue.putFirst(requests.filter((request) => !request.settled && this.of(request) === queue));
    }
  }

  dropSettled(): void {
    for (const queue of [this.writes, this.reads, this.leaderReads]) queue.dropSettled();
  }
}
