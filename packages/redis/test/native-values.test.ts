import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { type RedisNode, useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { newCollection } from '../../sessions/src/collections/paged-collection.ts';
import { collectionForms, exactCollectionForms, keyForms } from './command-forms.ts';

const scalars = [5, -1.5, Number.NaN, 2n ** 63n, true, null, new Date(0), 'text', Buffer.of(0xff)];
/** The map {1: 2}, and an array of it. */
const rawValues = new Set<unknown>([Uint8Array.of(0x81, 1, 2), Uint8Array.of(0x91, 0x81, 1, 2)]);
const values = [...scalars, ...rawValues, [], {}, scalars, [1, 1, [2n], { a: 3n }], { ...scalars, nested: [4n] }];

describe('Redis commands on values of native clients', () => {
  const server = useRedisNode();
  const redis = server.connect();
  let client: ReturnType<RedisNode['node']['client']>;

  before(async () => {
    client = server.node.client();
  });
  afterEach(() => mock.restoreAll());

  const store = (id: string, value: unknown): Promise<unknown> =>
    rawValues.has(value) ? client.storeRaw(id, value as Uint8Array) : client.store(id, value);
  const dataOf = async (id: string): Promise<unknown> => (await client.get(id))?.data;

  it('keep a number numeric when they increment it', async () => {
    // The padding makes the second hash a tree.
    for (const padding of ['', 'x'.repeat(100_000)]) {
      await client.store('h', { n: 1, wide: 5n, text: '1', edge: Number.MAX_SAFE_INTEGER, padding });
      assert.deepEqual([await redis.hincrby('h', 'n', 2), await redis.hincrbyfloat('h', 'n', 0.5)], [3, '3.5']);
      await Promise.all(['wide', 'text', 'new'].map((field) => redis.hincrby('h', field, 1)));
      await redis.hincrby('h', 'edge', 2);
      assert.equal((await client.increment('h', 'n'))?.value, 4.5);
      assert.deepEqual(await dataOf('h'), { n: 4.5, wide: 6n, text: '2', edge: 2n ** 53n + 1n, padding, new: '1' });
    }
    await client.store('n', 1);
    await redis.multi().incr('n').decrby('n', 5).incrbyfloat('n', 0.25).exec();
    assert.equal(await dataOf('n'), -2.75);
  });

  it('show a value alike as a string, a field and a member', async () => {
    const texts = [
      '5',
      '-1.5',
      'NaN',
      '9223372036854775808',
      'true',
      'null',
      '1970-01-01T00:00:00.000Z',
      'text',
      '\xff',
    ];
    await Promise.all([client.store('set', scalars), client.store('hash', { ...scalars })]);
    await Promise.all(scalars.map((value, i) => client.store(`s${i}`, value)));
    const strings = await redis.mgetBuffer(scalars.map((_, i) => `s${i}`));
    for (const shown of [strings, await redis.hvalsBuffer('hash'), await redis.smembersBuffer('set')]) {
      assert.deepEqual(
        shown.map((bytes) => bytes?.toString('latin1')),
        texts,
      );
    }
  });

  it('move and copy a value unchanged', async () => {
    for (const value of values) {
      await store('a', value);
      const stored = await dataOf('a');
      await redis.multi().type('a').copy('a', 'b', 'REPLACE').rename('a', 'c').exec();
      assert.deepEqual([await dataOf('b'), await dataOf('c'), await dataOf('a')], [stored, stored, undefined]);
    }
  });

  it('keep the bytes of set members that look like escapes of native clients', async () => {
    const members = [`\ufeff${'k'.repeat(70)}`, '\ufffd\u{10d83c}', 'a\ufffd\u{10e000}', 'a'];
    await redis.sadd('exact', members);
    assert.deepEqual(await redis.smembers('exact'), members);
  });

  it('share every field name with native clients', async () => {
    const names = ['__proto__', '', '\u0010a'];
    for (const padding of ['', 'x'.repeat(100_000)]) {
      await client.store('h', Object.fromEntries([['padding', padding], ...names.map((name) => [name, 1])]));
      for (const name of names)
        assert.deepEqual([await redis.hincrby('h', name, 1), await redis.hget('h', name)], [2, '2']);
      assert.deepEqual(await redis.hkeys('h'), ['padding', ...names]);
      assert.equal(await redis.hdel('h', ...names), 3);
      await redis.hset('h', '__proto__', 'redis');
      await client.patch('h', { unset: ['__proto__'] });
      assert.deepEqual(await redis.hkeys('h'), ['padding']);
    }
    // As release 0.2.0 stored it.
    await client.storeRaw('h', Buffer.from('\x81\xa9__proto__\xa11', 'latin1'));
    assert.deepEqual([await redis.hincrby('h', '__proto__', 1), await redis.hkeys('h')], [2, ['__proto__']]);
  });

  it('never fail with an internal error', async () => {
    const forms = [
      ...keyForms,
      ...collectionForms,
      ...exactCollectionForms,
      ['MEMORY', 'USAGE', 'k'],
      ['OBJECT', 'ENCODING', 'k'],
    ];
    const words: Record<string, string> = {
      side: 'LEFT',
      flag: 'GT',
      how: 'MIN',
      e: '-',
      fields: '0 1',
      scored: '1 a',
    };
    const commands = forms.map((form, i) =>
      form.flatMap((word) => {
        if (/^([khslzc]|lex|number)$/.test(word)) return `v${i}`;
        return (words[word] ?? (/^[a-z]+$/.test(word) ? '1' : word)).split(' ');
      }),
    );
    for (const value of values) {
      await Promise.all(commands.map((_, i) => store(`v${i}`, value)));
      const replies = await Promise.allSettled(commands.map(([name = '', ...args]) => redis.call(name, ...args)));
      const errors = replies.map((reply, i) => (reply.status === 'rejected' ? `${commands[i]}: ${reply.reason}` : ''));
      assert.deepEqual(
        errors.filter((error) => /internal error/.test(error)),
        [],
      );
    }
  });

  it('report the wrong type of a large collection without reading its pages', async () => {
    await redis.hset('large', Object.fromEntries(Array.from({ length: 3_000 }, (_, i) => [`field ${i}`, 'value'])));
    const ranges = mock.method(Object.getPrototypeOf(newCollection('hash', 4_096).members), 'visitAll');
    await dataOf('large');
    assert.notEqual(ranges.mock.callCount(), 0);
    ranges.mock.resetCalls();
    for (const [name = '', ...args] of [
      ['GET'],
      ['STRLEN'],
      ['INCR'],
      ['GETDEL'],
      ['SET', 'v', 'GET'],
      ['SMEMBERS'],
      ['LPOP'],
    ]) {
      await assert.rejects(redis.call(name, 'large', ...args), /WRONGTYPE/);
      assert.equal(ranges.mock.callCount(), 0, name);
    }
  });
});
