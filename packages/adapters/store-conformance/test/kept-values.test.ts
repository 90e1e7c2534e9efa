// Tier: short
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { inspect, isDeepStrictEqual } from 'node:util';
import { RedisStore } from 'connect-redis';
import session, { type SessionData, type Store } from 'express-session';
import { Keyv } from 'keyv';
import { createStorage } from 'unstorage';
import { useLocalCluster } from '../../../../test-kit/src/local-cluster.ts';
import { secondaryStorage } from '../../better-auth/src/index.ts';
import { HoldfastStore as ExpressStore } from '../../express-session/src/index.ts';
import { HoldfastStore as FastifyStore } from '../../fastify-session/src/index.ts';
import { RequestStorage } from '../../hono-session/src/request-storage.ts';
import { Keyv5Holdfast } from '../../keyv/src/index.ts';
import { HoldfastStore as KoaStore } from '../../koa-session/src/index.ts';
import { createHoldfastSessionStorage } from '../../react-router/src/index.ts';
import { SessionStore } from '../../session-store/src/index.ts';
import { holdfastDriver } from '../../unstorage/src/index.ts';

/** Rows of the tables in the manual: what an application puts into a session. */
const values: readonly (readonly [string, unknown])[] = [
  ["`'🎉'.slice(0, 1)`, half an emoji", '🎉'.slice(0, 1)],
  ['a request body with a key `__proto__`', JSON.parse('{"__proto__":1}')],
  ['a list nested 200 deep', JSON.parse(`${'['.repeat(200)}${']'.repeat(200)}`)],
  ['an object of 1,500 fields', Object.fromEntries(Array.from({ length: 1_500 }, (_, i) => [`f${i}`, i]))],
  ['`undefined`', undefined],
  ['`NaN`', Number.NaN],
  ['`new Date(0)`', new Date(0)],
  ['`5n`', 5n],
  ["`new Map([['a', 1]])`", new Map([['a', 1]])],
  ['`new Set([1])`', new Set([1])],
  ['`/a/g`', /a/g],
  ["`Buffer.from('a')`", Buffer.from('a')],
  ['`new Float64Array([0.5])`', new Float64Array([0.5])],
];

/** Stores a session with a value, and reads it. */
type RoundTrip = (id: string, session: { readonly value: unknown }) => Promise<unknown>;

describe('values in sessions', () => {
  const nodes = useLocalCluster();

  it('come back as the table for applications says, from each store', async () => {
    const { client } = nodes;
    const overMemory = throughExpress(new session.MemoryStore());
    const web: Readonly<Record<string, RoundTrip>> = {
      'connect-redis': throughExpress(new RedisStore({ client: redisInMemory() })),
      Express: throughExpress(new ExpressStore({ client, prefix: 'express:' })),
      Fastify: throughExpress(new FastifyStore({ client, prefix: 'fastify:' }) as unknown as Store),
      async Koa(id, data) {
        const store = new KoaStore({ client, prefix: 'koa:' });
        await store.set(id, data, 60_000);
        return store.get(id);
      },
      async Hono(id, data) {
        const store = new SessionStore({ client, prefix: 'hono:' });
        const request = () => new RequestStorage(store, { ttlMs: 60_000, disableTouch: true });
        const writing = request();
        writing.set(id, data);
        await writing.settle();
        return request().get(id);
      },
      async 'React Router'(_id, data) {
        const { getSession, commitSession } = createHoldfastSessionStorage({ client, prefix: 'react-router:' });
        const session = await getSession();
        for (const [field, value] of Object.entries(data)) session.set(field, value);
        return (await getSession(await commitSession(session))).data;
      },
      async 'Better Auth'(id, data) {
        const storage = secondaryStorage({ client });
        await storage.set(id, JSON.stringify(data));
        return JSON.parse(String(await storage.get(id)));
      },
    };
    const keyv = new Keyv({ store: new Keyv5Holdfast({ client }), throwOnErrors: true });
    const storage = createStorage({ driver: holdfastDriver({ client }) });
    const others: readonly RoundTrip[] = [
      async (id, data) => {
        await keyv.set(id, data);
        return keyv.get(id);
      },
      async (id, data) => {
        await storage.setItem(id, data as never);
        return storage.getItem(id);
      },
      async (id, data) => {
        await storage.setItemRaw(id, data);
        return storage.getItemRaw(id);
      },
    ];

    const rows: string[][] = [];
    for (const [i, [name, value]] of values.entries()) {
      const comesBack = (roundTrip: RoundTrip) => outcome(roundTrip, `s${i}`, value);
      const expected = await comesBack(overMemory);
      for (const [store, roundTrip] of Object.entries(web)) {
        assert.equal(await comesBack(roundTrip), expected, `${store}: ${name}`);
      }
      rows.push([name, expected, ...(await Promise.all(others.map(comesBack)))]);
    }
    const documented = await tableRows('stores');
    for (const [name, ...outcomes] of rows) assert.deepEqual(documented.get(name), outcomes, name);
  });
});

/** The tables of a page about using Holdfast: what stands behind the first cell of each row. */
async function tableRows(page: string): Promise<ReadonlyMap<string | undefined, readonly string[]>> {
  const text = await readFile(new URL(`../../../../docs/reference/${page}.md`, import.meta.url), 'utf8');
  const rows = text.split('\n').map((line) => line.split(' | ').map((cell) => cell.replace(/^\| | *\|$/g, '').trim()));
  return new Map(rows.map(([name, ...cells]) => [name, cells]));
}

/** The value that comes back, as the tables say it. */
async function outcome(roundTrip: RoundTrip, id: string, value: unknown): Promise<string> {
  let found: unknown;
  try {
    found = await roundTrip(id, { value });
  } catch {
    return 'rejected';
  }
  if (!Object.hasOwn(found as object, 'value')) return 'omitted';
  const back = (found as { readonly value: unknown }).value;
  return isDeepStrictEqual(back, value)
    ? 'unchanged'
    : `\`${inspect(back, { breakLength: Number.POSITIVE_INFINITY })}\``;
}

function throughExpress(store: Store): RoundTrip {
  return async (id, data) => {
    const cookie = { originalMaxAge: null, path: '/' };
    await new Promise<void>((resolve, reject) => {
      store.set(id, { ...data, cookie } as unknown as SessionData, (error) => (error ? reject(error) : resolve()));
    });
    return new Promise((resolve, reject) => {
      store.get(id, (error, found) => (error ? reject(error) : resolve(found)));
    });
  };
}

/** What connect-redis asks of a client, with the texts in memory. */
function redisInMemory(): never {
  const texts = new Map<string, string>();
  const client = {
    get: async (key: string) => texts.get(key) ?? null,
    set: async (key: string, text: string) => texts.set(key, text),
  };
  return client as never;
}
