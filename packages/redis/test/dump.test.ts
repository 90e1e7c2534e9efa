import assert from 'node:assert/strict';
import { crc32 } from 'node:zlib';
import { withThresholds } from '@holdfast/base';
import { type CollectionMember, encodeStreamRow, type StreamRow } from '@holdfast/protocol';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { DUMPED_MEMBERS_MAX, type DumpedValue, encodePayload } from '../src/values/dump-payload.ts';

const none = new Uint8Array(0);
const member = (name: string, value: Uint8Array = none, score = 0): CollectionMember => ({
  name: Buffer.from(name),
  value,
  score,
});

/** Replaces a payload's checksum with the right one. */
function resealed(payload: Buffer): Buffer {
  payload.writeUInt32BE(crc32(payload.subarray(0, -4)), payload.length - 4);
  return payload;
}

describe('DUMP and RESTORE', () => {
  const suite = useRedisNode();
  const redis = suite.connect();
  const send = (line: string) => redis.callBuffer(...(line.split(' ') as [string]));
  const numbers = (length: number): string => Array.from({ length }, (_, i) => i).join(' ');
  beforeEach(() => redis.flushall());

  const stream = [
    ...['1-1', '2-1', '3-1', '4-1'].map((id) => `XADD k ${id} f v`),
    'XGROUP CREATE k mail 0',
    'XGROUP CREATE k audit $',
    'XREADGROUP GROUP mail ann COUNT 2 STREAMS k >',
    'XREADGROUP GROUP mail bob COUNT 1 STREAMS k >',
    'XDEL k 2-1',
  ];
  for (const [type, writes, read] of [
    ['a string', ['SET k ü'], 'GET k'],
    ['a small hash', ['HSET k b 1 __proto__ 2 \x11a 3'], 'HGETALL k'],
    ['a paged hash', [`HSET k __proto__ 2 \x11a 3 ${numbers(1_000)}`], 'HGETALL k'],
    ['a small set', ['SADD k b a'], 'SMEMBERS k'],
    ['a paged set', [`SADD k ${numbers(1_000)}`], 'SMEMBERS k'],
    ['a list', [`RPUSH k a a ${numbers(2_000)}`], 'LRANGE k 0 -1'],
    ['a sorted set', [`ZADD k -inf a 0.1 b ${numbers(2_000)}`], 'ZRANGE k 0 -1 WITHSCORES'],
    ['a stream with groups', stream, 'XINFO STREAM k FULL'],
    ['an empty stream', ['XADD k MAXLEN 0 7-7 f v'], 'XINFO STREAM k FULL'],
  ] as const) {
    it(`move ${type}, also when a transaction has just written it`, async () => {
      for (const line of writes) await send(line);
      await redis.restore('copy', 0, await redis.dumpBuffer('k'));
      assert.deepEqual(await send(read.replace(' k', ' copy')), await send(read));
      await redis.flushall();
      const transaction = redis.multi();
      for (const line of writes) transaction.call(...(line.split(' ') as [string]));
      const payload = (await transaction.dumpBuffer('k').exec())?.at(-1)?.[1] as Buffer;
      await redis.multi().set('copy', 'old').restore('copy', 0, payload, 'REPLACE').exec();
      assert.deepEqual(await send(read.replace(' k', ' copy')), await send(read));
    });
  }

  it("keep a session's MessagePack types, but not its user, tags or TTL", async () => {
    const client = suite.node.client();
    for (const data of [7, { cart: [1, 2n], at: new Date(0) }, [true, 1.5]]) {
      await client.store('k', data, { user: 'ann-the-user', tags: ['the-tag'], ttlMs: 60_000 });
      const payload = await redis.dumpBuffer('k');
      assert.doesNotMatch(payload.toString('latin1'), /ann-the-user|the-tag/);
      await client.store('copy', 0, { user: 'bob' });
      await redis.restore('copy', 0, payload, 'REPLACE');
      const copy = await client.get('copy');
      assert.deepEqual(
        [copy?.data, copy?.metadata.user, copy?.metadata.tags, copy?.metadata.expiresAt],
        [data, null, [], null],
      );
    }
  });

  it('set a relative or absolute TTL, and delete the key for a time in the past', async () => {
    await redis.rpush('k', 'a', 'b');
    const payload = await redis.dumpBuffer('k');
    await redis.restore('relative', 100_000, payload);
    await redis.restore('absolute', Date.now() + 100_000, payload, 'ABSTTL');
    for (const key of ['relative', 'absolute']) assert.equal(Math.round((await redis.ttl(key)) / 100), 1);
    await assert.rejects(redis.restore('k', 1, payload, 'ABSTTL'), /BUSYKEY/);
    await redis.restore('k', 1, payload, 'REPLACE', 'ABSTTL');
    assert.deepEqual([await redis.exists('k'), await redis.dump('k')], [0, null]);
  });

  describe('with a bad payload', () => {
    async function refuses(payload: Buffer, message: RegExp, label?: string): Promise<void> {
      // A transaction keeps the writes that precede an error, so this would show a half-done RESTORE.
      const replies = await redis.multi().set('k', 'old').restore('k', 0, payload, 'REPLACE').get('k').exec();
      assert.match(String(replies?.[1]?.[0]), message, label);
      assert.equal(replies?.[2]?.[1], 'old', label);
    }

    it("change nothing if it is Redis's own, damaged, or from a later release", async () => {
      await refuses(Buffer.from('0001760a00918de7d3a3b5c4f1', 'hex'), /checksum are wrong .*holdfast import/);
      const payload = encodePayload({ kind: 'set', members: [member('a')] });
      for (let at = 0; at < payload.length; at += 1) {
        await refuses(payload.subarray(0, at), /ERR DUMP payload version or checksum are wrong/);
        await refuses(Buffer.from(payload.map((byte, i) => byte ^ Number(i === at))), /checksum are wrong/);
      }
      await refuses(resealed(Buffer.from(payload).fill(2, 8, 9)), /has format 2/);
      await refuses(resealed(Buffer.from(payload).fill(6, 9, 10)), /Bad data format/);
    });

    it('change nothing if its checksum is right, but not its value', async () => {
      const values: DumpedValue[] = [
        { kind: 'whole', data: none },
        { kind: 'whole', data: Uint8Array.of(0xa5, 0x61) },
        { kind: 'list', members: [] },
        { kind: 'hash', members: [member('a', Uint8Array.of(1)), member('b')] },
        { kind: 'set', members: [member('a'), member('a')] },
        { kind: 'set', members: [member('a', Uint8Array.of(1))] },
        { kind: 'zset', members: [member('a'), member('b', none, Number.NaN)] },
        { kind: 'stream', members: [member('a')] },
      ];
      for (const value of values) await refuses(encodePayload(value), /ERR Bad data format/, value.kind);
    });

    it('change nothing if the rows of its stream disagree', async () => {
      const [name, times] = [Buffer.from('ann'), { seenAt: 0, activeAt: null }];
      const rows = {
        head: { type: 'head', lastId: 5n, maxDeletedId: 0n, entriesAdded: 1n, nextNumber: 2 },
        entry: { type: 'entry', id: 5n, fields: [name, name] },
        group: { type: 'group', name, number: 0, lastId: 5n, entriesRead: null },
        consumer: { type: 'consumer', group: 0, name, number: 1, ...times },
        pending: { type: 'pending', group: 0, id: 5n, consumer: name, deliveredAt: 0, deliveries: 1n },
        owned: { type: 'owned', consumer: 1, id: 5n },
      } as const;
      const payloadOf = (changes: Record<string, StreamRow | undefined>): Buffer => {
        const all: (StreamRow | undefined)[] = Object.values({ ...rows, ...changes });
        return encodePayload({ kind: 'stream', members: all.flatMap((row) => (row ? encodeStreamRow(row) : [])) });
      };
      await redis.restore('sound', 0, payloadOf({}));
      assert.equal(await redis.xack('sound', 'ann', '0-5'), 1);
      for (const [at, changes] of [
        ...['head', 'group', 'consumer', 'pending', 'owned'].map((type) => ({ [type]: undefined })),
        { last: rows.entry },
        { entry: { ...rows.entry, id: 0n } },
        { entry: { ...rows.entry, id: 6n } },
        { head: { ...rows.head, nextNumber: 1 } },
        { head: { ...rows.head, nextNumber: 2 ** 46 } },
        { consumer: { ...rows.consumer, number: 0 }, owned: { ...rows.owned, consumer: 0 } },
        { owned: { ...rows.owned, id: 4n } },
      ].entries())
        await refuses(payloadOf(changes), /ERR Bad data format/, `case ${at}`);
    });
  });

  it('read the payloads of format 1', async () => {
    await redis.restore('k', 0, Buffer.from('484f4c44464153540104013ff8000000000000000000016100000000556d7e97', 'hex'));
    assert.deepEqual(await redis.zrange('k', 0, -1, 'WITHSCORES'), ['a', '1.5']);
  });

  it('refuse a hash whose binary names are too large to restore, although its payload would fit', async () => {
    for (const byte of [0xfd, 0xfe, 0xff]) await redis.hset('k', Buffer.alloc(3_600_000, byte), 1);
    await assert.rejects(redis.dumpBuffer('k'), /DUMP and RESTORE are limited to/);
  });

  it('refuse the same values as too large, and a transaction then deletes nothing', async () => {
    const tooLarge = /DUMP and RESTORE are limited to .* use RENAME/;
    await send('ZADD k 1 a 2 b 3 c');
    const payload = await redis.dumpBuffer('k');
    await withThresholds({ 'redis.changedMembers': 5 }, async () => {
      await assert.rejects(redis.multi().dump('k').del('k').exec(), tooLarge);
      await assert.rejects(redis.restore('k', 0, payload, 'REPLACE'), tooLarge);
    });
    assert.equal(await redis.zcard('k'), 3);
    await redis.rpush('long', ...Array<string>(DUMPED_MEMBERS_MAX / 2).fill('a'));
    await redis.rpush('long', ...Array<string>(DUMPED_MEMBERS_MAX / 2 + 1).fill('a'));
    await assert.rejects(redis.dump('long'), tooLarge);
    for (const _ of [1, 2]) await redis.rpush('wide', Buffer.alloc(8 * 1_048_576));
    await assert.rejects(redis.dump('wide'), tooLarge);
  });
});
