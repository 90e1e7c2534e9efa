import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { withThresholds } from '@holdfast/base';
import type { PolicySettings } from '@holdfast/protocol';
import type { Redis } from 'ioredis';
import { type TestProxy, until, useCluster } from './test-cluster.ts';

const TTL = 10_000;
/** A busy test machine may take longer for a read than a node waits. */
const patient = (test: () => Promise<void>) => () => withThresholds({ 'replica.skipReadMs': 20_000 }, test);

describe('a policy with touch-after', () => {
  const cluster = useCluster(3);
  let proxy: TestProxy;
  let key = '';
  let keys = 0;

  const setPolicy = (pattern: string, more: Partial<PolicySettings>) =>
    cluster.root.execute<'set-policy'>({ type: 'set-policy', pattern, db: 0, stayDeletedMs: 60_000, ...more });
  const revision = async () => (await cluster.root.meta(key))?.revision;

  /** Sends a line in which K is the key, and AT a time just after its expiry. Returns the reply, and if it was written. */
  async function send(redis: Redis, line: string): Promise<[reply: unknown, isWritten: boolean]> {
    const [before, atMs] = [await revision(), (await redis.pexpiretime(key)) + 5_000];
    const known: Record<string, string | number> = { K: key, AT: Math.floor(atMs / 1_000), AT_MS: atMs, TTL };
    const [name, ...args] = line.split(' ').map((word) => known[word] ?? word);
    return [await redis.call(String(name), ...args), (await revision()) !== before];
  }

  before(async () => {
    proxy = await cluster.addProxy();
    await setPolicy('s:*', { touchAfterPercent: 1 });
    await setPolicy('timed:*', { touchAfterMs: 3_600_000 });
    await setPolicy('plain:*', {});
  });
  beforeEach(() => {
    keys += 1;
    key = `s:${keys}`;
  });

  for (const route of ['a proxy', 0, 1, 2] as const) {
    describe(`through ${route === 'a proxy' ? route : `node ${route + 1}`}`, () => {
      let redis: Redis;
      before(() => {
        redis = route === 'a proxy' ? proxy.connect() : cluster.direct({}, route);
      });

      it(
        'skips an EXPIRE or an unchanged SET of any spelling, also for a key with a user',
        patient(async () => {
          await redis.set(key, 'v', 'EX', TTL);
          await redis.call('SESSION.SETUSER', key, 'ann');
          for (const line of ['expire K TTL', `pexpire K ${TTL}000`, 'expireat K AT', 'pexpireat K AT_MS'])
            assert.deepEqual(await send(redis, line), [1, false], line);
          for (const line of ['set K v ex TTL', 'setex K TTL v', `psetex K ${TTL}000 v`, 'set K v pxat AT_MS'])
            assert.deepEqual(await send(redis, line), ['OK', false], line);
        }),
      );

      it(
        'writes whatever changes the value, is conditional, or does more to the expiry than to postpone it a little',
        patient(async () => {
          const changes = ['set K w ex TTL', 'set K v ex TTL xx', 'expire K TTL xx', 'set K v', 'persist K'];
          for (const line of [...changes, `expire K ${TTL - 60}`, `expire K ${TTL + 102}`, `setex K ${TTL + 102} v`]) {
            await redis.multi().set(key, 'v', 'EX', TTL).exec();
            assert.equal((await send(redis, line))[1], true, line);
          }
        }),
      );

      it('hides no logout', async () => {
        await redis.set(key, 'v', 'EX', TTL);
        await cluster.root.delete(key);
        assert.deepEqual([await redis.expire(key, TTL), await redis.exists(key)], [0, 0]);
      });
    });
  }

  it(
    'skips only under a policy that asks for it, and never half of the TTL',
    patient(async () => {
      const redis = proxy.connect();
      for (const [prefix, isWritten] of Object.entries({ 'timed:': false, 'plain:': true, 'other:': true })) {
        key = `${prefix}1`;
        await redis.set(key, 'v', 'EX', TTL);
        assert.deepEqual(await send(redis, 'expire K TTL'), [1, isWritten], prefix);
      }
      key = 'timed:2';
      await redis.set(key, 'v', 'EX', 100);
      assert.deepEqual(await send(redis, 'expire K 201'), [1, true]);
    }),
  );

  it(
    'counts a skipped write as an access, and needs the right to write',
    patient(async () => {
      const redis = proxy.connect();
      await redis.set(key, 'v', 'EX', TTL);
      const { createdAt } = (await cluster.root.meta(key)) ?? assert.fail();
      await sleep(20);
      assert.deepEqual(await send(redis, 'expire K TTL'), [1, false]);
      await until(
        'the access is replicated',
        async () => ((await cluster.root.meta(key))?.lastAccessedAt ?? 0) > createdAt,
      );
      const reader = proxy.connect({ password: await cluster.createToken('reader', { role: 'read' }) });
      await assert.rejects(reader.expire(key, TTL), /NOPERM/);
    }),
  );

  it('never skips a retry, whose first attempt may still arrive', async () => {
    const redis = proxy.connect();
    await redis.set(key, 'v', 'EX', TTL);
    const before = await revision();
    proxy.network.intercept = (frame, deliver) => {
      if (!frame.includes(key)) return deliver();
      proxy.network.intercept = undefined;
      proxy.network.cut();
    };
    assert.equal(await redis.expire(key, TTL), 1);
    assert.notEqual(await revision(), before);
  });

  it('never skips the write of a native client', async () => {
    await cluster.root.store(key, 'v', { ttlMs: 1_000 * TTL });
    const before = await revision();
    assert.notEqual((await cluster.root.store(key, 'v', { ttlMs: 1_000 * TTL })).revision, before);
  });
});
