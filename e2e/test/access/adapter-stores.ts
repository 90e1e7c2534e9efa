/** Every adapter behind the interface of express-session, so that all of them inherit the conformance cases. */
import { EventEmitter } from 'node:events';
import { callbackify } from 'node:util';
import type { Client } from '@holdfast/client';
import { secondaryStorage } from '../../../packages/adapters/better-auth/src/index.ts';
import { HoldfastStore as ExpressStore } from '../../../packages/adapters/express-session/src/index.ts';
import { HoldfastStore as FastifyStore } from '../../../packages/adapters/fastify-session/src/index.ts';
import { RequestStorage } from '../../../packages/adapters/hono-session/src/request-storage.ts';
import { Keyv5Holdfast, Keyv6Holdfast } from '../../../packages/adapters/keyv/src/index.ts';
import { HoldfastStore as KoaStore } from '../../../packages/adapters/koa-session/src/index.ts';
import { createHoldfastSessionStorage } from '../../../packages/adapters/react-router/src/index.ts';
import { SessionStore } from '../../../packages/adapters/session-store/src/index.ts';
import type { SessionData, Store } from '../../../packages/adapters/store-conformance/src/index.ts';
import { holdfastDriver } from '../../../packages/adapters/unstorage/src/index.ts';

interface Options {
  readonly client: Client;
  readonly prefix: string;
  readonly timeoutMs: number;
}

interface Methods {
  get(id: string): Promise<unknown>;
  set(id: string, session: SessionData, ttlMs: number): unknown;
  destroy(id: string): unknown;
  all?(): Promise<unknown[]>;
  clear?(): unknown;
  close?(): unknown;
}

export type ClosableStore = Store & Pick<Methods, 'close'>;

const DAY_MS = 86_400_000;

export const adapterStores: Readonly<Record<string, (options: Options) => ClosableStore>> = {
  express: (options) => new ExpressStore(options) as unknown as ClosableStore,
  fastify(options) {
    const store = new FastifyStore(withUser(options));
    return storeOf({
      get: (id) => store.get(id),
      set: (id, session) => store.set(id, session as never),
      destroy: (id) => store.destroy(id),
      ...clearedByUser(store, options),
    });
  },
  koa(options) {
    const store = new KoaStore(withUser(options));
    return storeOf({
      get: (id) => store.get(id),
      set: (id, session, ttlMs) => store.set(id, session, ttlMs),
      destroy: (id) => store.destroy(id),
      ...clearedByUser(store, options),
    });
  },
  hono(options) {
    const store = new SessionStore(withUser(options));
    const request = async (use: (storage: RequestStorage) => unknown, ttlMs = DAY_MS): Promise<unknown> => {
      const storage = new RequestStorage(store, { ttlMs, disableTouch: true });
      const result = await use(storage);
      await storage.settle();
      return result;
    };
    return storeOf({
      get: (id) => request((storage) => storage.get(id)),
      set: (id, session, ttlMs) => request((storage) => storage.set(id, session), ttlMs),
      destroy: (id) => request((storage) => storage.delete(id)),
      ...clearedByUser(store, options),
    });
  },
  'react-router'(options) {
    const storage = createHoldfastSessionStorage({ ...withUser(options), cookie: { secrets: ['secret'] } });
    // This storage chooses its own IDs.
    const cookies = new Map<string, string>();
    const sessionOf = (id: string) => storage.getSession(cookies.get(id));
    return storeOf({
      get: async (id) => parse((await sessionOf(id)).get('text')),
      async set(id, data, ttlMs) {
        const text = JSON.stringify(data);
        const session = await sessionOf(id);
        session.set('text', text);
        cookies.set(id, await storage.commitSession(session, { expires: new Date(Date.now() + ttlMs) }));
      },
      destroy: async (id) => storage.destroySession(await sessionOf(id)),
      ...clearedByUser(storage, options),
    });
  },
  keyv5: (options) => keyvStore(new Keyv5Holdfast(options), (ttlMs) => ttlMs),
  keyv6: (options) => keyvStore(new Keyv6Holdfast(options), (ttlMs) => Date.now() + ttlMs),
  unstorage(options) {
    const driver = holdfastDriver(options);
    return storeOf({
      get: async (id) => parse(await driver.getItem(id)),
      set: (id, session, ttlMs) => driver.setItem?.(id, JSON.stringify(session), { ttl: ttlMs / 1_000 }),
      destroy: (id) => driver.removeItem?.(id, {}),
      async all() {
        const items = (await driver.getKeys('', {})).map((key) => ({ key }));
        return (await driver.getItems?.(items))?.map(({ value }) => parse(value)) ?? [];
      },
      clear: () => driver.clear?.('', {}),
    });
  },
  'better-auth'(options) {
    const storage = secondaryStorage(options);
    return storeOf({
      get: async (id) => parse(await storage.get(id)),
      set: (id, session, ttlMs) => storage.set(id, JSON.stringify(session), ttlMs / 1_000),
      destroy: (id) => storage.delete(id),
    });
  },
};

function keyvStore(store: Keyv5Holdfast | Keyv6Holdfast, expiryOf: (ttlMs: number) => number): ClosableStore {
  return storeOf({
    get: async (id) => parse(await store.get(id)),
    set: (id, session, ttlMs) => store.set(id, JSON.stringify(session), expiryOf(ttlMs)),
    destroy: (id) => store.delete(id),
    async all() {
      const sessions: unknown[] = [];
      for await (const [, value] of store.iterator()) sessions.push(parse(value));
      return sessions;
    },
    clear: () => store.clear(),
  });
}

/** The only bulk call of some stores is `destroyByUser`, so all their sessions get the same user. */
function withUser(options: Options): Options & { user(): string } {
  return { ...options, user: () => options.prefix };
}

function clearedByUser(
  store: Pick<SessionStore, 'destroyByUser' | 'close'>,
  { prefix }: Options,
): Pick<Methods, 'clear' | 'close'> {
  return { clear: () => store.destroyByUser(prefix), close: () => store.close() };
}

function storeOf({ get, set, destroy, all, clear, close }: Methods): ClosableStore {
  return Object.assign(new EventEmitter(), {
    get: callbackify(get),
    set: callbackify(async (id: string, session: SessionData) => {
      const expires = session.cookie?.expires;
      const ttlMs = expires ? new Date(expires).getTime() - Date.now() : DAY_MS;
      await (ttlMs > 0 ? set(id, session, ttlMs) : destroy(id));
    }),
    destroy: callbackify(async (id: string) => destroy(id)),
    all: all && callbackify(all),
    length: all && callbackify(async () => (await all()).length),
    clear: clear && callbackify(async () => clear()),
    close,
  }) as unknown as ClosableStore;
}

function parse(text: unknown): unknown {
  return typeof text === 'string' ? JSON.parse(text) : undefined;
}
