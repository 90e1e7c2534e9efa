/**
 * Makes a caching client's own invalidations arrive with the reply to its write, so that it reads its own writes.
 *
 * A node learns of a change before it replies, but a proxy polls for changes. So there, the reply to a write that may have
 * changed a cached key waits until the poll has caught up. Invalidating the write's keys at once would be quicker, but
 * would also report writes that changed nothing. A lock that retries on each invalidation would then never rest.
 *
 * All caches at the proxy count, because libraries spread one client's commands over several connections.
 */
import type { Requester } from '@holdfast/frontend';
import type { Call } from '../commands/call.ts';
import { namesScript } from '../execution/slow-units.ts';

/** What `OwnWrites` needs of a `ClientTracker`. */
interface Tracker {
  readonly session: { wake(): void };
  readonly options: { readonly isNoLoop: boolean };
  mayHaveCachedKey(id: string): boolean;
  invalidate(id: string, invalidation: object): void;
  invalidateAll(): void;
}

/** The client-side caches at this node or proxy. */
export interface Caches {
  isAnyInUse(): boolean;
  mayHold(id: string): boolean;
  /**
   * Whether all changes that were committed before the call have been passed to the trackers. The wait is short, and the
   * promise never rejects.
   */
  catchUp(requester: Requester): boolean | Promise<boolean>;
}

/** An attempt to catch up. */
interface Attempt {
  /** It covers this many of the connection's completed writes. */
  readonly writes: number;
  /** Undefined while it lasts. */
  hasSucceeded?: boolean;
}

export class OwnWrites {
  readonly #tracker: Tracker;
  readonly #caches: Caches;
  #completed = 0;
  #attempt: Attempt = { writes: 0, hasSucceeded: true };

  constructor(tracker: Tracker, caches: Caches) {
    this.#tracker = tracker;
    this.#caches = caches;
  }

  /**
   * Call when a command or transaction has completed. Returns the condition for sending its reply, if it has one. That must
   * be tested after the earlier replies have been sent, because only then are their keys tracked.
   * @param name of the command
   * @param hasUnnamedWrites like a flush, it may have changed keys that its calls do not name
   */
  conditionFor(
    requester: Requester,
    name: string,
    calls: readonly Call[],
    hasUnnamedWrites: boolean,
  ): (() => boolean) | undefined {
    const [tracker, caches] = [this.#tracker, this.#caches];
    const writes = calls.filter(({ isRead }) => !isRead);
    const hasFlush = isFlush(name) || hasUnnamedWrites || writes.some(({ command }) => isFlush(command.name));
    if (tracker.options.isNoLoop || (writes.length === 0 && !hasFlush)) return undefined;
    const hasUnnamedKeys = hasFlush || writes.some(namesScript);
    const position = ++this.#completed;
    return () => {
      const cachedIds = writes.flatMap(({ keys }) => keys.filter((id) => caches.mayHold(id)));
      if (hasUnnamedKeys ? !caches.isAnyInUse() : cachedIds.length === 0) return true;
      if (this.#attempt.writes < position) this.#begin(requester);
      const { hasSucceeded } = this.#attempt;
      if (hasSucceeded !== false) return hasSucceeded === true;
      // The changes are late, so assume the worst. Other connections are left out, because keys times readers could stall the node.
      if (hasFlush) tracker.invalidateAll();
      else for (const id of cachedIds) if (tracker.mayHaveCachedKey(id)) tracker.invalidate(id, {});
      return true;
    };
  }

  #begin(requester: Requester): void {
    const attempt: Attempt = { writes: this.#completed };
    this.#attempt = attempt;
    const result = this.#caches.catchUp(requester);
    if (typeof result === 'boolean') attempt.hasSucceeded = result;
    else
      void result.then((hasSucceeded) => {
        attempt.hasSucceeded = hasSucceeded;
        this.#tracker.session.wake();
      });
  }
}

function isFlush(name: string): boolean {
  return name === 'flushdb' || name === 'flushall';
}
