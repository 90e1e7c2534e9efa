import {
  checkSwitch,
  type Device,
  type Duration,
  type SessionFields,
  SessionStore,
  type SessionStoreOptions,
  ttlMsOption,
  type UserName,
} from '@holdfast/session-store';
import type { Context, MiddlewareHandler } from 'hono';
import { RequestStorage } from './request-storage.ts';

export interface HoldfastSessionsOptions extends SessionStoreOptions {
  /** Idle time after which a session expires. Default one day. */
  readonly ttlMs?: Duration | undefined;
  /** Reset the time to live only on saves, not on reads. Default false. */
  readonly disableTouch?: boolean | undefined;
}

/** The storage interface that @hono/session expects in the request context. */
interface SessionStorage {
  get(sessionId: string): Promise<SessionFields | null>;
  set(sessionId: string, session: SessionFields): void;
  delete(sessionId: string): void;
}

/** What this storage uses of @hono/session's `c.var.session`. */
interface HonoSession {
  readonly data: unknown;
  get(): Promise<unknown>;
}

function isDeleted(session: HonoSession): boolean {
  try {
    void session.data;
    return false;
  } catch (error) {
    return String(error).includes('destroyed');
  }
}

/**
 * Storage for @hono/session backed by a Holdfast cluster. Concurrent requests that change different fields of a
 * session both keep their changes, and a request still in flight cannot recreate a destroyed session.
 */
export class HoldfastSessions {
  readonly #store: SessionStore;
  readonly #settings: { readonly ttlMs: number; readonly disableTouch: boolean };

  /** @throws {RequestError} VALIDATION */
  constructor(options: HoldfastSessionsOptions) {
    this.#store = new SessionStore(options);
    const { disableTouch = false } = options;
    checkSwitch('disableTouch', disableTouch);
    this.#settings = { ttlMs: ttlMsOption(options), disableTouch };
  }

  /**
   * Register this before `useSession()`. The response is sent after the session is saved; if the save fails, the
   * request fails with the `RequestError`.
   */
  middleware(): MiddlewareHandler<{ Variables: { sessionStorage?: SessionStorage } }> {
    return async (context, next) => {
      const storage = new RequestStorage(this.#store, this.#settings);
      context.set('sessionStorage', storage);
      await next();
      const session = context.get('session' as never) as HonoSession | undefined;
      // A session that is deleted unread only loses its cookie.
      if (storage.isUnused && session !== undefined && isDeleted(session)) await this.regenerate(context);
      await storage.settle();
    };
  }

  /**
   * Destroys the request's session, so that the next `update` begins an empty one with a new ID. Call it at each login, or whoever knows
   * the earlier cookie is logged in too.
   * @throws {RequestError}
   */
  async regenerate(context: Context): Promise<void> {
    const { session, sessionStorage } = context.var as { session: HonoSession; sessionStorage: RequestStorage };
    // Only a read reveals the ID, which the cookie has encrypted.
    await session.get();
    sessionStorage.deleteRead();
  }

  /** Destroys a user's sessions in this store (see the `user` option) and returns their number. */
  destroyByUser(user: UserName): Promise<number> {
    return this.#store.destroyByUser(user);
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
  close(): void {
    this.#store.close();
  }
}
