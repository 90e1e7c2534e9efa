import { planPops } from './pop-plan.ts';
import type { Waiter, WaitQueue } from './waiter.ts';
import { Waiters } from './waiters.ts';

/** Blocked pops from lists and sorted sets. The collections' sizes tell which pops can succeed. */
export class PopWaiters extends Waiters {
  protected async runRound(newcomers: readonly Waiter[], queues: readonly WaitQueue[]): Promise<void> {
    let sizes: Map<WaitQueue, number>;
    try {
      sizes = await this.#readSizes(newcomers, queues);
    } catch (error) {
      // The sizes could not be read. Fail the waiters, so that their clients can try another node instead of staying
      // blocked here.
      const blocked = queues.flatMap(({ waiters }) => [...waiters].filter(({ isBlocked }) => isBlocked));
      this.fail(newcomers.concat(blocked), error, true);
      this.revisit(queues);
      return;
    }
    const { batches, deferred } = planPops(sizes, newcomers);
    const chosen = new Set(batches.flat().concat(deferred));
    const unserved = newcomers.filter((waiter) => !chosen.has(waiter));
    for (const waiter of unserved) if (waiter.queues.every((queue) => sizes.get(queue) === 0)) this.block(waiter);
    const results = await Promise.all(batches.map((batch) => this.pop(batch)));
    // The `unserved` waiters were skipped because earlier waiters would take all elements. Block them only if all those
    // pops succeeded.
    if (deferred.length === 0 && results.every(Boolean)) for (const waiter of unserved) this.block(waiter);
    // If a pop failed or was not sent, its element remains, but no change event follows. So check the key again.
    for (const [queue, size] of sizes) if (size > 0) this.revisit([queue]);
  }

  #readSizes(newcomers: readonly Waiter[], queues: readonly WaitQueue[]): Promise<Map<WaitQueue, number>> {
    const requesters = newcomers.map(({ request }) => request.call.requester);
    return this.cluster.queueSizes(queues, requesters);
  }
}
