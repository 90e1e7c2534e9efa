/**
 * An application that gives up on a write closes its connection, and may then write the same key through another one,
 * for example to delete a session at logout. The abandoned write, an orphan, must not take effect after that. Three
 * rules ensure this, without knowing a write's keys:
 *
 * 1. The proxy stops retrying an orphan once its client has given up (`isLate`), and cancels it at the node.
 * 2. An earlier attempt may still be in transit. So after every unknown outcome the proxy sends an empty write, which
 *    declares all earlier request IDs as finished. Once that is applied, the cluster refuses the delayed attempt.
 * 3. Later writes through this proxy wait until both the orphan and that empty write have ended.
 *
 * A write through another proxy does not wait. It relies on the cancellation, and on the orphan's arrival deadline.
 */
import { Threshold, type Timer, TransientMap } from '@holdfast/base';
import { GracefulAbort } from '@holdfast/client/internal';
import { type ListenerCall, lateWrite } from '@holdfast/frontend';
import { type Failure, RequestError } from '@holdfast/protocol';
import type { ProxyContext } from './context.ts';
import type { Upstream } from './upstream.ts';

/** `orphans` ignores writes younger than this. No application gives up so soon, and it saves scanning most writes. */
const orphanAfterMs = new Threshold('proxy.orphanAfterMs', 50, [1, 10]);
const CHECK_MS = 50;
const SPARE_MAX = 1_024;

interface Progress {
  readonly write: ListenerCall;
  readonly sinceMs: number;
  readonly controller: AbortController;
  /** Resolves when this write, and any empty write sent to fence it, has ended. Created when a later write has to wait. */
  ended?: Promise<void>;
  onEnded?: () => void;
}

export class WriteFence {
  readonly #context: ProxyContext;
  /** The writes in flight, oldest first. */
  readonly #open = new TransientMap<ListenerCall, Progress>();
  /** The empty writes in flight, which make the cluster refuse delayed copies of earlier writes. */
  readonly #fences = new Set<Promise<unknown>>();
  /** Each token's empty write that is scheduled but not yet sent. Unknown outcomes that occur meanwhile share it. */
  readonly #unsent = new Map<Upstream, Promise<unknown>>();
  /** A pool of unaborted controllers from finished writes, which new writes reuse. */
  readonly #spare: AbortController[] = [];
  #timer: Timer | undefined;
  #isCheckDue = false;

  constructor(context: ProxyContext) {
    this.#context = context;
  }

  /** Waits up to `timeoutMs` for the writes of disconnected clients, and for `#fences`. Undefined if there are none. */
  orphans(timeoutMs: number): Promise<void> | undefined {
    const { clock } = this.#context;
    const waits = [...this.#fences];
    const nowMs = clock.monotonicMs();
    for (const progress of this.#open.values()) {
      if (!orphanAfterMs.isReachedBy(nowMs - progress.sinceMs)) break;
      if (!progress.write.senders.some(({ hasClosed }) => hasClosed)) continue;
      progress.ended ??= new Promise((resolve) => {
        progress.onEnded = resolve;
      });
      waits.push(progress.ended);
    }
    if (waits.length === 0) return undefined;
    return new Promise((resolve) => {
      const timer = clock.after(timeoutMs, resolve);
      void Promise.all(waits).then(() => {
        timer.cancel();
        resolve();
      });
    });
  }

  /** Tracks a write, including its retries, until it ends. The returned signal aborts once a client has given up on it. */
  open(upstream: Upstream, write: ListenerCall): AbortSignal {
    const { clock } = this.#context;
    const controller = this.#spare.pop() ?? reusableController();
    this.#open.set(write, { write, sinceMs: clock.monotonicMs(), controller });
    this.#timer ??= clock.after(CHECK_MS, this.#check);
    for (const sender of write.senders) sender.onGiveUp = this.#checkSoon;
    // Use `bind` instead of an arrow function. When a function literal is assigned to a property, V8 allocates it in
    // the old generation. It would then keep the finished write in memory until a full garbage collection.
    write.onEnd = this.#close.bind(this, upstream, write);
    return controller.signal;
  }

  #close(upstream: Upstream, write: ListenerCall, failure: Failure | undefined): void {
    const { onEnded, controller } = this.#open.get(write) ?? {};
    if (controller?.signal.aborted === false && this.#spare.length < SPARE_MAX) this.#spare.push(controller);
    this.#open.delete(write);
    if (failure?.code !== 'OUTCOME_UNKNOWN') {
      onEnded?.();
      return;
    }
    this.#context.counters.unknownOutcomes += 1;
    void this.#fence(upstream).then(onEnded);
  }

  /**
   * Sends an empty write, after which the cluster refuses delayed copies of this token's abandoned writes. If it fails,
   * the token's next write has the same effect.
   */
  #fence(upstream: Upstream): Promise<unknown> {
    const unsent = this.#unsent.get(upstream);
    if (unsent !== undefined) return unsent;
    const fence: Promise<unknown> = new Promise<void>((resolve) => this.#context.platform.soon(resolve))
      .then(() => {
        this.#unsent.delete(upstream);
        return upstream.request({ type: 'redis-set', items: [] });
      })
      .catch(() => {})
      .finally(() => this.#fences.delete(fence));
    this.#unsent.set(upstream, fence);
    this.#fences.add(fence);
    return fence;
  }

  readonly #checkSoon = (): void => {
    if (this.#isCheckDue) return;
    this.#isCheckDue = true;
    this.#context.platform.soon(this.#check);
  };

  readonly #check = (): void => {
    const { clock, counters } = this.#context;
    const nowMs = clock.monotonicMs();
    this.#isCheckDue = false;
    this.#timer?.cancel();
    this.#timer = this.#open.size > 0 ? clock.after(CHECK_MS, this.#check) : undefined;
    for (const { write, controller } of [...this.#open.values()]) {
      if (controller.signal.aborted || !write.isLate(nowMs)) continue;
      counters.abandonedWrites += 1;
      // One write can batch the commands of several clients. If some of them are still waiting, abort gracefully, to
      // learn the write's outcome. Their commands can then be resent if nothing was written.
      const isAwaited = write.senders.some((sender) => !sender.isLate(nowMs));
      controller.abort(isAwaited ? new GracefulAbort(lateWrite) : new RequestError(lateWrite));
    }
  };
}

/** The dummy listener stops the signal from rebuilding its listener map for each write, which leaves long-lived garbage. */
function reusableController(): AbortController {
  const controller = new AbortController();
  controller.signal.addEventListener('abort', () => {});
  return controller;
}
