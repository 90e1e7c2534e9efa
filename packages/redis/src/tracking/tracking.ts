/** Client-side caching at one node: turns the changes of keys into invalidations for its tracking connections. */
import { type Logger, Threshold } from '@holdfast/base';
import type { RequestService } from '@holdfast/frontend';
import type { SessionChange } from '@holdfast/protocol';
import type { ChangeListener, ChangeSource, Gap } from '../messages/change-feed.ts';
import type { Push } from '../protocol/reply.ts';
import { databaseOf, keyOf } from '../values/ids.ts';
import { ClientTracker, invalidationsFor, type TrackedClient, type TrackingOptions } from './client-tracker.ts';
import type { Caches } from './own-writes.ts';
import { PrefixIndex } from './prefix-index.ts';
import { RecentRevisions } from './recent-revisions.ts';
import { TrackingTable } from './tracking-table.ts';

const MEBIBYTE = 1_048_576;
/** Limits the invalidations (keys times readers) per event loop turn. The rest wait, so that the node does not stall. */
const entryInvalidations = new Threshold('redis.entryInvalidations', 20_000, [1, 3]);
/** If the invalidation queue stays non-empty for longer, clients that may have cached keys are disconnected. */
const BACKLOG_MS_MAX = 2_000;

export class Tracking implements ChangeListener {
  readonly needsExpiries = true;
  readonly table: TrackingTable<ClientTracker>;
  readonly prefixes = new PrefixIndex<ClientTracker>();
  readonly trackers = new Set<ClientTracker>();
  readonly #feed: ChangeSource;
  readonly #requests: RequestService;
  readonly #report: Logger;
  readonly #tableBytes: number;
  /**
   * Queued invalidations. Each iterator step invalidates one key, and yields its reader count. Keys are invalidated one
   * by one, because some clients ignore the null message that means "all keys".
   */
  #backlog: Iterator<number>[] = [];
  /** Set only while some connection has tracking on. */
  #active: { readonly recent: RecentRevisions; readonly leaveBudget: () => void } | undefined;

