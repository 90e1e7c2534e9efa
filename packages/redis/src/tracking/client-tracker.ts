/**
 * The tracking state of one connection.
 *
 * A read may run on any node, and its key may change before the reply is sent. If the invalidation arrived before the
 * reply, the client would keep the stale value. So a key is tracked only once its reply has left the reply queue. If
 * the key has changed since the read, an invalidation follows right behind the reply. With this rule, other
 * invalidations can safely overtake pending replies.
 */
import type { Clock, Timer } from '@holdfast/base';
import { hasAccess, mayUseKey, type Principal } from '@holdfast/frontend';
import { HASHED_LENGTH_MAX } from '@holdfast/protocol';
import type { ReadSet } from '../execution/unit.ts';
import type { Subscriber } from '../messages/channels.ts';
import { Push, type Reply } from '../protocol/reply.ts';
import type { ProtocolVersion } from '../protocol/reply-writer.ts';
import { databaseOf, keyOf } from '../values/ids.ts';
import { type Invalidation, Invalidations } from './invalidations.ts';
import { type Caches, OwnWrites } from './own-writes.ts';
import type { TrackingTable } from './tracking-table.ts';

/** NOLOOP omits the invalidations for this many of the connection's latest writes. Sending older ones is harmless. */
const OWN_REVISIONS_MAX = 32;

export const INVALIDATION_CHANNEL = '__redis__:invalidate';
/**
 * While a connection has a write in flight, its invalidations wait up to this long for the write's reply. Clients
 * expect the reply first, and NOLOOP needs the write's revision to know which invalidations to omit.
 */
const INVALIDATION_HOLD_MS = 250;

export interface TrackingOptions {
  readonly mode: 'default' | 'bcast' | 'optin' | 'optout';
  readonly isNoLoop: boolean;
  /** The connection that gets the invalidations; 0: this one. */
  readonly redirectId: number;
}

export interface TrackedClient extends Subscriber {
  readonly id: number;
  readonly server: { readonly sessions: ReadonlyMap<number, TrackedClient> };
  readonly version: ProtocolVersion;
  readonly subscriptions: number;
  readonly transaction: object | undefined;
  readonly waiter: { readonly isPopping: boolean } | undefined;
  readonly isEnding: boolean;
  /** Set while CLIENT TRACKING is on. */
  tracker: ClientTracker | undefined;
  /** Like `push`, but the message overtakes replies that are not ready, and is sent even while the connection is closing. */
  pushAhead(message: Push, sizeBytes: number): void;
  wake(): void;
  close(): void;
}

export interface TrackerPorts {
  readonly clock: Clock;
  readonly table: TrackingTable<ClientTracker>;
  /**
   * Whether a key read at this revision must be invalidated at once: it may have changed since, or this node may be
   * lagging.
   */
  readonly isStale: (id: string, revision: number) => boolean;
  readonly caches: Caches;
}

export class ClientTracker {
  readonly session: TrackedClient;
  readonly ownWrites: OwnWrites;
  options: TrackingOptions;
  /** The BCAST prefixes, as Latin-1 strings. */
  readonly prefixes: string[] = [];
  /** Whether CLIENT CACHING applies to the current command. */
  isCachingSet = false;
  isRedirectBroken = false;
  /** The node may have missed changes, and the connection is closing. */
  isLost = false;
  readonly #ports: TrackerPorts;
  readonly #pending = new Invalidations();
  #wasClientCommand = false;
  #openWrites = 0;
  /**
   * The revisions of this connection's latest writes, for NOLOOP. Several are kept, because in a proxy a write's
   * invalidation may arrive after the replies to later writes.
   */
  readonly #ownRevisions = new Set<number>();
  #hold: Timer | undefined;
  #isDue = false;

  constructor(session: TrackedClient, options: TrackingOptions, ports: TrackerPorts) {
    this.session = session;
    this.options = options;
    this.#ports = ports;
    this.ownWrites = new OwnWrites(this, ports.caches);
  }

