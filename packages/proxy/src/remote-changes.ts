import type { Timer } from '@holdfast/base';
import { pause } from '@holdfast/client/internal';
import type { Principal, Requester } from '@holdfast/frontend';
import { type ChangeCause, type EventCursor, failureOf, type KeyChange } from '@holdfast/protocol';
import type { ServerContext } from '@holdfast/redis';
import { type ChangeListener, type ChangeSource, changeLagMs, type Gap } from '@holdfast/redis/proxy';
import type { ProxyContext } from './context.ts';
import type { Upstream } from './upstream.ts';
import type { Upstreams } from './upstreams.ts';

/**
 * The duration of a long poll. While client-side caches are in use, each poll also makes the cluster remove expired
 * keys. Polls are shorter then, so that clients soon learn that a cached key has expired.
 */
const pollWaitMs = { usual: 1_000, forCaches: 200 };
/** The pause between polls, so that a busy cluster returns many changes in few responses. */
const PAGE_PAUSE_MS = 2;
const RETRY_MS = 100;
/** Polling continues for at least this long after each `follow`, because queue consumers repeat their blocking pops. */
const LINGER_MS = 5_000;
/** The longest wait of `catchUp`, which delays a reply that is already correct. */
const CATCH_UP_MS = 100;

type Awaiting = Parameters<Required<ChangeSource>['catchUp']>[1];

/** The changes that one token may see. */
interface Stream {
  readonly upstream: Upstream;
  /** The position of the next change. Undefined until the first poll returns. */
  cursor: EventCursor | undefined;
  /** The first poll, while it is in flight or once it has succeeded. */
  started: Promise<void> | undefined;
  /** Whether the stream may lag behind the cluster by more than `changeLagMs`. */
  isBehind: boolean;
  deadline: Timer | undefined;
  usedAtMs: number;
  /** Shared by the calls of `catchUp` in this turn of the event loop. */
  readonly catchingUp: Map<Awaiting, Promise<boolean>>;
  /** Called after each poll. */
  readonly onPolled: Set<() => void>;
}

/**
 * Polls the cluster for key changes, which drive blocking pops, client-side caches and keyspace notifications. Each
 * token in use has its own stream of changes, which can move to another node without a gap. If two tokens' scopes
 * overlap, listeners hear of a change twice, which is harmless. Keyspace notifications are not duplicated, because each
 * stream notifies only the subscribers that use its token.
 */
export class RemoteChanges implements ChangeSource {
  readonly #context: ProxyContext;
  readonly #upstreams: Upstreams;
  readonly #server: () => ServerContext;
  readonly #listeners = new Set<ChangeListener>();
  readonly #streams = new Map<Upstream, Stream>();
  /** For the revision being passed to listeners: which keys were changed by a rename or a flush. */
  #causes = new Map<string, ChangeCause>();

  constructor(context: ProxyContext, upstreams: Upstreams, server: () => ServerContext) {
    this.#context = context;
    this.#upstreams = upstreams;
    this.#server = server;
  }

  get revision(): number {
    return Math.max(0, ...Array.from(this.#streams.values(), ({ cursor }) => lastRevisionBefore(cursor)));
  }

  get isBehind(): boolean {
    for (const { isBehind } of this.#streams.values()) if (isBehind) return true;
    return false;
  }

  get hasKeySubscribers(): boolean {
    return this.#server().channels.areKeysWanted;
  }

  subscribe(listener: ChangeListener): void {
    this.#listeners.add(listener);
  }

  unsubscribe(listener: ChangeListener): void {
    this.#listeners.delete(listener);
  }

  causeOf(id: string): ChangeCause | undefined {
    return this.#causes.get(id);
  }

  /** Starts the stream of the caller's token. Even if this rejects, the stream starts as soon as the cluster responds. */
  async follow({ principal }: Requester): Promise<void> {
    const upstream = this.#upstreams.of(principal);
    if (upstream === undefined || principal.role === 'monitor') return;
    const known = this.#streams.get(upstream);
    const stream = known ?? {
      upstream,
      cursor: undefined,
      started: undefined,
      isBehind: true,
      deadline: undefined,
      usedAtMs: 0,
      catchingUp: new Map(),
      onPolled: new Set(),
    };
    stream.usedAtMs = this.#context.clock.monotonicMs();
    if (known === undefined) void this.#run(stream);
    await this.#start(stream);
  }

  async catchUp({ principal }: Requester, awaited: Awaiting): Promise<boolean> {
    const upstream = this.#upstreams.of(principal);
    const stream = upstream && this.#streams.get(upstream);
    if (stream === undefined || stream.isBehind) return false;
    const result =
      stream.catchingUp.get(awaited) ??
      new Promise<boolean>((resolve) => {
        this.#context.platform.soon(() => {
          stream.catchingUp.delete(awaited);
          this.#whenCurrent(stream, awaited, resolve);
        });
      });
    stream.catchingUp.set(awaited, result);
    return result;
  }

  /** Asks for the changes beyond the cursor, and calls `done` once the stream has passed the awaited ones, or after `CATCH_UP_MS`. */
  #whenCurrent(stream: Stream, awaited: Awaiting, done: (isCurrent: boolean) => void): void {
    const { upstream, onPolled, cursor: from = null } = stream;
    let nextRevision = Number.POSITIVE_INFINITY;
    let isComplete = false;
    const end = (hasPassed = false): void => {
      timer.cancel();
      if (onPolled.delete(check)) done(hasPassed && isComplete);
    };
    const check = (): void => {
      if ((stream.cursor?.revision ?? 0) >= nextRevision) end(true);
    };
    const timer = this.#context.clock.after(CATCH_UP_MS, () => end());
    onPolled.add(check);
    const query = { type: 'redis-changes', from, waitMs: 0, removesExpired: false } as const;
    upstream.request(query, { timeoutMs: upstream.timeoutMs }).then(
      ({ next, isCurrent, changes }) => {
        const last = changes.findLast(({ type }) => awaited === 'all' || type === 'expire');
        nextRevision = 1 + (isCurrent ? (last?.revision ?? 0) : next.revision);
        isComplete = isCurrent;
        check();
      },
      () => end(),
    );
  }

