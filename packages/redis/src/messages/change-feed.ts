/** Reports the changes of keys as the local replica applies them, and checks that the replica keeps up with the cluster. */
import { Threshold, type Timer } from '@holdfast/base';
import { localPrincipal, Requester, type RequestService } from '@holdfast/frontend';
import type { ChangeObserver, SessionChange } from '@holdfast/protocol';
import { readView } from '../execution/requests.ts';

const CHECK_INTERVAL_MS = 250;
/**
 * The replica counts as up to date for this long after a successful linearizable read began. The time is longer than an
 * election, so that a leader change alone does not make the replica count as behind.
 */
export const changeLagMs = new Threshold('redis.changeLagMs', 2_750, [400, 1_500]);

/**
 * The reason why any key may have changed without a report.
 * - `bulk`: a restore, a mass expiry, or a proxy has fallen behind.
 * - `missed`: the replica has installed a snapshot, has restarted, or is behind (reported again at every check).
 * - `start`: a proxy has begun to follow more keys, whose earlier changes it does not know.
 */
export type Gap = 'bulk' | 'missed' | 'start';

/** Listeners run in the apply loop, so they must be quick and must not throw. */
export interface ChangeListener {
  /**
   * If set, a node removes and reports expired keys every `CHECK_INTERVAL_MS`, instead of at the store's next expiry
   * sweep.
   */
  readonly needsExpiries?: boolean;
  onChanges(changes: readonly SessionChange[]): void;
  onGap(gap: Gap): void;
}

/** Reports key changes. A node gets them from its replica, and a proxy polls the nodes. */
export interface ChangeSource extends Pick<ChangeFeed, 'revision' | 'isBehind' | 'subscribe' | 'unsubscribe'> {
  /**
   * Starts reporting changes to the keys that this caller may read, and resolves once that is in effect. Only a proxy
   * needs it, because it polls for changes with its callers' tokens.
   */
  follow?(requester: Requester): Promise<void>;
  /**
   * Waits, for a bounded time, until these of the changes so far have been reported for the caller's token, and resolves
   * to whether they were. Never rejects. Only a proxy needs it: a node reports a change before it replies to the write.
   */
  catchUp?(requester: Requester, awaited: 'all' | 'expiries'): Promise<boolean>;
}

/** Within `changeLagMs` of a commit, listeners get the change or an `onGap` call. The feed is idle without listeners. */
export class ChangeFeed {
  /** The latest revision that this feed has seen. */
  revision = 0;
  /** No linearizable read of the local replica has succeeded for `changeLagMs`. */
  isBehind = false;
  readonly #requests: RequestService;
  readonly #requester: Requester;
  readonly #listeners = new Set<ChangeListener>();
  /** The replica state being observed. It is replaced when the replica restarts within the process. */
  #observed: RequestService['state'] | undefined;
  /** The replica state that `#check` is reading now, if any. */
  #checking: RequestService['state'] | undefined;
  #interval: Timer | undefined;
  #deadline: Timer | undefined;

  constructor(requests: RequestService) {
    this.#requests = requests;
    this.#requester = new Requester(requests, { ...localPrincipal('change feed'), role: 'read' });
  }

  /** Every change that is applied from now on is reported. */
  subscribe(listener: ChangeListener): void {
    this.#observe();
    this.#listeners.add(listener);
    if (this.#interval !== undefined) return;
    this.#interval = this.#requests.clock.after(CHECK_INTERVAL_MS, this.#tick);
    this.#setDeadline(changeLagMs.value);
    if (this.isBehind) void this.#check();
  }

  unsubscribe(listener: ChangeListener): void {
    if (!this.#listeners.delete(listener) || this.#listeners.size > 0) return;
    this.#observed?.observe(undefined);
    this.#interval?.cancel();
    this.#deadline?.cancel();
    this.#observed = undefined;
    this.#interval = undefined;
  }

  readonly #observer: ChangeObserver = {
    onChanges: (changes) => {
      this.revision = changes.at(-1)?.revision ?? this.revision;
      for (const listener of this.#listeners) listener.onChanges(changes);
    },
    onReplaced: (by, revision) => {
      this.revision = revision;
      this.#report(by === 'restore' ? 'bulk' : 'missed');
    },
  };

  #observe(): void {
    const { state } = this.#requests;
    if (state === this.#observed) return;
    this.#observed = state;
    this.revision = state.observe(this.#observer);
    this.#report('missed');
  }

  #report(gap: Gap): void {
    for (const listener of this.#listeners) listener.onGap(gap);
  }

  readonly #tick = (): void => {
    this.#interval = this.#requests.clock.after(CHECK_INTERVAL_MS, this.#tick);
    this.#observe();
    if (this.isBehind) this.#report('missed');
    void this.#check();
  };

  /** Runs a linearizable local read. Once it succeeds, all changes committed before it began have been reported. */
  async #check(): Promise<void> {
    const { clock, state } = this.#requests;
    if (this.#checking === state) return;
    this.#checking = state;
    const startedAtMs = clock.monotonicMs();
    const needsExpiries = [...this.#listeners].some((listener) => listener.needsExpiries === true);
    try {
      const { nowMs } = await readView(this.#requester, (view) => ({ nowMs: view.nowMs }), { commands: 0 });
      if (needsExpiries && (await this.#removeExpired(state, nowMs)) === false) this.#report('bulk');
    } catch {
      // Ignore the failure: unless a later check succeeds, `#deadline` tells the listeners that changes were missed.
      return;
    } finally {
      if (this.#checking === state) this.#checking = undefined;
    }
    const leftMs = startedAtMs + changeLagMs.value - clock.monotonicMs();
    if (leftMs <= 0 || state !== this.#observed || state !== this.#requests.state) return;
    this.isBehind = false;
    this.#setDeadline(leftMs);
  }

  /**
   * Removes expired keys, and resolves to false if some remain. The wait is limited, because a long sweep would delay
   * `#check` past its deadline, and a healthy replica would count as behind.
   */
  #removeExpired(state: RequestService['state'], nowMs: number): Promise<boolean> {
    let timer: Timer | undefined;
    const late = new Promise<boolean>((resolve) => {
      timer = this.#requests.clock.after(changeLagMs.value / 3, () => resolve(false));
    });
    return Promise.race([state.removeExpired(nowMs), late]).finally(() => timer?.cancel());
  }

  #setDeadline(leftMs: number): void {
    this.#deadline?.cancel();
    this.#deadline = this.#requests.clock.after(leftMs, () => {
      changeLagMs.hits += 1;
      this.isBehind = true;
      this.#report('missed');
    });
  }
}