  constructor(feed: ChangeSource, requests: RequestService, report: Logger) {
    this.#feed = feed;
    this.#requests = requests;
    this.#report = report;
    this.#tableBytes = requests.resources.memory.share(1 / 16, MEBIBYTE, 64 * MEBIBYTE);
    this.table = new TrackingTable(this.#tableBytes, (id, tracker) => tracker.invalidate(id, {}));
  }

  /** If tracking is already on, replaces the options and adds the prefixes. */
  enable(session: TrackedClient, options: TrackingOptions, prefixes: readonly string[]): void {
    const { clock, resources } = this.#requests;
    if (this.#active === undefined) {
      this.#feed.subscribe(this);
      const leaveBudget = resources.memory.addCache(this.table, this.#tableBytes);
      this.#active = { recent: new RecentRevisions(this.#feed.revision), leaveBudget };
    }
    const ports = { clock, table: this.table, isStale: this.#isStale, caches: this.#caches };
    const tracker = session.tracker ?? new ClientTracker(session, options, ports);
    session.tracker = tracker;
    this.trackers.add(tracker);
    tracker.options = options;
    tracker.isRedirectBroken = false;
    tracker.prefixes.push(...prefixes);
    for (const prefix of prefixes) this.prefixes.add(prefix, tracker);
  }

  disable(session: TrackedClient): void {
    const { tracker } = session;
    if (tracker === undefined) return;
    session.tracker = undefined;
    this.trackers.delete(tracker);
    for (const prefix of tracker.prefixes) this.prefixes.remove(prefix, tracker);
    tracker.stop();
    if (this.trackers.size > 0) return;
    this.#feed.unsubscribe(this);
    this.#active?.leaveBudget();
    this.#active = undefined;
  }

  /**
   * A client empties its cache when its connection closes, but the close of a disconnected client waits for its writes.
   * This empties the caches that depend on that connection now.
   * @returns the last message for the connection, if it receives invalidations
   */
  onDeferredClose(session: TrackedClient): Push | undefined {
    const { tracker } = session;
    const redirected = [...this.trackers].filter(({ options }) => options.redirectId === session.id);
    tracker?.lose();
    tracker?.flush();
    // Their replies would fill the cache again.
    for (const source of redirected) source.session.destroy();
    const isTarget = redirected.length > 0 || tracker?.options.redirectId === 0;
    return isTarget ? invalidationsFor(session, redirected.length > 0, [null]) : undefined;
  }

  onChanges(changes: readonly SessionChange[]): void {
    const { state } = this.#requests;
    /** The trackers whose whole cache has not yet been invalidated by a FLUSHDB or FLUSHALL among these changes. */
    let unflushed: ClientTracker[] | undefined;
    for (const { id, revision } of changes) {
      this.#active?.recent.note(id, revision);
      if (state.causeOf(id, revision) === 'flush') {
        unflushed = (unflushed ?? [...this.trackers]).filter((tracker) => {
          const isAffected = tracker.mayRead(id);
          if (isAffected) tracker.invalidateAll();
          return !isAffected;
        });
      }
    }
    this.#enqueue(this.#invalidate(changes));
  }

  onGap(gap: Gap): void {
    if (this.#active !== undefined) this.#active.recent.unknownUntil = this.#feed.revision;
    if (gap === 'start') return;
    const affected = [...this.trackers].filter(({ mayHaveCached, isLost }) => mayHaveCached && !isLost);
    if (gap === 'bulk') {
      for (const tracker of affected) if (tracker.options.mode === 'bcast') tracker.invalidateAll();
      this.#enqueue(this.#invalidate(this.table.ids.map((id) => ({ id }))));
      return;
    }
    this.#backlog = [];
    for (const tracker of affected) tracker.lose();
    if (affected.length === 0) return;
    this.#report(
      'warn',
      'disconnected Redis clients with a client-side cache, because this node may have missed changes',
      {
        clients: affected.length,
      },
    );
  }

  #enqueue(steps: Iterator<number>): void {
    if (this.#backlog.push(steps) === 1) this.#work(this.#backlog, this.#requests.clock.monotonicMs());
  }

  #work(backlog: Iterator<number>[], sinceMs: number): void {
    const { clock } = this.#requests;
    for (let count = 0; backlog[0] !== undefined && !entryInvalidations.isReachedBy(count);) {
      const step = backlog[0].next();
      if (step.done === true) backlog.shift();
      else count += step.value;
    }
    if (backlog.length === 0) return;
    clock.after(0, () => {
      if (backlog !== this.#backlog) return;
      if (clock.monotonicMs() - sinceMs > BACKLOG_MS_MAX) this.onGap('missed');
      else this.#work(backlog, sinceMs);
    });
  }

  /** @param keys a key without a revision is invalidated only as a precaution, and is not sent to BCAST clients */
  *#invalidate(keys: readonly { readonly id: string; readonly revision?: number }[]): Iterator<number> {
    for (const { id, revision } of keys) {
      let count = revision === undefined || this.prefixes.isEmpty ? 0 : this.#broadcast(id, revision);
      for (const tracker of this.table.take(id) ?? []) {
        tracker.invalidate(id, { revision });
        count += 1;
      }
      yield count;
    }
  }

  #broadcast(id: string, revision: number): number {
    const key = keyOf(databaseOf(id), id);
    if (key === undefined) return 0;
    let matches = 0;
    this.prefixes.forEachMatch(key.toString('latin1'), (tracker, prefix) => {
      if (tracker.mayRead(id)) tracker.invalidate(id, { revision, prefix });
      matches += 1;
    });
    return matches;
  }

  readonly #caches: Caches = {
    isAnyInUse: () => this.table.keys > 0 || !this.prefixes.isEmpty,
    mayHold: (id) => {
      const key = this.prefixes.isEmpty ? undefined : keyOf(databaseOf(id), id);
      return this.table.has(id) || (key !== undefined && this.prefixes.hasMatch(key.toString('latin1')));
    },
    catchUp: (requester) =>
      this.#feed.catchUp?.(requester, 'all').then((isCurrent) => isCurrent && this.#backlog.length === 0) ??
      this.#backlog.length === 0,
  };

  readonly #isStale = (id: string, revision: number): boolean =>
    this.#feed.isBehind || this.#active?.recent.mayHaveChangedAfter(id, revision) !== false;
}