  #start(stream: Stream): Promise<void> {
    stream.started ??= this.#poll(stream).then(
      () => this.#report('start'),
      (error) => {
        stream.started = undefined;
        throw error;
      },
    );
    return stream.started;
  }

  async #run(stream: Stream): Promise<void> {
    const { clock } = this.#context;
    const { upstream } = stream;
    this.#streams.set(upstream, stream);
    while (!upstream.ended.aborted && this.#isInUse(stream)) {
      try {
        await this.#start(stream);
        await this.#poll(stream);
        await pause(clock, PAGE_PAUSE_MS, upstream.ended);
      } catch (error) {
        if (failureOf(error).code === 'COMPACTED') this.#onLost(stream);
        else await pause(clock, RETRY_MS, upstream.ended);
      }
    }
    stream.deadline?.cancel();
    this.#streams.delete(upstream);
  }

  async #poll(stream: Stream): Promise<void> {
    const { clock } = this.#context;
    const { upstream, cursor: from = null } = stream;
    const startedAtMs = clock.monotonicMs();
    const removesExpired = [...this.#listeners].some(({ needsExpiries }) => needsExpiries === true);
    const waitMs = removesExpired ? pollWaitMs.forCaches : pollWaitMs.usual;
    const query = { type: 'redis-changes', from, waitMs, removesExpired } as const;
    const { next, isCurrent, changes } = await upstream.request(query, { timeoutMs: waitMs + upstream.timeoutMs });
    stream.cursor = next;
    for (let at = 0, end = 1; at < changes.length; end += 1) {
      if (changes[end]?.revision === changes[at]?.revision) continue;
      this.#notify(upstream, changes.slice(at, end));
      at = end;
    }
    for (const check of stream.onPolled) check();
    const leftMs = startedAtMs + changeLagMs.value - clock.monotonicMs();
    if (!isCurrent || leftMs <= 0) return;
    stream.isBehind = false;
    stream.deadline?.cancel();
    stream.deadline = clock.after(leftMs, () => this.#onBehind(stream));
  }

  /** Passes the changes of one revision to listeners and keyspace subscribers. */
  #notify(upstream: Upstream, changes: readonly KeyChange[]): void {
    const { channels, keyEvents } = this.#server();
    this.#causes = new Map(changes.flatMap(({ id, cause }) => (cause === null ? [] : [[id, cause]])));
    for (const listener of this.#listeners) listener.onChanges(changes);
    const isFor = this.#usersOf(upstream);
    if (channels.areKeysWanted) for (const change of changes) keyEvents.notify(change, isFor);
  }

  /**
   * The stream lags, so clients may have missed invalidations. Tells them to empty their caches. Until the stream
   * catches up, every key that a client reads is invalidated at once, so that it is not cached.
   */
  #onBehind(stream: Stream): void {
    stream.deadline?.cancel();
    stream.isBehind = true;
    this.#context.counters.changeGaps += 1;
    this.#report('bulk');
  }

  /** The cluster no longer has the change at the cursor, as after a restore. Restarts the stream at the current revision. */
  #onLost(stream: Stream): void {
    const { upstream } = stream;
    this.#onBehind(stream);
    stream.cursor = undefined;
    stream.started = undefined;
    const { channels } = this.#server();
    if (!channels.areKeysWanted) return;
    const fields = { token: upstream.status?.name ?? null };
    this.#context.log('warn', 'disconnected Redis subscribers that missed keyspace notifications', fields);
    channels.dropListenersOfKeys(this.#usersOf(upstream));
  }

  #report(gap: Gap): void {
    for (const listener of this.#listeners) listener.onGap(gap);
  }

  #usersOf(upstream: Upstream): (principal: Principal | undefined) => boolean {
    return (principal) => this.#upstreams.of(principal) === upstream;
  }

  #isInUse(stream: Stream): boolean {
    const nowMs = this.#context.clock.monotonicMs();
    if (nowMs - stream.usedAtMs < LINGER_MS) return true;
    stream.usedAtMs = nowMs;
    const { sessions, channels } = this.#server();
    const isUser = this.#usersOf(stream.upstream);
    return [...sessions.values()].some(
      ({ principal, waiter, tracker, subscriptions }) =>
        isUser(principal) &&
        (waiter !== undefined || tracker !== undefined || (subscriptions > 0 && channels.areKeysWanted)),
    );
  }
}

/** The revision of the last change that can precede the cursor. `order` is the cursor's position within its revision. */
function lastRevisionBefore(cursor: EventCursor | undefined): number {
  return cursor === undefined ? 0 : cursor.revision - Number(cursor.order === 0);
}
