import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { untakenDuring } from '../../../../test-kit/src/stores/absent-client.ts';
import { ScriptedClient } from '../../../../test-kit/src/stores/scripted-client.ts';
import { HoldfastStore } from '../src/index.ts';

describe('the requests of the Fastify store', () => {
  const generationOf = (generation: string) => ({ __fastifySessionMetadata: { generation } });

  const cases: readonly [
    string,
    options: object,
    change: object,
    generations: (string | undefined)[],
    sent: string,
    ttlMs?: number,
  ][] = [
    ['save a change', { disableTTL: true }, { n: 2 }, [undefined], 'save'],
    ['destroy an expired session', { ttl: () => 0 }, {}, [undefined], 'delete'],
    ['let an expired generation run out instead', { ttl: () => 0 }, {}, ['s'], 'save', 1],
    ['save a change within a generation', { ttl: 5 }, { n: 2 }, ['s'], 'save', 5_000],
    [
      'recreate a regenerated session, and then build on that',
      { ttl: 60 },
      generationOf('t'),
      ['s', 't'],
      'getRaw, txn',
    ],
  ];
  for (const [name, options, change, generations, sent, ttlMs] of cases) {
    it(name, async () => {
      const client = new ScriptedClient();
      const store = new HoldfastStore({ ...client.options, ...options });
      const session = Object.assign((await store.get('s')) ?? assert.fail(), change);
      for (const generation of generations)
        await (generation ? store.compareAndSet('s', generation, session) : store.set('s', session));
      assert.deepEqual([client.sent, client.last.ttlMs], [`getRaw, ${sent}`, ttlMs]);
    });
  }

  it('stay in order while a session object is saved repeatedly', async () => {
    const client = new ScriptedClient();
    const store = new HoldfastStore(client.options);
    const session = (await store.get('s')) ?? assert.fail();
    const save = (n: number) => store.compareAndSet('s', 's', Object.assign(session, { n }));
    client.script.push('ok', client.delayed(10));
    await Promise.race([save(2), save(3)]);
    void save(4);
    assert.equal(client.sent, 'getRaw, save, save');
  });

  it('write nothing over another generation', async () => {
    const client = new ScriptedClient();
    await assert.rejects(new HoldfastStore(client.options).compareAndSet('s', 't', generationOf('t') as never), {
      code: 'ENOENT',
    });
    assert.equal(client.sent, 'getRaw');
  });

  it('give the cookie the expiry of its session', async () => {
    const { options, clock } = Object.assign(new ScriptedClient(), {
      data: { cookie: { expires: new Date(0), originalMaxAge: 1 } },
    });
    assert.equal(
      (await new HoldfastStore(options).get('s'))?.cookie.expires,
      new Date(clock.wallMs() + 60_000).toISOString(),
    );
    assert.throws(() => new HoldfastStore({ ...options, ttl: 0 }), { code: 'VALIDATION' });
  });

  it("may fail unawaited in the process's first request", async () => {
    const require = createRequire(import.meta.url);
    const path = require.resolve('@fastify/session/lib/session.js');
    const loaded = require.cache[path];
    const prototype = { destroy: async () => store.destroy('s') };
    const { options, script, clock } = new ScriptedClient();
    require.cache[path] = { exports: { prototype }, loaded: true } as NodeJS.Module;
    const store = new HoldfastStore(options);
    require.cache[path] = loaded;
    script.push('NO_QUORUM');
    assert.deepEqual(
      await untakenDuring(() => {
        void prototype.destroy();
        return clock.pass(0);
      }),
      [],
    );
  });

  it('may fail unawaited in a bundled session class, and end when the store is closed', async () => {
    const { options, script, clock } = new ScriptedClient();
    const store = new HoldfastStore(options);
    const session = Object.create({ destroy: async () => store.destroy('s') });
    await store.set('s', session);
    script.push('NO_QUORUM');
    assert.deepEqual(
      await untakenDuring(() => {
        void session.destroy();
        return clock.pass(0);
      }),
      [],
    );
    await new Promise((resolve) => store.close(resolve));
    assert.equal(clock.pending, 0);
  });
});
