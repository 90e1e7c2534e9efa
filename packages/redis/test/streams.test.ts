import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import { encodeStreamRow, type StreamRow, streamLimits } from '@holdfast/protocol';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { isRedisInstalled, startRedisServer } from '../../../test-kit/src/redis-server.ts';
import { type Resp, RespClient } from '../../../test-kit/src/resp-client.ts';
import { skip } from '../../../test-kit/src/skip.ts';

const commandsOf = (text: string): string[][] => text.split(/\s*[|\n]\s*/).map((command) => command.split(' '));
const idsIn = (reply: unknown): string[] => String(reply).match(/\d+-0/g) ?? [];
const max = '18446744073709551615';

const entries = `SET text v|XADD s 1 a 1|XADD s 1-* b \xff c \xef\xbb\xbf\0|XADD s 2-5 a 1 a 2|XADD s 03-* a 1|XADD s 9-${max} a 1
  XADD s 8-* a 1|XADD s 2 a 1|XADD s 0-0 a 1|XADD s x a 1|XADD s 10 a 1 b|XADD s 1-2-* a 1|XADD text 1 a 1|XADD zero 0-* a 1
  XADD none NOMKSTREAM 1 a 1|XADD s MAXLEN -1 * a 1|XADD s MAXLEN 1 MINID 1 * a 1|XADD s LIMIT 1 * a 1|XADD s MAXLEN ~ 1
  XADD end ${max}-${max} a 1|XADD end * a 1|XADD far 99999999999999-${max} a 1|XADD far * a 1|XADD far ${max}0 a 1
  XLEN s|XLEN none|XLEN text|XRANGE s - +|XRANGE s (1-0 2|XREVRANGE s (3-0 1 COUNT 2|XRANGE s 3 1|XRANGE s - + COUNT 0
  XRANGE none - + COUNT 0|XRANGE s (- +|XRANGE s - (0-0|XRANGE s (${max}-${max} +|XRANGE s - + COUNT|XRANGE end + +
  XREAD COUNT 2 STREAMS s none zero 1 0 0|XREAD STREAMS s $|XREAD STREAMS s >|XREAD STREAMS s text 0 0|XREAD COUNT 1 STREAMS
  XREAD BLOCK 1 STREAMS s zero $ 0|XREAD BLOCK 1 STREAMS s $|XREAD BLOCK 0 STREAMS text $|XREAD BLOCK -1 STREAMS s 0
  XREAD BLOCK x STREAMS s 0|XREAD BLOCK 0 STREAMS s x|XREAD NOACK STREAMS s 0|XREAD GROUP g c STREAMS s 0
  EVAL return(redis.call('xread','streams','s','2')) 0|EVAL redis.setresp(3)return(redis.call('xread','streams','s','2')) 0
  TYPE s|OBJECT ENCODING s|GET s|LLEN s|SCARD s|ZCARD s|HLEN s|SORT s|ZUNION 1 s|COPY s copy|RENAME copy moved|XRANGE moved - +
  XDEL s 2-5 2-5 7|XDEL s 1 x|XDEL none x|XINFO STREAM s|XTRIM s MAXLEN ~ 1|XTRIM s MINID = 1-1|XTRIM s MAXLEN 2 LIMIT 1
  XTRIM s LIMIT 0|XTRIM s x y|XTRIM none MAXLEN 0|XSETID s 5|XSETID s 20 ENTRIESADDED 1|XSETID s 20 MAXDELETEDID 21|XSETID none 1
  XSETID s 20 ENTRIESADDED -1|XSETID s 20 x|XSETID s 20 ENTRIESADDED 50 MAXDELETEDID 4|EXPIRE s 1000|XADD s MAXLEN 0 21 a 1
  XINFO STREAM s|PERSIST s|XTRIM moved MAXLEN ~ 0|SCAN 0 MATCH s COUNT 100 TYPE stream`;
