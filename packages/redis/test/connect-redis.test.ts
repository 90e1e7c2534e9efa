import assert from 'node:assert/strict';
import { RedisStore } from 'connect-redis';
import type { SessionData } from 'express-session';
import { createClient } from 'redis';
import { type RedisNode, startRedisNode } from '../../../test-kit/src/redis-node.ts';
import { HoldfastStore } from '../../adapters/express-session/src/index.ts';

type Data = SessionData & Record<string, unknown>;

const session = (fields: object) => ({ cookie: { originalMaxAge: 60_000, path: '/' }, ...fields }) as unknown as Data;

describe('an application that moves between connect-redis and HoldfastStore', () => {
  let server: RedisNode;
  let redis: ReturnType<typeof createClient>;
  let old: RedisStore;
  let store: HoldfastStore;

  before(async () => {
    server = await startRedisNode();
    redis = createClient({ url: `redis://${server.host}:${server.port}` });
    await redis.connect();
    old = new RedisStore({ client: redis });
    store = new HoldfastStore({ client: server.node.client(), format: 'json' });
  });
  after(async () => {
    store.close();
    await redis.close();
    await server[Symbol.asyncDispose]();
  });

  it('logs nobody out on the way there and back', async () => {
    await old.set('ada', session({ user: 'ada' }));
    const read = (await store.get('ada')) as Data;
    assert.equal(read.user, 'ada');
    await store.set('ada', Object.assign(read, { cart: ['book'] }));
    await store.set('bob', session({ user: 'bob' }));
    const back = (await old.get('ada')) as Data;
    assert.deepEqual([back.user, back.cart], ['ada', ['book']]);
    assert.equal(((await old.get('bob')) as Data).user, 'bob');
    assert.deepEqual((await store.all()).map(({ id }) => id).sort(), ['ada', 'bob']);
    await old.destroy('ada');
    assert.equal(await store.get('ada'), null);
  });

  it('keeps what two requests change at once', async () => {
    await old.set('both', session({ a: 0, b: 0 }));
    const [one, two] = [(await store.get('both')) as Data, (await store.get('both')) as Data];
    await Promise.all([
      store.set('both', Object.assign(one, { a: 1 })),
      store.set('both', Object.assign(two, { b: 1 })),
    ]);
    const { a, b } = (await old.get('both')) as Data;
    assert.deepEqual([a, b], [1, 1]);
  });

  it('reads sessions that were stored as fields, too', async () => {
    const plain = new HoldfastStore({ client: server.node.client() });
    await plain.set('eve', session({ user: 'eve' }));
    const read = (await store.get('eve')) as Data;
    await store.set('eve', Object.assign(read, { n: 1 }));
    assert.equal(((await old.get('eve')) as Data).n, 1);
    plain.close();
  });
});
