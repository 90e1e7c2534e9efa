// Tier: short
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { withThresholds } from '@holdfast/base';
import { Requester } from '@holdfast/frontend';
import { addressesIn, RequestError } from '@holdfast/protocol';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { until } from '../../../test-kit/src/waiting.ts';

type Word = string | number | Buffer;
const DAY_MS = 86_400_000;
const [HOME, WORK, CAFE, THIEF] = ['192.0.2.1', '192.0.2.2', '2001:db8::3', '192.0.2.4'];
const alwaysDue = { 'redis.loginSlideMs': 1 };
const noInterval = { 'redis.loginAddressIntervalMs': 0 };

describe('the writes of SESSION.CHECK', () => {
  const server = useRedisNode();
  const redis = server.connect();
  const other = server.connect();
  const { execute } = Requester.prototype;
  let [user, prefix, key, tests] = ['', '', '', 0];
  /** The touches and changes of tags that the node has started. */
  let writes: Promise<unknown>[] = [];
  /** Each of them waits for this first. */
  let gate: () => Promise<unknown> = async () => {};

  const keyOf = (number: number): string => prefix + String(number).padStart(31, '0');
  const create = (...options: Word[]) => redis.call('SESSION.CREATE', key, user, '{}', 'PX', DAY_MS, ...options);
  const check = (...options: Word[]) => redis.call('SESSION.CHECK', key, user, ...options);
  const metadata = async () => (await server.node.client().meta(key)) ?? assert.fail('the record is gone');
  const addresses = async () => addressesIn((await metadata()).tags);
  const started = (count: number) => until(`${count} writes have started`, async () => writes.length >= count);
  /** The reads let a job that the last check has started reach its write. */
  async function settled(): Promise<void> {
    for (let reads = 0; reads < 2; reads += 1) await other.exists(key);
    await Promise.allSettled(writes);
  }
  async function useFrom(address: Word, ...options: Word[]): Promise<void> {
    assert.equal(await check('ADDRESS', address, ...options), 1);
    await settled();
  }
  /** Holds the writes back. The result releases them, and resolves when they have ended. */
  function holdWrites(): () => Promise<void> {
    let open = (): void => {};
    const opened = new Promise<void>((resolve) => {
      open = resolve;
    });
    gate = () => opened;
    return () => {
      open();
      return settled();
    };
  }

  beforeEach(() => {
    tests += 1;
    [user, prefix, writes, gate] = [`ann ${tests}`, `shop${tests}:login:d`, [], async () => {}];
    key = keyOf(1);
    Requester.prototype.execute = function (this: Requester, ...args: Parameters<typeof execute>) {
      if (args[0].type !== 'touch' && args[0].type !== 'set-tags') return execute.apply(this, args);
      const write = gate().then(() => execute.apply(this, args));
      writes.push(write);
      return write;
    } as typeof execute;
  });
  afterEach(() => {
    Requester.prototype.execute = execute;
  });

  describe('that restart the TTL', () => {
    it('follow the reply, are shared by many checks, and outlast their connection', async () => {
      await create();
      const before = await metadata();
      const release = holdWrites();
      const closing = redis.duplicate();
      await sleep(5);
      const replies = await withThresholds(alwaysDue, () =>
        Promise.all(Array.from({ length: 20 }, () => closing.call('SESSION.CHECK', key, user))),
      );
      await closing.quit();
      assert.deepEqual([new Set(replies), (await metadata()).expiresAt], [new Set([1]), before.expiresAt]);
      await release();
      assert.equal(writes.length, 1);
      assert.ok(Number((await metadata()).expiresAt) > Number(before.expiresAt));
    });

    it('undo no logout', async () => {
      await create();
      const release = holdWrites();
      await sleep(5);
      await withThresholds(alwaysDue, () => check());
      assert.deepEqual([writes.length, await redis.call('SESSION.END', key)], [1, 1]);
      await release();
      assert.equal(await check(), 0);
    });

    const waiting: Record<string, { ttlMs?: number; idleMs?: number; options?: Word[]; thresholds?: object }> = {
      'with PX': { options: ['PX', DAY_MS] },
      'if under 30 s are left': { ttlMs: 29_000 },
      'if half of the TTL has passed': { ttlMs: 2_000, idleMs: 1_050, thresholds: { 'redis.loginSafeMs': 1 } },
      'if too many are running': { thresholds: { 'redis.loginBackgroundJobsMax': 0 } },
    };
    for (const [name, { ttlMs = DAY_MS, idleMs = 5, options = [], thresholds }] of Object.entries(waiting)) {
      it(`precede the reply ${name}`, async () => {
        await redis.call('SESSION.CREATE', key, user, '{}', 'PX', ttlMs);
        await sleep(idleMs);
        const release = holdWrites();
        let hasReplied = false;
        const checking = withThresholds({ ...alwaysDue, ...thresholds }, async () => {
          hasReplied = (await check(...options)) === 1;
        });
        await started(1);
        await other.ping();
        assert.equal(hasReplied, false);
        await Promise.all([release(), checking]);
        assert.equal(hasReplied, true);
      });
    }
  });

  describe('that record an address', () => {
    it('keep the last three, the newest first, and change nothing else', async () => {
      await create('ADDRESS', HOME, 'DEVICE', 'Phone');
      const { expiresAt, ttlMs } = await metadata();
      await withThresholds(noInterval, async () => {
        for (const address of [HOME, WORK, HOME, CAFE, WORK, THIEF]) await useFrom(address, 'KEEPTTL');
      });
      const [row] = (await redis.call('SESSION.LIST', user, 'WITHVALUES', 'WITHSTATE', 'WITHADDRESSES')) as unknown[][];
      assert.deepEqual(row?.slice(3), ['{}', 'Phone', null, [THIEF, CAFE, WORK]]);
      const after = await metadata();
      assert.deepEqual([writes.length, after.expiresAt, after.ttlMs], [3, expiresAt, ttlMs]);
    });

    it("wait a minute, and then record a thief who came just after the owner's new address", async () => {
      await create('ADDRESS', HOME);
      for (const address of [WORK, THIEF, THIEF, CAFE]) await useFrom(address);
      assert.deepEqual([writes.length, await addresses()], [1, [WORK, HOME]]);
      await withThresholds(noInterval, () => useFrom(THIEF));
      assert.deepEqual(await addresses(), [THIEF, WORK, HOME]);
    });

    it('give each address one spelling, and ignore what is none', async () => {
      const spellings: [Word, string[]][] = [
        ['::ffff:192.0.2.1', [HOME]],
        ['0:0:0:0:0:FFFF:C000:0201', [HOME]],
        ['2001:0DB8:0:0:0:0:0:3', [CAFE]],
        ['fe80::1%eth0', ['fe80::1']],
        ...[`${HOME}:51234`, ` ${HOME} `, `/${HOME}`, `"${HOME}:80"`, `[::ffff:${HOME}]:80`].map(
          (word): [Word, string[]] => [word, [HOME]],
        ),
        ...[`[${CAFE}]`, `[${CAFE}]:443`, `"[${CAFE}%eth0]:443"`].map((word): [Word, string[]] => [word, [CAFE]]),
        [`${'abcd:'.repeat(6)}255.255.255.255`, [`${'abcd:'.repeat(6)}ffff:ffff`]],
        ...['', 'unknown', `${HOME}, ${WORK}`, '192.0.2.01', '%', '::1\0', '1'.repeat(99_999), Buffer.of(0xff)].map(
          (word): [Word, string[]] => [word, []],
        ),
      ];
      for (const [at, [address, expected]] of spellings.entries()) {
        key = keyOf(at);
        await create('ADDRESS', address);
        await useFrom(address);
        assert.deepEqual(await addresses(), expected);
      }
      assert.equal(writes.length, 0);
    });

    it("skip a transition record, another user's record, and a key whose tags are full", async () => {
      key = key.replace(':d', ':t');
      await create('ADDRESS', HOME);
      await useFrom(WORK);
      assert.deepEqual(await addresses(), []);
      key = keyOf(2);
      await server.node.client().store(key, 'value', { user, tags: [...'abcdefghijklmno'] });
      await useFrom(WORK);
      key = keyOf(3);
      await create();
      assert.equal(await redis.call('SESSION.CHECK', key, 'bob', 'ADDRESS', WORK), 0);
      await settled();
      assert.equal(writes.length, 0);
    });

    it('revive no record that is deleted or renamed meanwhile', async () => {
      for (const [at, words] of [['SESSION.END'], ['SESSION.RENAME', keyOf(9), user]].entries()) {
        key = keyOf(at);
        await create('ADDRESS', HOME);
        const release = holdWrites();
        assert.equal(await check('ADDRESS', THIEF), 1);
        await started(at + 1);
        assert.equal(await redis.call(words[0] as string, key, ...words.slice(1)), 1);
        await release();
        assert.equal(await redis.exists(key), 0);
      }
      key = keyOf(9);
      await useFrom(THIEF);
      assert.deepEqual(await addresses(), [THIEF, HOME]);
    });

    it('undo no promotion, and record the address of the check that promotes', async () => {
      await create('PENDING', 'ADDRESS', HOME);
      const release = holdWrites();
      await check('PX', DAY_MS, 'ADDRESS', WORK);
      await started(1);
      await check();
      await release();
      assert.deepEqual((await metadata()).tags, [`address:${HOME}`]);
      key = keyOf(2);
      await create('PENDING', 'ADDRESS', HOME);
      await useFrom(WORK);
      assert.deepEqual(await addresses(), [WORK, HOME]);
    });

    it('fail no check', async () => {
      await create();
      gate = () => Promise.reject(new RequestError({ code: 'TIMEOUT', timeoutMs: 1 }));
      await useFrom(HOME);
      assert.deepEqual([writes.length, await addresses()], [1, []]);
    });
  });

  it('keep the expiry of a pending record with KEEPTTL, and apply its limit', async () => {
    await create();
    key = keyOf(2);
    await create('LIMIT', 1, 'PREFIX', prefix, 'PENDING');
    const { expiresAt } = await metadata();
    await sleep(5);
    assert.equal(await check('KEEPTTL'), 1);
    const after = await metadata();
    assert.deepEqual([after.expiresAt, after.tags, await redis.exists(keyOf(1))], [expiresAt, [], 0]);
  });
});