const groups = `XGROUP CREATE q g $|XGROUP CREATE q g x MKSTREAM|EXISTS q|XGROUP CREATE q g $ MKSTREAM|XGROUP CREATE q g 0
  XGROUP CREATE q h 0 x|XGROUP CREATE q h 0 ENTRIESREAD -2|XGROUP DESTROY q|XGROUP x|XGROUP HELP x|XINFO GROUPS q|XPENDING q g
  XADD q 1 a 1|XADD q 2 a 2|XADD q 3 a 3|XADD q 4 a 4|XADD q 5 a 5|XGROUP CREATE q streams 2|XINFO GROUPS q
  XREADGROUP GROUP g ann COUNT 1 STREAMS q q > >|XREADGROUP GROUP g bob COUNT 2 BLOCK 0 STREAMS q >|XPENDING q g|XINFO GROUPS q
  XREADGROUP GROUP streams streams NOACK STREAMS q >|XREADGROUP GROUP streams streams BLOCK 1 STREAMS q >
  XREADGROUP GROUP g ann STREAMS q none > >|XREADGROUP GROUP x c BLOCK 0 STREAMS q >|XREADGROUP GROUP g ann STREAMS q $
  XREADGROUP COUNT 1 NOACK STREAMS q >|XDEL q 2|XREADGROUP GROUP g ann STREAMS q 0|XREADGROUP GROUP g ann BLOCK 0 STREAMS q 9
  XPENDING q g - + 9|XPENDING q g (3 + 9 bob|XPENDING q g - + 9 x|XPENDING q g IDLE 999999 - + 9|XPENDING q g - +|XPENDING q x
  XCLAIM q g bob 999999 1|XCLAIM q g bob 0 1 5|XCLAIM q g cy 0 5 9 FORCE JUSTID LASTID 5|XCLAIM q g cy 0 3 TIME 5 RETRYCOUNT 7
  XCLAIM q g cy x 1|XCLAIM q g cy 0 1 IDLE x|XCLAIM q g cy 0 1 IDLE|XINFO STREAM q FULL|XINFO STREAM q FULL COUNT 1|XINFO STREAM q x
  XAUTOCLAIM q g ann 999999 - COUNT 2|XAUTOCLAIM q g ann 0 (3 JUSTID|XAUTOCLAIM q g ann 0 0 COUNT 0|XAUTOCLAIM q x ann 0 0
  XINFO CONSUMERS q g|XINFO CONSUMERS q x|XINFO GROUPS none|XACK q g 4 4 9|XACK q g 1 x|XACK q x 1|XGROUP SETID q g 4 ENTRIESREAD 4
  XREADGROUP GROUP g cy COUNT 1 STREAMS q >|COPY q twin|XGROUP CREATECONSUMER q g di|XGROUP CREATECONSUMER q g di
  XGROUP DELCONSUMER q g ann|XGROUP DELCONSUMER q g x|XINFO STREAM q FULL|XGROUP DESTROY q g|XGROUP DESTROY q g|XGROUP CREATE q g 0
  XINFO STREAM q FULL|XINFO STREAM twin FULL|COMMAND GETKEYS XREADGROUP GROUP streams streams STREAMS a b 0 0`;

/** Leaves out times, including those that Redis 7.0 lacks, and the shape of Redis's tree. */
function comparable(reply: Resp): Resp {
  if (typeof reply === 'string') return reply;
  const isVariable = (item: Resp | undefined): boolean => /^\$(idle|inactive|\w+-time|radix.*)$/.test(String(item));
  const isPending = /^\*,\$\d+-\d+,(\$\w+,)?:\d+,:\d+$/.test(reply.join());
  if (isPending) return reply.filter((_, at) => at !== reply.length - 2);
  return reply.filter((item, at) => !isVariable(item) && !isVariable(reply[at - 1])).map(comparable);
}

