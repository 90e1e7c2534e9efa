import type { RequestError } from '@holdfast/protocol';
import type { Settings } from '../options.ts';
import type { OpenRequest } from '../requests/open-request.ts';
import { LatencyLimit } from './latency-limit.ts';
import { ReadyQueue } from './ready-queue.ts';

/** A client's unsent requests. They wait in two queues, because they use different connections and limits. */
export class ReadyQueues {
  readonly writes: ReadyQueue;
  readonly reads: ReadyQueue;

  constructor(
    { environment: { clock }, proxy }: Settings,
    reject: (request: OpenRequest, error: RequestError) => void,
  ) {
    // A proxy sends one request per Redis connection at a time, so its load already falls as the cluster slows down.
    this.writes = new ReadyQueue(clock, reject, proxy === undefined ? new LatencyLimit() : undefined);
    this.reads = new ReadyQueue(clock, reject);
  }

  get isEmpty(): boolean {
    return this.writes.isEmpty && this.reads.isEmpty;
  }

  of({ isWrite }: OpenRequest): ReadyQueue {
    return isWrite ? this.writes : this.reads;
  }

  /** Takes back requests that were in flight. They go ahead of unsent ones. */
  putFirst(requests: readonly OpenRequest[]): void {
    for (const queue of [this.writes, this.reads]) {
      queue.putFirst(requests.filter((request) => !request.settled && this.of(request) === queue));
    }
  }

  dropSettled(): void {
    for (const queue of [this.writes, this.reads]) queue.dropSettled();
  }
}
