import {
  type Callback,
  checkSwitch,
  checkTtlOptions,
  cookieOf,
  type Device,
  deliver,
  isSameCookie,
  reviveExpiry,
  SaveChains,
  SessionStore,
  type SessionStoreOptions,
  ttlMsOf,
  type UserName,
} from '@holdfast/session-store';
import type { Request } from 'express';
import { type Session, type SessionData, Store } from 'express-session';
import type { HoldfastStoreOptions } from './options.ts';

/**
 * An express-session store backed by a Holdfast cluster. Concurrent requests that change different fields of a session
 * both keep their changes, and a request still in flight cannot recreate a destroyed session.
 *
 * Store methods take a callback or return a promise, which is safe to ignore. Methods reject with a `RequestError` on
 * failure or timeout.
 *
 * The events `unavailable` (with the failure) and `available` report the cluster's state. `merged` reports a save that
 * overwrote a concurrent change, and `dropped` a save of an ended session; both carry the session id. With
 * `onUnavailable: 'no-session'`, `disconnect` and `connect` also suspend and resume express-session.
 */
export class HoldfastStore extends Store {
  readonly #options: HoldfastStoreOptions;
  readonly #store: SessionStore;
  /** The save queues, keyed by session object, because each concurrent request for a session has its own object. */
  readonly #chains = new SaveChains();

