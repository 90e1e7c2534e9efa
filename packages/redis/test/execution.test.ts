import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { mock } from 'node:test';
import { limits } from '@holdfast/protocol';
import { Redis } from 'ioredis';
import { type RedisNode, startRedisNode } from '../../../test-kit/src/redis-node.ts';
import { numbered } from '../../../test-kit/src/sample-collections.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { Wire } from '../../../test-kit/src/wire.ts';
import { Requests } from '../../replica/src/requests.ts';

async function repliesOf(batch: ReturnType<Redis['multi']>): Promise<unknown[] | undefined> {
  return (await batch.exec())?.map(([error, reply]) => error?.message ?? reply);
}

/** Three nodes on one slow thread can need longer for a bulk write than the port waits. */
function withoutWriteDeadline(): Disposable {
  const { submitWrite } = Requests.prototype;
  Requests.prototype.submitWrite = function (this: Requests, identity, code, body, _timeoutMs, target, number) {
    submitWrite.call(this, identity, code, body, limits.timeoutMsMax, target, number);
  };
  return { [Symbol.dispose]: () => Object.assign(Requests.prototype, { submitWrite }) };
}

describe('Redis execution through followers of a leader without a Redis listener', () => {
  const servers: RedisNode[] = [];
  let port: number;
  let redis: Redis;
  let other: Redis;

  before(async () => {
    // The nodes share one thread. Longer ticks keep a large write from causing an election or reaching a time limit.
    const tickMs = 200;
    const leader = await startRedisNode({ tickMs }, false);
    const first = await startRedisNode({ tickMs, join: [leader.node.address] });
    const second = await startRedisNode({ tickMs, join: [leader.node.address] });
    servers.push(leader, first, second);
    port = first.port;
    redis = new Redis(first.port, first.host);
    other = new Redis(second.port, second.host);
  });
  beforeEach(() => redis.flushall());
  after(async () => {
    redis.disconnect();
    other.disconnect();
    for (const server of servers) await server[Symbol.asyncDispose]();
  });

  /** Resolves to the messages that arrive before a marker that is written after `act`. */
  async function messagesOf(pattern: string, act: () => Promise<unknown>): Promise<string[]> {
    const subscriber = other.duplicate();
    const seen: string[] = [];
    subscriber.on('pmessage', (_, channel: string, message) => seen.push(`${channel.split(':').at(-1)} ${message}`));
    await subscriber.psubscribe(pattern);
    await act();
    await redis.multi().set('end', 1).publish('news', 'end').exec();
    await until('the marker', async () => seen.at(-1)?.endsWith(' end')).finally(() => subscriber.disconnect());
    return seen.slice(0, -1);
  }

  it('orders a pipeline around keys that a script does not declare', async () => {
    const script = "return redis.call('set', redis.call('get', 'index'), 'new')";
    const pipeline = redis.pipeline().set('index', 's').eval(script, 1, 'a').get('s').del('s').exists('s');
    assert.deepEqual(await repliesOf(pipeline), ['OK', 'OK', 'new', 1, 0]);
  });

  it('keeps a counter exact under a pipelined lock', async () => {
    const count = async (client: Redis): Promise<void> => {
      for (let done = 0; done < 15;) {
        const [locked, n] = (await repliesOf(client.pipeline().set('lock', 1, 'NX').get('n'))) ?? [];
        if (locked === null) continue;
        await client
          .pipeline()
          .set('n', Number(n) + 1)
          .del('lock')
          .exec();
        done += 1;
      }
    };
    await Promise.all([redis, other].map(count));
    assert.equal(await redis.get('n'), '30');
  });

  it('writes 10,000 keys in one transaction, and hundreds of undeclared ones in a script', async () => {
    using _ = withoutWriteDeadline();
    const replies = await repliesOf(redis.multi(numbered('k', 10_000).map((key) => ['set', key, 'v'])));
    assert.deepEqual([replies?.length, new Set(replies)], [10_000, new Set(['OK'])]);
    const script = "local n = 0 for i = 0, 299 do n = n + redis.call('del', 'k' .. i) end return n";
    assert.equal(await other.eval(script, 0), 300);
    assert.equal(await other.del(numbered('k', 10_000)), 9_700);
  });

  it('refuses only the unit that is past a limit, and writes nothing of it', async () => {
    const large = numbered('big', 3).map((key) => ['setrange', key, String(limits.valueBytesMax - 1), 'x']);
    const [first, refused, last] = await Promise.all([
      redis.incr('n'),
      repliesOf(redis.multi([['incr', 'n'], ...large])).catch(String),
      redis.incr('n'),
    ]);
    assert.deepEqual([first, last, await redis.exists('big0')], [1, 2, 0]);
    assert.match(String(refused), /^ReplyError: .*nothing was written/);
  });

  it('lists keys in transactions and scripts, with their own changes', async () => {
    await redis.mset(numbered('p:', 25).flatMap((key) => [key, 'v']));
    assert.deepEqual(await repliesOf(redis.multi().keys('p:7')), [['p:7']]);
    const page = `local page = redis.call('scan', ARGV[1], 'match', 'p:*') return {page[1], redis.call('del', unpack(page[2]))}`;
    const deleted: number[] = [];
    for (let cursor = '0'; deleted.length === 0 || cursor !== '0';) {
      const [next, count] = (await (deleted.length % 2 ? redis : other).eval(page, 0, cursor)) as [string, number];
      cursor = next;
      deleted.push(count);
    }
    assert.deepEqual(deleted, [10, 10, 5]);
    await redis.mset('a', 1, 'b', 1);
    const transaction = redis.multi().del('a').set('c', 1).dbsize().flushdb().set('d', 1).keys('*');
    assert.deepEqual(await repliesOf(transaction), [1, 'OK', 2, 'OK', 'OK', ['d']]);
  });

  it("confines a script's SELECT to the script", async () => {
    await redis.eval("redis.call('select', 3) redis.call('set', 'k', 'three')", 0);
    assert.equal(await redis.get('k'), null);
    assert.equal(await redis.eval("redis.call('select', 3) return redis.call('get', 'k')", 0), 'three');
  });

  it('sends a cached script to the leader once for a whole transaction', async () => {
    const sha = String(await redis.script('LOAD', `return redis.call('incr', 'n') -- ${'x'.repeat(250_000)}`));
    assert.equal((await repliesOf(redis.multi(Array(100).fill(['evalsha', sha, 0]))))?.at(-1), 100);
  });

  it('publishes once from a script that is executed twice', async () => {
    const script = "redis.call('publish', 'news', 'hello') redis.call('keys', '*')";
    assert.deepEqual(await messagesOf('new*', () => redis.eval(script, 0)), ['news hello']);
  });

  it('sends the events of Redis for RENAME, and none for FLUSHDB', async () => {
    await redis.set('a', 1);
    const events = await messagesOf('__keyevent@0__:*', () => redis.pipeline().rename('a', 'b').flushdb().exec());
    assert.deepEqual(events, ['rename_from a', 'rename_to b']);
  });

  it('aborts EXEC exactly when a watched key was written', async () => {
    const commitsAfter = async (key: string, act: () => Promise<unknown>): Promise<boolean> => {
      await redis.watch(key);
      await act();
      return (await redis.multi().incr('n').exec()) !== null;
    };
    await redis.set('a', 1, 'PXAT', 4e12);
    assert.equal(await commitsAfter('a', () => other.pexpireat('a', 4e12)), false);
    assert.equal(await redis.pexpiretime('a'), 4e12);
    assert.equal(await commitsAfter('b', () => other.multi().set('b', 1).del('b').exec()), false);
    assert.equal(await commitsAfter('a', () => other.pipeline().get('a').setnx('a', 2).exec()), true);
    assert.equal(await commitsAfter('b', () => other.del('a', 'b')), true);
  });

  it('counts replicas for WAIT', async () => {
    await redis.set('a', 1);
    assert.equal(await redis.wait(2, 0), 2);
    assert.ok([1, 2].includes(await redis.wait(3, 20)));
    assert.deepEqual(await repliesOf(redis.multi().wait(3, 0)), [1]);
  });

  it('executes what a client sent before it closed without reading', async () => {
    const socket = connect(port, '127.0.0.1');
    socket.write('SELECT 0\r\nSET a 1\r\nPUBLISH c m\r\nDEL x y\r\nPING\r\nSET b 1\r\n', () => socket.destroy());
    await until('the last write', async () => (await other.exists('a', 'b')) === 2);
  });

  it('executes nothing after an unknown outcome, and closes the connection', async () => {
    const lose: Requests['submitWrite'] = (_identity, _code, _body, _timeoutMs, target) =>
      queueMicrotask(() => target.fail(0, { code: 'INTERNAL', problem: 'no reply' }));
    mock.method(Requests.prototype, 'submitWrite', lose, { times: 1 });
    const replies = await new Wire(port).send('INCR a\r\nPING\r\nINCR b\r\n', ':1\r\n');
    assert.match(replies, /^-ERR outcome unknown[^\n]*\n$/);
    assert.equal(await other.exists('b'), 0);
  });

  it('takes 100,000 commands before the client reads a reply', async () => {
    const key = 'k'.repeat(200);
    await redis.set(key, 'v'.repeat(1_000));
    const socket = connect(port, '127.0.0.1').pause();
    await once(socket.end(`*2\r\n$3\r\nGET\r\n$200\r\n${key}\r\n`.repeat(100_000)), 'finish');
    let received = 0;
    for await (const bytes of socket) received += bytes.length;
    assert.equal(received, 100_000 * 1_009);
  });
});