  /** The tracker's memory, excluding its tracked keys, which `TrackingTable` counts. */
  get sizeBytes(): number {
    return this.prefixes.reduce((sum, { length }) => sum + 256 + length, this.#pending.sizeBytes);
  }

  /** Whether the client may cache what the current command reads. */
  get tracksReads(): boolean {
    const { mode } = this.options;
    return mode === 'optin' ? this.isCachingSet : mode !== 'optout' || !this.isCachingSet;
  }

  /** Whether the client's cache may hold keys that have not been invalidated. */
  get mayHaveCached(): boolean {
    return this.options.mode === 'bcast' || this.#ports.table.hasKeysOf(this);
  }

  mayHaveCachedKey(id: string): boolean {
    if (this.options.mode !== 'bcast') return this.#ports.table.has(id, this);
    const key = keyOf(databaseOf(id), id)?.toString('latin1');
    return key !== undefined && this.prefixes.some((prefix) => key.startsWith(prefix));
  }

  /**
   * The connection that gets the invalidations. Undefined if it has closed, or no longer has access to the same keys as
   * this one.
   */
  get target(): TrackedClient | undefined {
    const { session, options } = this;
    if (options.redirectId === 0) return session;
    const target = session.server.sessions.get(options.redirectId);
    return target !== undefined && !target.isEnding && mayRedirect(session, target) ? target : undefined;
  }

  /** Call before each request. CLIENT CACHING lasts for one command or transaction, not counting CLIENT commands. */
  onRequest(name: string | undefined): void {
    if (!this.#wasClientCommand && this.session.transaction === undefined) this.isCachingSet = false;
    this.#wasClientCommand = name === 'client';
  }

  mayRead(id: string): boolean {
    const { principal } = this.session;
    return principal !== undefined && hasAccess(principal, 'read') && mayUseKey(principal, id);
  }

  onWriteQueued(): void {
    this.#openWrites += 1;
  }

  /** @param revision the write's revision, if it changed something and was not merged with other connections' writes */
  onWriteReplied(revision: number | undefined): void {
    this.#openWrites -= 1;
    const own = this.#ownRevisions;
    if (revision !== undefined && own.add(revision).size > OWN_REVISIONS_MAX) own.delete(Math.min(...own));
    this.#isDue = true;
  }

  /** Call when the reply has left the queue. */
  onReadReplied({ ids, revision }: Pick<ReadSet, 'ids' | 'revision'>): void {
    const { table, isStale } = this.#ports;
    for (const id of ids) {
      if (this.isLost || isStale(id, revision)) this.invalidate(id, {});
      else if (this.options.mode === 'bcast') continue;
      // Invalidate a very long key instead of tracking it: V8 hashes it by length alone, which would slow the table.
      else if (id.length > HASHED_LENGTH_MAX) this.invalidate(id, {});
      else table.add(id, this);
    }
  }

  invalidate(id: string, invalidation: Invalidation): void {
    if (this.#pending.isEmpty) this.session.wake();
    this.#pending.add(id, invalidation);
  }

  invalidateAll(): void {
    if (this.#pending.isEmpty) this.session.wake();
    this.#pending.clear();
    this.#pending.isEverything = true;
    this.#ports.table.removeReader(this);
  }

  /** Empties the client's cache at once, and closes the connection after its pending replies. */
  lose(): void {
    this.isLost = true;
    this.invalidateAll();
    this.session.close();
  }

  /** Sends the invalidations that are due. Call after the replies that are ready have left the queue. */
  flush(): void {
    const isWriting = this.#openWrites > 0 || this.session.waiter?.isPopping === true;
    const isDue = this.#isDue || !isWriting || this.isLost;
    this.#isDue = false;
    if (this.#pending.isEmpty) return;
    if (!isDue) {
      this.#hold ??= this.#ports.clock.after(INVALIDATION_HOLD_MS, () => {
        this.#isDue = true;
        this.session.wake();
      });
      return;
    }
    this.#endHold();
    // NOLOOP omits invalidations for the client's own writes. The client may cache those keys, so track them again.
    if (this.options.isNoLoop)
      for (const { id, revision } of this.#pending.takeCausedBy(this.#ownRevisions))
        this.onReadReplied({ ids: [id], revision });
    const { sizeBytes } = this.#pending;
    const messages = this.#pending.takeMessages();
    if (messages.length > 0) this.#send(messages, sizeBytes);
  }

  stop(): void {
    this.#endHold();
    this.#pending.clear();
    this.#ports.table.removeReader(this);
    // A client that uses REDIRECT empties its cache when the target connection closes.
    if (this.isLost) this.target?.close();
  }

  #endHold(): void {
    this.#hold?.cancel();
    this.#hold = undefined;
  }

  #send(messages: readonly Reply[], sizeBytes: number): void {
    const { session, target, options } = this;
    if (target === undefined) {
      this.isRedirectBroken = true;
      if (session.version === 3) session.pushAhead(new Push([['tracking-redir-broken', options.redirectId]]), 0);
      return;
    }
    const push = invalidationsFor(target, options.redirectId !== 0, messages);
    if (push === undefined) return;
    if (target.version === 3) target.pushAhead(push, sizeBytes);
    else target.push(push, sizeBytes);
  }
}

/** Undefined if the connection cannot receive them: in RESP2, only a subscriber can, and only through REDIRECT. */
export function invalidationsFor(
  target: TrackedClient,
  isRedirected: boolean,
  messages: readonly Reply[],
): Push | undefined {
  if (target.version === 3) return new Push(messages.map((keys) => ['invalidate', keys]));
  if (!isRedirected || target.subscriptions === 0) return undefined;
  return new Push(messages.map((keys) => ['message', INVALIDATION_CHANNEL, keys]));
}

/** Invalidations reveal key names, so both connections must be able to read the same keys. */
export function mayRedirect(from: TrackedClient, to: TrackedClient): boolean {
  return readableKeys(from.principal) === readableKeys(to.principal);
}

/** Equal for principals that may read the same keys. */
export function readableKeys(principal: Principal | undefined): string {
  if (principal === undefined || !hasAccess(principal, 'read')) return 'none';
  return principal.scope === undefined ? 'all' : `${principal.scope.db}:${principal.scope.prefix}`;
}
