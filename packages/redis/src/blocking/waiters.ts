import { isLateWrite, type RequestService } from '@holdfast/frontend';
import { isRequestError, type SessionChange } from '@holdfast/protocol';
import type { ClusterAccess } from '../access/cluster-access.ts';
import { Overloaded, replyErrorOf } from '../execution/problems.ts';
import { executeOnLeader, runUnits } from '../execution/run-dispatcher.ts';
import type { ChangeListener } from '../messages/change-feed.ts';
import { EncodedReply, isError, nullList, type Reply } from '../protocol/reply.ts';
import { KeyQueues } from './key-queues.ts';
import { type PopRequest, Waiter, type WaitQueue } from './waiter.ts';

const OVERLOAD_PAUSE_MS = 100;

/**
 * Blocking commands of one node or proxy. The cluster sees only ordinary pops, which take effect at most once.
 *
 * Waiters are served in rounds that never overlap. A round reads the keys that have changed or have a new waiter, and
 * sends pops for the elements found. If another client takes an element first, the waiter keeps its place in the queue.
 */
export abstract class Waiters implements ChangeListener {
  readonly #service: RequestService;
  protected readonly cluster: ClusterAccess;
  readonly #queues = new KeyQueues<Waiter>();
  /** New waiters, in arrival order. A waiter is new until a round answers it, or finds no element and blocks it. */
  readonly #newcomers = new Set<Waiter>();
  #arrivals = 0;
  #isServing = false;
  #isOverloaded = false;

  constructor(requests: RequestService, cluster: ClusterAccess) {
    this.#service = requests;
    this.cluster = cluster;
  }

  /** Never calls `request.onDone` synchronously. */
  add(request: PopRequest): Waiter {
    if (this.#queues.isEmpty) this.cluster.changes.subscribe(this);
    const onDone = (reply: Reply | undefined): void => {
      this.#newcomers.delete(waiter);
      this.#queues.leave(waiter, waiter.queues);
      if (this.#queues.isEmpty) this.cluster.changes.unsubscribe(this);
      request.onDone(reply);
    };
    const queues = this.#queues.of(request);
    const waiter = new Waiter({ ...request, onDone }, this.#arrivals++, queues, this.#service.clock);
    for (const { waiters } of queues) waiters.add(waiter);
    this.#newcomers.add(waiter);
    this.#wake();
    return waiter;
  }

  onChanges(changes: readonly SessionChange[]): void {
    for (const { id } of changes) this.#queues.markKeyChanged(id);
    this.#wake();
  }

  onGap(): void {
    this.#queues.markAllChanged();
    this.#wake();
  }

  get #hasWork(): boolean {
    return this.#newcomers.size + this.#queues.changed.size > 0;
  }

  #wake(): void {
    if (this.#isServing || !this.#hasWork) return;
    this.#isServing = true;
    queueMicrotask(() => void this.#serve());
  }

  async #serve(): Promise<void> {
    while (this.#hasWork) {
      this.#isOverloaded = false;
      const { newcomers, queues } = this.#takeWork();
      await this.runRound(newcomers, queues);
      if (this.#isOverloaded)
        await new Promise<void>((resolve) => this.#service.clock.after(OVERLOAD_PAUSE_MS, resolve));
    }
    this.#isServing = false;
  }

  /**
   * Reads the queues' keys, and answers or blocks their waiters. A new waiter that is neither answered nor blocked
   * joins a later round.
   */
  protected abstract runRound(newcomers: readonly Waiter[], queues: readonly WaitQueue[]): Promise<void>;

  /** Makes these queues part of a later round, even if their keys do not change. */
  protected revisit(queues: readonly WaitQueue[]): void {
    for (const queue of queues) this.#queues.markChanged(queue);
  }

  /**
   * Selects the next round's changed keys and new waiters, with a limit for each so that neither starves. All keys of a
   * new waiter are in the same round.
   */
  #takeWork(): { newcomers: Waiter[]; queues: WaitQueue[] } {
    const newcomers: Waiter[] = [];
    const queues = new Set<WaitQueue>();
    const { changed } = this.#queues;
    for (const queue of changed) if (runUnits.isReachedBy(queues.add(queue).size)) break;
    const changedCount = queues.size;
    for (const waiter of this.#newcomers) {
      newcomers.push(waiter);
      for (const queue of waiter.queues) queues.add(queue);
      if (runUnits.isReachedBy(Math.max(newcomers.length, queues.size - changedCount))) break;
    }
    for (const queue of queues) changed.delete(queue);
    return { newcomers, queues: [...queues] };
  }

  /** Resolves to whether every pop was executed without an error. */
  protected async pop(batch: readonly Waiter[]): Promise<boolean> {
    const waiters = batch.filter(({ isDone }) => !isDone);
    const requester = waiters[0]?.request.call.requester;
    if (requester === undefined) return false;
    const units = waiters.map(({ request: { call, version } }) => ({ calls: [call], watched: undefined, version }));
    for (const waiter of waiters) waiter.beginPop();
    try {
      const outcomes = await executeOnLeader(this.cluster, requester, units);
      for (const [at, waiter] of waiters.entries()) {
        const reply = outcomes[at]?.reply;
        if (reply === undefined) continue;
        if (isNull(reply)) this.block(waiter);
        else waiter.finish(reply);
      }
      return outcomes.length === batch.length && !outcomes.some(({ reply }) => isError(reply));
    } catch (error) {
      const isLate = ({ request }: Waiter): boolean => request.call.requester.isLate();
      this.fail(isLateWrite(error) ? waiters.filter(isLate) : waiters, error, false);
      return false;
    } finally {
      for (const waiter of waiters) waiter.endPop();
    }
  }

  protected block(waiter: Waiter): void {
    this.#newcomers.delete(waiter);
    waiter.block();
  }

  /** Ends the waiters with an error. On overload, waiters that are already blocked keep waiting. */
  protected fail(waiters: readonly Waiter[], error: unknown, isRead: boolean): void {
    const isOverload = error instanceof Overloaded || (isRequestError(error) && error.code === 'OVERLOADED');
    this.#isOverloaded ||= isOverload;
    const reply = replyErrorOf(error, isRead);
    for (const waiter of waiters) if (!isOverload || !waiter.isBlocked) waiter.finish(reply);
  }
}

/** `_` in RESP3, `$-1` or `*-1` in RESP2. */
export function isNull(reply: Reply): boolean {
  if (reply === nullList) return true;
  return reply instanceof EncodedReply && /^(_|[$*]-)/.test(String.fromCharCode(...reply.bytes.subarray(0, 2)));
}