describe('streams', () => {
  const server = useRedisNode({ tickMs: 500 });
  const redis = server.connect();

  beforeEach(() => redis.flushall());

  for (const version of [2, 3]) {
    it(`reply like redis-server in RESP${version}, also in transactions and scripts`, async function () {
      if (!isRedisInstalled) skip(this, 'requires redis-server');
      await using reference = await startRedisServer();
      using theirs = new RespClient(reference.port);
      using ours = new RespClient(server.port);
      const queued = `${entries}|${groups}`.replace(/XGROUP DESTROY q\|.*HELP x\|/, '');
      const commands = commandsOf(`${entries}|${groups}|FLUSHALL|MULTI|${queued}|EXEC`);
      const [actual = [], expected = []] = await Promise.all(
        [ours, theirs].map(async (client) => (await client.send([['HELLO', String(version)], ...commands])).slice(1)),
      );
      assert.ok(Array.isArray(expected.at(-1)));
      const labeled = (replies: Resp[]) => replies.map((reply, at) => [commands[at]?.join(' '), comparable(reply)]);
      assert.deepEqual(labeled(actual), labeled(expected));
    });
  }

  it('trim approximately in batches, which are shorter for large entries', async () => {
    await Promise.all(Array.from({ length: 1_050 }, (_, i) => redis.xadd('s', i + 1, 'f', i + 1)));
    assert.equal(await redis.call('XTRIM', 's', 'MAXLEN', '~', 0, 'LIMIT', 250), 200);
    assert.equal(await redis.xtrim('s', 'MINID', '~', 1_020), 800);
    assert.deepEqual(await redis.xrange('s', '-', '+', 'COUNT', 1), [['1001-0', ['f', '1001']]]);
    for (let i = 0; i < 5; i += 1) await redis.xadd('large', 'MAXLEN', '~', 2, '*', 'f', 'x'.repeat(200_000));
    assert.equal(await redis.xlen('large'), 2);
  });

  it('leave nothing behind of a destroyed group', async () => {
    await Promise.all(Array.from({ length: 1_000 }, (_, i) => redis.xadd('s', '*', 'f', i + 1)));
    const before = await redis.memory('USAGE', 's');
    await redis.xgroup('CREATE', 's', 'g', 0);
    for (const name of 'abcabc') await redis.xreadgroup('GROUP', 'g', name, 'COUNT', 150, 'STREAMS', 's', '>');
    assert.equal(await redis.xgroup('DELCONSUMER', 's', 'g', 'b'), 300);
    assert.equal((await redis.xpending('s', 'g'))[0], 600);
    await redis.xgroup('DESTROY', 's', 'g');
    assert.equal(await redis.memory('USAGE', 's'), before);
  });

  it("delete a consumer's ranges and scattered entries, and no others", async () => {
    await Promise.all(Array.from({ length: 400 }, (_, i) => redis.xadd('s', i + 1, 'f', 'v')));
    await redis.xgroup('CREATE', 's', 'g', 0);
    await redis.xreadgroup('GROUP', 'g', 'gone', 'STREAMS', 's', '>');
    const kept = [1, 3, 5, 6, 200, 399].map((number) => `${number}-0`);
    await redis.xclaim('s', 'g', 'kept', 0, ...kept);
    assert.equal(await redis.xgroup('DELCONSUMER', 's', 'g', 'gone'), 394);
    assert.deepEqual(idsIn(await redis.xpending('s', 'g', '-', '+', 1_000)), kept);
  });

  it('deliver a backlog that exceeds a log entry in parts', async () => {
    const ids = ['1-0', '2-0', '3-0'];
    for (const id of ids) await redis.xadd('s', id, 'f', 'x'.repeat(7_500_000));
    await redis.xgroup('CREATE', 's', 'g', 0);
    for (const id of ids)
      assert.deepEqual(idsIn(await redis.xreadgroup('GROUP', 'g', 'c', 'COUNT', 100, 'STREAMS', 's', '>')), [id]);
    assert.deepEqual(idsIn(await redis.xread('STREAMS', 's', 's', 's', 2, 2, 2)), ['3-0', '3-0']);
    await assert.rejects(redis.multi().incr('n').xrange('s', '-', '+').exec(), /use a lower COUNT/);
  });

  it('change only the entries of a shortened reply, and starve no stream', () =>
    withThresholds({ 'redis.streamDeliveryBytes': 25_000 }, async () => {
      const send = async (line: string) => idsIn(await redis.call(...(line.split(' ') as [string]))).join(' ');
      for (const key of 'st') await redis.xgroup('CREATE', key, 'g', 0, 'MKSTREAM');
      for (let i = 1; i <= 9; i += 1) await redis.xadd(i <= 6 ? 's' : 't', i, 'f', 'x'.repeat(10_000));
      assert.equal(await send('XREAD STREAMS s t 0 0'), '1-0 2-0 3-0 4-0 7-0');
      for (const ids of ['1-0 2-0 7-0', '3-0 4-0 8-0', '5-0 6-0 9-0'])
        assert.equal(await send('XREADGROUP GROUP g a BLOCK 0 STREAMS s t > >'), ids);
      assert.equal(await send('XREADGROUP GROUP g a STREAMS s 0'), '1-0 2-0');
      assert.equal(await send('XCLAIM s g b 0 1 2 3 4 5 6'), '1-0 2-0 3-0 4-0');
      assert.equal(await send('XAUTOCLAIM s g c 0 4'), '6-0 4-0 5-0');
      const pending = (await redis.xpending('s', 'g', '-', '+', 9)) as string[][];
      assert.equal(pending.map(([, owner, , count]) => `${owner}${count}`).join(' '), 'b3 b3 b2 c3 c2 a1');
    }));

  it('write nothing past a limit', async () => {
    const { nameBytesMax, entryBytesMax, entryFieldsMax } = streamLimits;
    const name = 'n'.repeat(nameBytesMax);
    const fields = new Array<string>(2 * entryFieldsMax).fill('');
    await assert.rejects(redis.xgroup('CREATE', 's', `${name}n`, 0, 'MKSTREAM'), /limited to 1024 bytes/);
    await assert.rejects(redis.xadd('s', '*', 'f', Buffer.alloc(entryBytesMax)), /limited to 8388608 bytes/);
    await assert.rejects(redis.call('XADD', ['s', '*', 'f', 'v', ...fields]), /limited to 65536 fields/);
    assert.equal(await redis.exists('s'), 0);
    await redis.call('XADD', ['s', '1', ...fields]);
    await redis.xgroup('CREATE', 's', name, 0);
    await assert.rejects(redis.xreadgroup('GROUP', name, `${name}n`, 'STREAMS', 's', '>'), /name of a consumer/);
    assert.deepEqual(await redis.xreadgroup('GROUP', name, name, 'STREAMS', 's', '>'), [['s', [['1-0', fields]]]]);
  });

  it('show native clients their entries', async () => {
    await redis.multi().xadd('s', `${max}-${max}`, 'f', 'v').xgroup('CREATE', 's', 'g', 0).exec();
    assert.deepEqual((await server.node.client().get('s'))?.data, [[`${max}-${max}`, ['f', 'v']]]);
  });

  it('refuse malformed rows, and commands on rows that contradict each other', async () => {
    const rows: StreamRow[] = [
      { type: 'head', lastId: 1n, maxDeletedId: 0n, entriesAdded: 1n, nextNumber: 1 },
      { type: 'group', name: Buffer.from('g'), number: 0, lastId: 1n, entriesRead: null },
      { type: 'pending', group: 0, id: 1n, consumer: Buffer.from('missing'), deliveredAt: 0, deliveries: 1n },
    ];
    const encoded = rows.map(encodeStreamRow);
    const command = {
      type: 'load-members',
      id: 's',
      kind: 'stream',
      ifRevision: null,
      base: null,
      ttlMs: null,
    } as const;
    const load = async (members: typeof encoded) => server.node.client().execute({ ...command, tags: [], members });
    await assert.rejects(load(encoded.slice(1)), /has no head/);
    await assert.rejects(load(encoded.map((row) => ({ ...row, value: row.value.subarray(1) }))), /malformed/);
    await load(encoded);
    await assert.rejects(redis.xack('s', 'g', '0-1'), /the stream is malformed, and nothing was written/);
    assert.equal(await redis.del('s'), 1);
  });

  describe('that clients wait for', () => {
    const clients: RespClient[] = [];
    const blockedCount = async () => Number(/blocked_clients:(\d+)/.exec(await redis.info('clients'))?.[1]);

    /** Blocks one client for each command, in order. The replies are reduced to their words. */
    async function block(text: string): Promise<Promise<string>[]> {
      const replies: Promise<string>[] = [];
      for (const command of commandsOf(text)) {
        const client = new RespClient(server.port);
        clients.push(client);
        replies.push(client.send([command]).then((reply) => reply.join().replace(/\*,|\$/g, '')));
        while ((await blockedCount()) < replies.length);
      }
      return replies;
    }

    afterEach(() => {
      for (const client of clients.splice(0)) client[Symbol.dispose]();
    });

    it('give each reader what follows its own ID, also after the key had another type', async () => {
      await redis.xadd('s', 1, 'f', 'old');
      const replies = await block(
        'XREAD BLOCK 0 STREAMS s $|XREAD COUNT 1 BLOCK 0 STREAMS s $|XREAD BLOCK 0 STREAMS s 2',
      );
      await redis.set('s', 'text');
      await redis.multi().del('s').xadd('s', 1, 'f', 'a').xadd('s', 2, 'f', 'b').xadd('s', 3, 'f', 'c').exec();
      assert.deepEqual(await Promise.all(replies), ['s,2-0,f,b,3-0,f,c', 's,2-0,f,b', 's,3-0,f,c']);
      assert.deepEqual(await redis.xread('BLOCK', 0, 'STREAMS', 's', '+'), [['s', [['3-0', ['f', 'c']]]]]);
    });

    it('give a reader of + only the last of the new entries', async () => {
      const replies = await block('XREAD BLOCK 0 STREAMS s +|XREAD BLOCK 0 STREAMS none s $ +');
      await redis.multi().xadd('s', 1, 'f', 'a').xadd('s', 2, 'f', 'b').exec();
      assert.deepEqual(await Promise.all(replies), ['s,2-0,f,b', 's,2-0,f,b']);
    });

    it('are read once for all readers at the same ID', async () => {
      const lookups = async () => Number(/keyspace_hits:(\d+)/.exec(await redis.info('stats'))?.[1]);
      const replies = await block(new Array(20).fill('XREAD BLOCK 0 STREAMS none s $ $').join('|'));
      const before = await lookups();
      await redis.xadd('s', 1, 'f', 'a');
      assert.deepEqual(await Promise.all(replies), new Array(20).fill('s,1-0,f,a'));
      assert.equal((await lookups()) - before, 1);
    });

    it('serve consumers in order, and fail those whose group is destroyed', async () => {
      await redis.xgroup('CREATE', 's', 'g', '$', 'MKSTREAM');
      const [a, b, c] = await block(
        [...'abc'].map((name) => `XREADGROUP GROUP g ${name} COUNT 1 BLOCK 0 STREAMS s >`).join('|'),
      );
      await redis.multi().xadd('s', 1, 'f', 'a').xadd('s', 2, 'f', 'b').exec();
      assert.deepEqual([await a, await b, await blockedCount()], ['s,1-0,f,a', 's,2-0,f,b', 1]);
      await redis.xgroup('DESTROY', 's', 'g');
      assert.match(String(await c), /^-NOGROUP/);
    });

    it('are not written by an idle consumer once it exists', async () => {
      const wait = () => redis.xreadgroup('GROUP', 'g', 'c', 'BLOCK', 1, 'STREAMS', 's', '>');
      await redis.xgroup('CREATE', 's', 'g', '$', 'MKSTREAM');
      await wait();
      assert.match(String(await redis.xinfo('CONSUMERS', 's', 'g')), /^name,c,pending,0,idle,\d+,inactive,-1$/);
      await redis.watch('s');
      assert.equal(await wait(), null);
      assert.deepEqual(await redis.multi().xlen('s').exec(), [[null, 0]]);
    });
  });
});
