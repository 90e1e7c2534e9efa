import type { SessionStore as FastifySessionStore } from '@fastify/session';
import {
  type Baseline,
  type Callback,
  type CookieTtlOptions,
  checkTtlOptions,
  type Device,
  deliver,
  isSameCookie,
  reviveExpiry,
  SaveChains,
  type SessionFields,
  SessionStore,
  type SessionStoreOptions,
  ttlMsOf,
  type UserName,
} from '@holdfast/session-store';
import { prepareClassOf, prepareSessionClass } from './session-class.ts';

export interface HoldfastStoreOptions extends SessionStoreOptions, CookieTtlOptions {}

type Session = Parameters<FastifySessionStore['set']>[1];

/**
 * The extra field in which `get` puts the session's original state (`Baseline`), so that `set` can save only the
 * changes. It must be a field, because @fastify/session copies nothing else into its own session object.
 */
const CARRIER = '@holdfast';
/** The field in which @fastify/session keeps a session's generation, which changes when the session is regenerated. */
const METADATA_FIELD = '__fastifySessionMetadata';

/** The value of the `CARRIER` field. Its `toJSON` returns undefined, so the field never appears in the session's JSON. */
class Carried {
  readonly baseline: Baseline;
  constructor(baseline: Baseline) {
    this.baseline = baseline;
  }
  toJSON(): undefined {
    return undefined;
  }
}

/**
 * A @fastify/session store backed by a Holdfast cluster. Concurrent requests that change different fields of a session
 * both keep their changes, and a request still in flight cannot recreate a destroyed session.
 *
 * Store methods take a callback or return a promise, which is safe to ignore. Methods reject with a `RequestError` on
 * failure or timeout.
 */
export class HoldfastStore implements FastifySessionStore {
  readonly #options: HoldfastStoreOptions;
  readonly #store: SessionStore;
  /** The save queue of each session object. A queue tracks the last saved state, starting from the state in `CARRIER`. */
  readonly #chains = new SaveChains();

  /** @throws {RequestError} VALIDATION */
  constructor(options: HoldfastStoreOptions) {
    this.#options = Object(options) as HoldfastStoreOptions;
    checkTtlOptions(this.#options);
    this.#store = new SessionStore(options);
    prepareSessionClass();
  }

  /** Returns the session with its current cookie expiry, or null if it does not exist. */
  get(sessionId: string): Promise<Session | null>;
  get(sessionId: string, callback: Callback<Session | null>): void;
  get(sessionId: string, callback?: Callback<Session | null>): Promise<Session | null> | undefined {
    return deliver(this.#get(sessionId), callback, this.#options);
  }

  /**
   * Saves a new session, or the changes since the session was read. The save is dropped if the session has since been
   * destroyed. Without changes it only resets the time to live, unless the expiry would move by less than the
   * `touchAfterMs` option. With `conflict: 'last-write'`, that reset also replaces the session.
   */
  set(sessionId: string, session: Session): Promise<void>;
  set(sessionId: string, session: Session, callback: Callback): void;
  set(sessionId: string, session: Session, callback?: Callback): Promise<void> | undefined {
    return deliver(this.#set(sessionId, session), callback, this.#options);
  }

  /**
   * Like `set`, but a change fails with the code `ENOENT` if the session has since been destroyed or regenerated.
   * It is for @fastify/session from version 11.2, in which a regenerated session keeps its id and gets a new generation.
   */
  compareAndSet(sessionId: string, generation: string, session: Session): Promise<void>;
  compareAndSet(sessionId: string, generation: string, session: Session, callback: Callback): void;
  compareAndSet(
    sessionId: string,
    generation: string,
    session: Session,
    callback?: Callback,
  ): Promise<void> | undefined {
    return deliver(this.#set(sessionId, session, generation), callback, this.#options);
  }

  destroy(sessionId: string): Promise<void>;
  destroy(sessionId: string, callback: Callback): void;
  destroy(sessionId: string, callback?: Callback): Promise<void> | undefined {
    return deliver(this.#store.destroy(sessionId), callback, this.#options);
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

  async #get(sessionId: string): Promise<Session | null> {
    const found = await this.#store.read(sessionId);
    if (found === undefined) return null;
    const { fields, baseline, expiresAt } = found;
    reviveExpiry(fields, expiresAt, this.#options);
    fields[CARRIER] = new Carried(baseline);
    return fields as unknown as Session;
  }

  /** @param generation if given, the stored session must have this generation */
  async #set(sessionId: string, session: Session, generation?: string): Promise<void> {
    prepareClassOf(session);
    const { [CARRIER]: carried, ...fields } = session as unknown as SessionFields;
    // A session's first generation is its ID, which `hashIds` must hide. A null generation stands for the ID.
    if (this.#options.hashIds === true && generationOf(fields[METADATA_FIELD], sessionId) === sessionId)
      fields[METADATA_FIELD] = { generation: null };
    const ttlMs = ttlMsOf(fields, this.#options);
    const isExpired = ttlMs !== null && ttlMs <= 0;
    const chain = this.#chains.of(session, sessionId, carried instanceof Carried ? carried.baseline : undefined);
    if (generation === undefined) {
      await (isExpired
        ? this.#store.destroy(sessionId)
        : this.#store.save(sessionId, fields, ttlMs, chain, isSameCookie));
      return;
    }

    const isExpected = (metadata: unknown) => generationOf(metadata, sessionId) === generation;
    // Save an expired session with a TTL of 1 ms instead of destroying it. `destroy` ignores generations, so it could
    // delete a regenerated session with the same ID.
    const leftMs = isExpired ? 1 : ttlMs;
    // If the request read the session and its copy still has the expected generation, save only the changes. The stored
    // generation needs no check: regenerating replaces the session, and the cluster drops saves based on a replaced
    // session.
    const isChange = chain.baseline !== undefined && isExpected(fields[METADATA_FIELD]);
    const baseline = isChange
      ? await this.#store.save(sessionId, fields, leftMs, chain, isSameCookie)
      : await this.#store.recreate(sessionId, fields, leftMs, METADATA_FIELD, isExpected);
    if (baseline === undefined)
      throw Object.assign(new Error('the session has ended or was regenerated'), { code: 'ENOENT' });
    if (!isChange) this.#chains.begin(session, baseline);
  }
}

/** A session from before version 11.2 of @fastify/session has its id as its generation. */
function generationOf(metadata: unknown, sessionId: string): unknown {
  return Object(metadata).generation ?? sessionId;
}
