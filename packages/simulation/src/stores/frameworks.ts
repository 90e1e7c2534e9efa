/**
 * Calls each web session store as its framework does. The frameworks themselves do not run, because they use real
 * clocks and asynchronous cryptography.
 */
import { isDeepStrictEqual } from 'node:util';
import { environmentOf } from '@holdfast/client/store-environment';
import { HoldfastStore as ExpressStore } from '@holdfast/express-session';
import { HoldfastStore as FastifyStore } from '@holdfast/fastify-session';
import { HoldfastSessions } from '@holdfast/hono-session';
import { HoldfastStore as KoaStore } from '@holdfast/koa-session';
import { createHoldfastSessionStorage } from '@holdfast/react-router';
import type { Callback, SessionFields, SessionStoreOptions } from '@holdfast/session-store';
import { Violation } from '../invariants/violation.ts';

export interface WebStoreOptions extends SessionStoreOptions {
  /** The TTL of sessions whose cookie has no expiry. */
  readonly idleMs: number;
  readonly disableTouch: boolean;
}

/** The session object of one HTTP request. `maxAgeMs` is the cookie's. */
export interface RequestSession {
  /** The application changes this object before it saves. */
  readonly data: SessionFields;
  /** Rejects with the code `ENOENT` if the framework tells the application that the session has ended. */
  save(maxAgeMs: number | undefined): Promise<unknown>;
  /** Ends a request that has changed nothing. */
  touch(maxAgeMs: number | undefined): Promise<unknown>;
  destroy(): Promise<unknown>;
  /** Destroys the session, and returns whether its data may move to a new one. */
  regenerate?(): Promise<boolean>;
  /** Returns a session whose first save replaces this one under the same ID. */
  replace?(data: SessionFields): RequestSession;
}

export interface WebStore {
  read(id: string): Promise<RequestSession | undefined>;
  /** @param onId gets the ID if the store chooses its own */
  create(id: string, data: SessionFields, onId: (id: string) => void): Promise<RequestSession>;
  destroyByUser(user: string): Promise<unknown>;
  ids?(): Promise<string[] | undefined>;
  clear?(): Promise<unknown>;
  close(): void;
}

export const frameworks = { express, fastify, koa, hono, 'react-router': reactRouter } as const;
export type Framework = keyof typeof frameworks;

function withCallback<T>(call: (callback: Callback<T>) => void): Promise<T | undefined> {
  return new Promise((resolve, reject) => call((error, value) => (error ? reject(error) : resolve(value))));
}

/** Restarts the cookie's age, as Express and Fastify do before each save. */
function withCookie(data: SessionFields, maxAgeMs: number | undefined, options: object): never {
  const expires = maxAgeMs === undefined ? null : new Date(environmentOf(options).wallMs() + maxAgeMs);
  return Object.assign(data, { cookie: { originalMaxAge: maxAgeMs ?? null, expires } }) as never;
}

function express(options: WebStoreOptions): WebStore {
  const store = new ExpressStore({ ...options, ttl: options.idleMs / 1_000 });
  store.on('available', () => options.onAvailability?.(true));
  store.on('unavailable', () => options.onAvailability?.(false));
  const sessionOf = (id: string, data: SessionFields): RequestSession => ({
    data,
    save: (maxAgeMs) => withCallback((done) => store.set(id, withCookie(data, maxAgeMs, options), done)),
    touch: (maxAgeMs) => withCallback((done) => store.touch(id, withCookie(data, maxAgeMs, options), done)),
    destroy: () => withCallback((done) => store.destroy(id, done)),
  });
  return {
    async read(id) {
      const data = await withCallback((done) => store.get(id, done));
      return data ? sessionOf(id, data as SessionFields) : undefined;
    },
    create: async (id, data) => sessionOf(id, data),
    destroyByUser: (user) => withCallback((done) => store.destroyByUser(user, done)),
    ids: () => withCallback((done) => store.ids(done)),
    clear: () => withCallback((done) => store.clear(done)),
    close: () => store.close(),
  };
}

function fastify(options: WebStoreOptions): WebStore {
  const store = new FastifyStore({ ...options, ttl: options.idleMs / 1_000 });
  /** @param stored the generation that the store should have; undefined for a new ID */
  const sessionOf = (id: string, data: SessionFields, stored?: string): RequestSession => {
    const generation = String(data.name);
    let expected = stored;
    data.__fastifySessionMetadata = { generation };
    const save = async (maxAgeMs: number | undefined): Promise<void> => {
      const session = withCookie(data, maxAgeMs, options);
      await withCallback((done) =>
        expected === undefined ? store.set(id, session, done) : store.compareAndSet(id, expected, session, done),
      );
      expected = generation;
    };
    return {
      data,
      save,
      touch: save,
      destroy: () => withCallback((done) => store.destroy(id, done)),
      replace: (next) => sessionOf(id, next, generation),
    };
  };
  return {
    async read(id) {
      const data = (await withCallback<unknown>((done) => store.get(id, done))) as SessionFields | null;
      return data ? sessionOf(id, { ...data }, String(data.name)) : undefined;
    },
    create: async (id, data) => sessionOf(id, data),
    destroyByUser: (user) => withCallback((done) => store.destroyByUser(user, done)),
    close: () => store.close(),
  };
}

