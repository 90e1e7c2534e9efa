/** Chooses the waiters that attempt a pop: no more than there are elements, in the order of their arrival. */
import { runBytes, runUnits } from '../execution/run-dispatcher.ts';
import { OTHER_TYPE } from './queue-sizes.ts';
import type { Waiter, WaitQueue } from './waiter.ts';

export interface PopPlan {
  /**
   * Each batch is one request, for waiters with the same access token. Batches share no queue, so they may execute in
   * any order.
   */
  readonly batches: readonly (readonly Waiter[])[];
  /** The waiters that have an element to pop, but must wait until these batches have run. */
  readonly deferred: readonly Waiter[];
}

/** @param newcomers the waiters that are not blocked yet, and whose keys are all in `sizes` */
export function planPops(sizes: ReadonlyMap<WaitQueue, number>, newcomers: readonly Waiter[]): PopPlan {
  const left = new Map(sizes);
  const batches = new Map<string, { readonly waiters: Waiter[]; sizeBytes: number }>();
  const deferred: Waiter[] = [];
  /**
   * For each queue, the token whose batch may pop from it. Null means that one of the queue's waiters was deferred.
   * Later waiters are then deferred too, to keep their order.
   */
  const owners = new Map<WaitQueue, string | null>();
  for (const waiter of candidatesOf(sizes, newcomers)) {
    const { count, sizeBytes } = waiter.request;
    const source = waiter.queues.find((queue) => {
      const size = left.get(queue) ?? 0;
      // As in Redis, a key of the wrong type fails a new command but does not wake a blocked one.
      return size > 0 || (size === OTHER_TYPE && !waiter.isBlocked);
    });
    if (source === undefined) continue;
    const size = left.get(source) ?? 0;
    if (size > 0) left.set(source, Math.max(0, size - count));
    const { token } = waiter;
    const batch = batches.get(token) ?? { waiters: [], sizeBytes: 0 };
    const isFull =
      batch.waiters.length > 0 &&
      (runUnits.isReachedBy(batch.waiters.length) || runBytes.isExceededBy(batch.sizeBytes + sizeBytes));
    const isDeferred = isFull || waiter.queues.some((queue) => owners.has(queue) && owners.get(queue) !== token);
    for (const queue of waiter.queues) owners.set(queue, isDeferred ? null : token);
    if (isDeferred) deferred.push(waiter);
    else {
      batch.waiters.push(waiter);
      batch.sizeBytes += sizeBytes;
      batches.set(token, batch);
    }
  }
  return { batches: Array.from(batches.values(), ({ waiters }) => waiters), deferred };
}

/** Returns the newly arrived waiters, plus as many from the head of each queue as one batch could serve. */
function candidatesOf(sizes: ReadonlyMap<WaitQueue, number>, newcomers: readonly Waiter[]): Waiter[] {
  let elements = 0;
  for (const size of sizes.values()) elements += Math.max(0, size);
  const candidates = new Set(newcomers.filter(({ isDone }) => !isDone));
  for (const [{ waiters }, size] of sizes) {
    let wanted = size > 0 ? Math.min(elements, runUnits.value) : 0;
    for (const waiter of waiters) {
      if (wanted-- === 0) break;
      if (waiter.isBlocked) candidates.add(waiter);
    }
  }
  return [...candidates].sort((a, b) => a.number - b.number);
}
