import {
  type Device,
  type Duration,
  type IsSameField,
  ignorable,
  SaveChains,
  type SessionFields,
  SessionStore,
  type SessionStoreOptions,
  ttlMsOption,
  type UserName,
} from '@holdfast/session-store';
import { prepareClassOf, prepareSessionClasses } from './session-class.ts';

export interface HoldfastStoreOptions extends SessionStoreOptions {
  /** Time to live of sessions with a browser-session cookie (`maxAge: 'session'`). Default one day. */
  readonly ttlMs?: Duration | undefined;
}

/** Options that koa-session passes to `get` and `set`. Versions before 6.1 omit the context. */
interface CallOptions {
  readonly ctx?: { readonly session?: unknown };
  readonly rolling?: boolean | undefined;
}

const OLD_VERSION_WARNING =
  'with this version of koa-session, concurrent requests can overwrite each other and undo a logout: upgrade it to 6.1 or later';

/** `_expire` differs at every save, but this does not count as a change, because `get` recomputes it from the TTL. */
const isSameField: IsSameField = (field) => field === '_expire';

/**
 * A koa-session store backed by a Holdfast cluster. Concurrent requests that change different fields of a session both
 * keep their changes, and a request still in flight cannot recreate a destroyed session.
 *
 * Methods reject with a `RequestError` on failure or timeout. Their promises are safe to ignore.
 */
export class HoldfastStore {
  readonly #ttlMs: number;
  readonly #store: SessionStore;
  /** The save queues, keyed by request context, because koa-session creates a new session object at every read. */
  readonly #chains = new SaveChains();
  #hasWarned = false;

  /** @throws {RequestError} VALIDATION */
  constructor(options: HoldfastStoreOptions) {
    this.#store = new SessionStore(options);
    this.#ttlMs = ttlMsOption(options);
    void prepareSessionClasses();
  }

  /** Returns the session, or undefined if it does not exist. */
  get(key: string, _maxAge?: unknown, options: CallOptions = {}): Promise<SessionFields | undefined> {
    if ('rolling' in options && options.ctx === undefined && !this.#hasWarned) {
      this.#hasWarned = true;
      process.emitWarning(OLD_VERSION_WARNING, 'HoldfastWarning');
    }
    return ignorable(this.#get(key, options.ctx));
  }

  async #get(key: string, ctx: object | undefined): Promise<SessionFields | undefined> {
    const found = await this.#store.read(key);
    if (found === undefined) return undefined;
    const { fields, baseline, expiresAt } = found;
    const { _maxAge: maxAgeMs } = fields;
    // koa-session sets the TTL to `maxAge` plus a margin, so the cookie expires at `expiresAt - margin`. If the
    // session's maximum lifetime caps `expiresAt`, there is no margin to subtract.
    if (typeof maxAgeMs === 'number' && expiresAt !== null && baseline.ttlMs !== null) {
      const { createdAt, lifetimeMs, ttlMs } = baseline;
      const isAtItsLimit = lifetimeMs !== null && baseline.expiresAt === createdAt + lifetimeMs;
      fields._expire = isAtItsLimit ? expiresAt : expiresAt - ttlMs + maxAgeMs;
    }
    if (ctx !== undefined) this.#chains.begin(ctx, baseline);
    return fields;
  }

  /** Saves a new session, or the changes since the request read it. The save is dropped if the session was destroyed. */
  set(key: string, session: object, maxAgeMs?: unknown, { ctx }: CallOptions = {}): Promise<void> {
    return ignorable(this.#set(key, session, maxAgeMs, ctx));
  }

  async #set(key: string, session: object, maxAgeMs: unknown, ctx: CallOptions['ctx']): Promise<void> {
    // Patch the session's class here, not in `get`, where reading `ctx.session` could create an unwanted session.
    if (ctx !== undefined) prepareClassOf(Object(ctx.session));
    const ttlMs = typeof maxAgeMs === 'number' ? maxAgeMs : this.#ttlMs;
    if (ttlMs <= 0) return this.#store.destroy(key);
    await this.#store.save(key, session, ttlMs, this.#chains.of(ctx ?? session, key), isSameField);
  }

  destroy(key: string, { ctx }: CallOptions = {}): Promise<void> {
    return ignorable(this.#destroy(key, ctx));
  }

  /** `regenerate` destroys the session, and then saves its data under a new ID. That must not undo a logout that came in between. */
  async #destroy(key: string, ctx: CallOptions['ctx']): Promise<void> {
    const user = ctx && this.#chains.of(ctx, key).baseline?.user;
    if ((await this.#store.tryDestroy(key)) || !user) return;
    const session = Object(ctx?.session);
    for (const name of Object.keys(session.toJSON?.() ?? {})) delete session[name];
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
