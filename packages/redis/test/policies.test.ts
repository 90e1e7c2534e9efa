import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { startRedisNode, useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { until } from '../../../test-kit/src/waiting.ts';

type Words = (string | number | Buffer)[];

describe('Redis keys under a policy', () => {
  const server = useRedisNode();
  const redis = server.connect();
  const other = server.connect();
  const policy = { pattern: 's:*', db: 0, stayDeletedMs: 3_600_000 };
  let key = '';
  let keys = 0;

  /** In a line, K stands for the test's key. */
  const wordsOf = (line: string) => line.split(' ').map((word) => (word === 'K' ? key : word)) as [string, ...Words];
  const send = (line: string) => redis.call(...wordsOf(line));
  const drops = async () => {
    const { items } = await server.node.client().execute<'list-policies'>({ type: 'list-policies' });
    return items[0]?.droppedTotal ?? 0;
  };
  const lua = (lines: string[]) => lines.map((line) => `redis.call('${wordsOf(line).join("','")}')`);
  const replies = (results: [Error | null, unknown][] | null) => results?.map(([error, reply]) => error ?? reply);
  const together: Record<string, (...lines: string[]) => Promise<unknown[] | undefined>> = {
    'one by one': async (...lines) => {
      const all = [];
      for (const line of lines) all.push(await send(line));
      return all;
    },
    'a pipeline': (...lines) => redis.pipeline(lines.map(wordsOf)).exec().then(replies),
    'a transaction': (...lines) => redis.multi(lines.map(wordsOf)).exec().then(replies),
    'a script': (...lines) => redis.eval(`return {${lua(lines).join(',')}}`, 0) as Promise<unknown[]>,
  };

  before(() => server.node.client().execute<'set-policy'>({ type: 'set-policy', ...policy }));
  beforeEach(async () => {
    keys += 1;
    key = `s:${keys}`;
    await redis.pipeline().del('text', 'list').set('text', 'other').rpush('list', 'a', 'b').exec();
  });

  const deletions = ['del K', 'unlink K', 'getdel K', 'rename K text', 'move K 2', 'expire K 0', 'set K v pxat 1'];
  for (const [name, run] of Object.entries(together)) {
    for (const deletion of [...deletions, 'flushdb']) {
      it(`stay deleted after ${deletion}: ${name}`, async () => {
        await send('set K login');
        const before = await drops();
        assert.deepEqual((await run(deletion, 'set K back', 'get K'))?.slice(1), ['OK', null]);
        assert.deepEqual([await send('set K back ex 60'), await send('exists K')], ['OK', 0]);
        assert.equal(await drops(), before + 2);
      });
    }

    it(`stay deleted if they were created and deleted at once: ${name}`, async () => {
      assert.deepEqual(await run('hset K f 1', 'hdel K f', 'hset K f 2', 'exists K'), [1, 1, 1, 0]);
      assert.deepEqual([await send('hset K f 3'), await send('exists K')], [1, 0]);
    });

    it(`can be replaced, which is no deletion: ${name}`, async () => {
      await send('set K login');
      const lines = ['copy text K replace', 'rename text K', 'sort list alpha store K', 'ltrim K 0 0', 'rpoplpush K K'];
      assert.deepEqual((await run(...lines, 'lrange K 0 -1'))?.at(-1), ['a']);
      assert.deepEqual((await run('set K saved', 'get K'))?.at(-1), 'saved');
    });
  }

  const creations = ['setex K 9 v', 'mset K v text w', 'append K v', 'incr K', 'setbit K 1 1', 'pfadd K v', 'sadd K v'];
  for (const line of [...creations, 'hset K f v', 'copy text K replace']) {
    it(`are not created by ${line}, which gets its usual reply`, async () => {
      const usual = await send(line);
      await redis.pipeline().del(key, 'list').rpush('list', 'a', 'b').exec();
      assert.deepEqual([await send(line), await send('exists K')], [usual, 0]);
    });
  }

  const conditional = ['set K v nx', 'set K v get', 'getset K v', 'setnx K v', 'msetnx new v K v', 'msetex 1 K v nx'];
  const moreConditional = ['hsetnx K f v', 'renamenx text K', 'copy text K'];
  const refusal = /stays deleted under the policy "s:\*", and nothing was written/;
  for (const line of [...conditional, ...moreConditional]) {
    it(`never grant a lock by ${line}`, async () => {
      await redis.pipeline().set(key, 1).del(key).exec();
      await assert.rejects(send(line), refusal);
      assert.deepEqual(await redis.mget(key, 'new', 'text'), [null, null, 'other']);
    });
  }

  const pushes = ['rpush K v', 'zadd K 1 v', 'zadd K nx 1 v', 'xadd K 1-1 f v', 'xgroup create K g $ mkstream'];
  const moves = ['rpoplpush list K', 'rename list K', 'copy list K replace', 'sort list alpha store K'];
  for (const line of [...pushes, ...moves, 'blmove list K left left 1']) {
    it(`never lose a job by ${line}`, async () => {
      await redis.pipeline().rpush(key, 'job').lpop(key).exec();
      await assert.rejects(send(line), refusal);
      assert.deepEqual([await send('exists K'), await send('lrange list 0 -1')], [0, ['a', 'b']]);
    });
  }

  it('refuse the whole script or transaction that refills an emptied queue', async () => {
    await send('rpush K job');
    const lines = ['set text changed', 'lpop K', 'rpush K next'];
    await assert.rejects(redis.eval(lua(lines).join(';'), 0), refusal);
    await assert.rejects(redis.multi(lines.map(wordsOf)).exec(), refusal);
    assert.deepEqual([await send('get text'), await send('lrange K 0 -1')], ['other', ['job']]);
  });

  it('never grant a lock to a script or transaction that has found the key missing', async () => {
    await redis.pipeline().set(key, 1).del(key).exec();
    const acquire = "if redis.call('exists', KEYS[1]) == 0 then return redis.call('hincrby', KEYS[1], 'me', 1) end";
    await assert.rejects(redis.eval(acquire, 1, key), refusal);
    await redis.watch(key);
    await assert.rejects(redis.multi().set(key, 'me').exec(), refusal);
    assert.deepEqual(replies(await redis.pipeline().get(key).hset(key, 'f', 1).exec()), [null, 1]);
  });

  it("stay deleted when two clients' commands are executed together", async () => {
    await send('hset K user ann');
    await Promise.all([redis.del(key), other.hset(key, 'seen', 1), other.hset(key, 'seen', 2)]);
    assert.equal(await send('exists K'), 0);
  });

  it('can be created after their expiry, and after a deletion that found nothing', async () => {
    await redis.pipeline().del(key).set(key, 'v', 'EX', 100).pexpire(key, 1).exec();
    await until('the expiry', async () => (await send('exists K')) === 0);
    assert.deepEqual([await send('set K v nx'), await send('get K')], ['OK', 'v']);
  });

  it('can be cached again after an eviction, if their database has since become a cache', async () => {
    await using directory = await temporaryDirectory();
    const stored = { dataDirectory: directory.path, backend: 'disk' } as const;
    {
      await using first = await startRedisNode(stored);
      await first.node.client().execute<'set-policy'>({ type: 'set-policy', ...policy, db: 1 });
    }
    const caches = [{ database: 1, sizeBytesMax: 10_000 }];
    await using restarted = await startRedisNode({ ...stored, redis: { listen: '127.0.0.1:0', caches } });
    const cache = new Redis({ port: restarted.port, host: restarted.host, db: 1 });
    try {
      await cache.set(key, 'x'.repeat(20_000));
      await until('the eviction', async () => (await cache.exists(key)) === 0);
      assert.deepEqual([await cache.set(key, 'v'), await cache.get(key)], ['OK', 'v']);
    } finally {
      cache.disconnect();
    }
  });
});