  /** @throws {RequestError} VALIDATION */
  constructor(options: HoldfastStoreOptions) {
    super();
    this.#options = Object(options) as HoldfastStoreOptions;
    checkTtlOptions(this.#options);
    const { onUnavailable = 'error', disableTouch } = this.#options;
    checkSwitch('disableTouch', disableTouch);
    const own: SessionStoreOptions = {
      ...options,
      onUnavailable: onUnavailable === 'no-session' ? 'error' : onUnavailable,
      onAvailability: (isAvailable, failure) => {
        this.emit(isAvailable ? 'available' : 'unavailable', failure);
        if (onUnavailable === 'no-session') this.emit(isAvailable ? 'connect' : 'disconnect');
      },
      onSaved: ({ id, isDropped }) => this.emit(isDropped ? 'dropped' : 'merged', id),
    };
    this.#store = new SessionStore(own);
  }

  /** Returns the session with its current cookie expiry, or null if it does not exist. */
  override get(sessionId: string): Promise<SessionData | null>;
  override get(sessionId: string, callback: Callback<SessionData | null>): void;
  override get(sessionId: string, callback?: Callback<SessionData | null>): Promise<SessionData | null> | undefined {
    return deliver(this.#get(sessionId), callback, this.#options);
  }

  /**
   * Saves a new session, or the changes since the session was read. The save is dropped if the session has since been
   * destroyed. If its time to live is zero or negative, the session is destroyed instead of saved.
   */
  override set(sessionId: string, session: SessionData): Promise<void>;
  override set(sessionId: string, session: SessionData, callback?: Callback): void;
  override set(sessionId: string, session: SessionData, callback?: Callback): Promise<void> | undefined {
    return deliver(this.#set(sessionId, session), callback, this.#options);
  }

  /** Resets an existing session's time to live, subject to the `disableTouch` and `touchAfterMs` options. */
  override touch(sessionId: string, session: SessionData): Promise<void>;
  override touch(sessionId: string, session: SessionData, callback?: Callback): void;
  override touch(sessionId: string, session: SessionData, callback?: Callback): Promise<void> | undefined {
    return deliver(this.#touch(sessionId, session), callback, this.#options);
  }

  override destroy(sessionId: string): Promise<void>;
  override destroy(sessionId: string, callback?: Callback): void;
  override destroy(sessionId: string, callback?: Callback): Promise<void> | undefined {
    return deliver(this.#store.destroy(sessionId), callback, this.#options);
  }

  /** Returns all live, decodable sessions, each with its `id`, without updating their read counts or last access times. */
  override all(): Promise<(SessionData & { id: string })[]>;
  override all(callback: Callback<(SessionData & { id: string })[]>): void;
  override all(callback?: Callback<(SessionData & { id: string })[]>): Promise<unknown> | undefined {
    return deliver(this.#all(), callback, this.#options);
  }

  /** Returns the ids of live sessions, optionally for one user. */
  ids(callback: Callback<string[]>): void;
  ids(user: UserName | undefined, callback: Callback<string[]>): void;
  ids(user?: UserName): Promise<string[]>;
  ids(user?: UserName | Callback<string[]>, callback?: Callback<string[]>): Promise<string[]> | undefined {
    if (typeof user === 'function') return deliver(this.#store.ids(), user as Callback<string[]>, this.#options);
    return deliver(this.#store.ids(user), callback, this.#options);
  }

  /** Returns the number of live sessions. */
  override length(): Promise<number>;
  override length(callback: Callback<number>): void;
  override length(callback?: Callback<number>): Promise<number> | undefined {
    return deliver(this.#store.count(), callback, this.#options);
  }

  /** Destroys all sessions under the store's key prefix. */
  override clear(): Promise<void>;
  override clear(callback?: Callback): void;
  override clear(callback?: Callback): Promise<void> | undefined {
    return deliver(this.#store.clear(), callback, this.#options);
  }

  /** Destroys a user's sessions in this store (see the `user` option) and returns their number. */
  destroyByUser(user: UserName, callback: Callback<number>): void;
  destroyByUser(user: UserName): Promise<number>;
  destroyByUser(user: UserName, callback?: Callback<number>): Promise<number> | undefined {
    return deliver(this.#store.destroyByUser(user), callback, this.#options);
  }

  /** Lists a user's sessions, oldest first, without counting an access. The one with `sessionId` is marked as current. */
  devices(user: UserName, sessionId?: string): Promise<Device[]> {
    return this.#store.devices(user, sessionId);
  }

  /** Destroys the session with this ID from `devices`, if it is the user's, and returns whether it did. */
  destroyDevice(user: UserName, deviceId: string): Promise<boolean> {
    return this.#store.destroyDevice(user, deviceId);
  }

  /** Stops the store's background availability checks. The client stays open. */
  close(callback: Callback): void;
  close(): void;
  close(callback?: Callback): void {
    this.#store.close();
    void deliver(Promise.resolve(), callback, this.#options);
  }

  /** Creates a request's session from the result of `get`. */
  override createSession(request: Request, data: SessionData): Session & SessionData {
    const session = super.createSession(request, data);
    this.#chains.pass(data, session);
    return session;
  }

  async #get(sessionId: string): Promise<SessionData | null> {
    const found = await this.#store.read(sessionId);
    if (found === undefined) return null;
    const { fields, baseline, expiresAt } = found;
    reviveExpiry(fields, expiresAt, this.#options);
    this.#chains.begin(fields, baseline);
    return fields as unknown as SessionData;
  }

  async #set(sessionId: string, session: SessionData): Promise<void> {
    const ttlMs = ttlMsOf(session, this.#options);
    if (ttlMs !== null && ttlMs <= 0) return this.#store.destroy(sessionId);
    await this.#store.save(sessionId, session, ttlMs, this.#chains.of(session, sessionId), isSameCookie);
  }

  async #touch(sessionId: string, session: SessionData): Promise<void> {
    if (this.#options.disableTouch === true) return;
    const ttlMs = ttlMsOf(session, this.#options);
    if (ttlMs !== null && ttlMs <= 0) return this.#store.destroy(sessionId);
    const value = cookieOf(session);
    // The cookie is saved only if more than its expiry changed, since the cluster tracks the expiry.
    const cookie = value === undefined ? undefined : { name: 'cookie', value, isSame: isSameCookie };
    // Queue the touch behind this request's saves. If a save has just extended the expiry, the touch is skipped.
    await this.#store.touch(sessionId, ttlMs, this.#chains.of(session, sessionId), cookie);
  }

  async #all(): Promise<(SessionData & { id: string })[]> {
    const sessions: (SessionData & { id: string })[] = [];
    for await (const { id, fields, expiresAt } of this.#store.entries()) {
      reviveExpiry(fields, expiresAt, this.#options);
      sessions.push({ ...(fields as unknown as SessionData), id });
    }
    return sessions;
  }
}