function koa(options: WebStoreOptions): WebStore {
  const store = new KoaStore({ ...options, ttlMs: options.idleMs });
  const sessionOf = (id: string, data: SessionFields, ctx: object): RequestSession => {
    const save = (maxAgeMs: number | undefined): Promise<void> => {
      const expiry = maxAgeMs && { _maxAge: maxAgeMs, _expire: environmentOf(options).wallMs() + maxAgeMs };
      return store.set(id, { ...data, ...expiry }, maxAgeMs ?? 'session', { ctx });
    };
    return { data, save, touch: save, destroy: () => store.destroy(id) };
  };
  return {
    async read(id) {
      const ctx = {};
      const data = await store.get(id, undefined, { ctx });
      return data && sessionOf(id, data, ctx);
    },
    create: async (id, data) => sessionOf(id, data, {}),
    destroyByUser: (user) => store.destroyByUser(user),
    close: () => store.close(),
  };
}

interface HonoStorage {
  get(id: string): Promise<SessionFields | null>;
  set(id: string, data: SessionFields): void;
  delete(id: string): void;
}

/** @hono/session writes at the end of a request, so each session object takes one save, touch or deletion. */
function hono(options: WebStoreOptions): WebStore {
  const sessions = new HoldfastSessions({ ...options, ttlMs: options.idleMs });
  const begin = (id: string): { storage: HonoStorage; sessionOf: (data: SessionFields) => RequestSession } => {
    const context = new Map<string, HonoStorage>();
    let respond = (): void => {};
    const handled = new Promise<void>((resolve) => {
      respond = resolve;
    });
    const response = sessions.middleware()(context as never, () => handled);
    const storage = context.get('sessionStorage') as HonoStorage;
    const endWith = (write?: () => void) => (): Promise<unknown> => {
      write?.();
      respond();
      return response;
    };
    const [touch, destroy] = [endWith(), endWith(() => storage.delete(id))];
    return { storage, sessionOf: (data) => ({ data, save: endWith(() => storage.set(id, data)), touch, destroy }) };
  };
  return {
    async read(id) {
      const { storage, sessionOf } = begin(id);
      // Concurrent reads reach the storage a moment apart, because each decrypts the cookie first.
      const decrypted = new Promise<void>((resolve) => environmentOf(options).after(1, resolve));
      const [first, second] = await Promise.all([storage.get(id), decrypted.then(() => storage.get(id))]);
      if (!isDeepStrictEqual(first, second))
        throw new Violation('a request sees one snapshot', `${JSON.stringify(first)}, then ${JSON.stringify(second)}`);
      return first ? sessionOf(first) : undefined;
    },
    create: async (id, data) => begin(id).sessionOf(data),
    destroyByUser: (user) => sessions.destroyByUser(user),
    close: () => sessions.close(),
  };
}

function reactRouter(options: WebStoreOptions): WebStore {
  // The cookie is the bare ID. It passes through `encode`, which reveals a new ID before the session is saved.
  const cookie = {
    name: 'id',
    isSigned: false,
    parse: async (header: string | null) => header,
    serialize: async (id: string, { encode }: { encode?: (id: string) => string } = {}) => encode?.(id) ?? id,
  };
  const storage = createHoldfastSessionStorage({ ...options, ttlMs: options.idleMs, cookie });
  type Session = Awaited<ReturnType<typeof storage.getSession>>;
  const sessionOf = (session: Session, data: SessionFields, onId?: (id: string) => void): RequestSession => {
    const encode = (id: string): string => {
      onId?.(id);
      return id;
    };
    let isDestroyed = false;
    /** A change after the request's own logout begins another session, and the checks require that this one stays ended. */
    const saveAfterLogout = async (): Promise<never> => {
      session.set('message', 'goodbye');
      await storage.commitSession(session);
      throw Object.assign(new Error('the session has ended'), { code: 'ENOENT' });
    };
    const save = async (maxAgeMs: number | undefined): Promise<void> => {
      if (isDestroyed) return saveAfterLogout();
      for (const name of Object.keys(session.data)) session.unset(name);
      for (const [name, value] of Object.entries(data)) session.set(name, value);
      const header = await storage.commitSession(session, { encode, ...(maxAgeMs && { maxAge: maxAgeMs / 1_000 }) });
      if (header.includes('=')) throw Object.assign(new Error('the session has ended'), { code: 'ENOENT' });
    };
    return {
      data,
      save,
      touch: save,
      async destroy() {
        await storage.destroySession(session);
        isDestroyed = true;
      },
      regenerate: async () => (await storage.regenerateSession(session)).has('name'),
    };
  };
  return {
    async read(id) {
      const session = await storage.getSession(id);
      return session.id === '' ? undefined : sessionOf(session, session.data);
    },
    create: async (_id, data, onId) => sessionOf(await storage.getSession(), data, onId),
    destroyByUser: storage.destroyByUser,
    close: storage.close,
  };
}
