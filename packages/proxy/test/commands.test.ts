import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { inspect } from 'node:util';
import type { Redis } from 'ioredis';
import { RespClient } from '../../../test-kit/src/resp-client.ts';
import { Wire } from '../../../test-kit/src/wire.ts';
import { type TestProxy, until, useCluster } from './test-cluster.ts';

describe('commands through a proxy', () => {
  const cluster = useCluster(2);
  let proxy: TestProxy;
  let redis: Redis;
  let direct: Redis;
  before(async () => {
    proxy = await cluster.addProxy();
    redis = proxy.connect();
    direct = cluster.direct();
  });
  beforeEach(() => direct.flushall());

  for (const version of ['2', '3']) {
    it(`get the same replies as on a node in RESP${version}, one by one and in a pipeline`, async () => {
      const lines = [
        ...['set a 1', 'set b 2 ex 100', 'get a', 'get b', 'get none', 'expire a 100', 'expire none 1', 'incr a'],
        ...['rpush l x y', 'get l', 'hset h f v', 'get h', 'hgetall h', 'zadd z 1.5 m', 'get z', 'zscore z m'],
        ...['mget a l none', 'incr l', 'set a', 'set a 1 ex 0', 'nonsense', 'dbsize', 'keys [ab]x', 'randomkey x'],
        ...['scan 0 type zset count 100', 'multi', 'incr a', 'keys z', 'ping', 'exec', 'multi', 'exec', 'wait 1 0'],
        ...['select 3', 'set a 3', 'dbsize', 'flushdb', 'get a', 'select 0', 'get a', 'eval return(1) 0', 'eval ( 0'],
        ...['evalsha 00 0', 'script load (', 'script exists 00', 'script x', 'pubsub numsub c', 'publish c m'],
        ...['blpop l 0', 'blpop a 0', 'watch a', 'incr a', 'multi', 'incr a', 'exec', 'flushall', 'dbsize'],
      ].map((line) => line.split(' '));
      const run = async (port: number, isPipelined: boolean): Promise<unknown[]> => {
        using client = new RespClient(port);
        await client.send([['hello', version]]);
        if (isPipelined) return await client.send(lines);
        const replies = [];
        for (const line of lines) replies.push(...(await client.send([line])));
        return replies;
      };
      for (const isPipelined of [false, true])
        assert.deepEqual(await run(proxy.port, isPipelined), await run(cluster.servers[1]?.port ?? 0, isPipelined));
    });
  }

  it('are not reported to their author with NOLOOP, although the proxy hears of them after their replies', async () => {
    const wire = new Wire(proxy.port);
    await wire.send('hello 3\r\nclient tracking on bcast noloop\r\n', '+OK\r\n');
    // The changes of all these writes arrive only after the last reply.
    const held: (() => void)[] = [];
    proxy.network.intercept = (frame, deliver) => (frame.includes('own-') ? deliver() : held.push(deliver));
    let received = '';
    for (let at = 0; at < 3; at += 1) received += await wire.send(`set own-${at} 1\r\n`, '+OK\r\n');
    proxy.network.intercept = undefined;
    for (const deliver of held) deliver();
    await direct.set('foreign', '1');
    received += await wire.send('', 'foreign\r\n');
    wire.close();
    assert.doesNotMatch(received, /own-/);
  });

  it('include CLIENT UNBLOCK for a pop whose keys are still being read', async () => {
    const waiter = proxy.connect();
    const id = await waiter.client('ID');
    const held: (() => void)[] = [];
    proxy.network.intercept = (_frame, deliver) => void held.push(deliver);
    const popping = waiter.blpop('empty', 0);
    await until('the pop has arrived', async () => /cmd=blpop/.test(String(await redis.client('LIST'))));
    const unblocked = await redis.call('CLIENT', 'UNBLOCK', id);
    proxy.network.intercept = undefined;
    for (const deliver of held) deliver();
    assert.equal(unblocked, 1);
    assert.equal(await popping, null);
  });

  it('read and write the largest value', async () => {
    const value = Buffer.alloc(8 * 1_048_576, 'v');
    await redis.set('large', value);
    assert.ok((await redis.getBuffer('large'))?.equals(value));
    assert.ok((await redis.getexBuffer('large', 'EX', 100))?.equals(value));
  });

  it('fail only the read of a pipeline whose reply is too large', async () => {
    await direct.mset('small', 'v', 'large', Buffer.alloc(1_048_576, 'v'));
    using client = new RespClient(proxy.port);
    const small = ['strlen', 'small'];
    const [before, large, after] = await client.send([small, ['mget', ...new Array(25).fill('large')], small]);
    const [expected] = await client.send([small]);
    assert.deepEqual([before, after], [expected, expected]);
    assert.match(inspect(large), /the reply exceeds the limit/);
  });

  it('share scripts with the nodes', async () => {
    const ofNode = String(await direct.script('LOAD', 'return "node"'));
    assert.equal(await redis.evalsha(ofNode, 0), 'node');
    assert.equal(await direct.evalsha(String(await redis.script('LOAD', 'return "proxy"')), 0), 'proxy');
    await redis.eval('return "own"', 0);
    const own = createHash('sha1').update('return "own"').digest('hex');
    assert.deepEqual(await redis.script('EXISTS', own, ofNode, '0'.repeat(40)), [1, 1, 0]);
    await redis.script('FLUSH');
    await assert.rejects(redis.evalsha(ofNode, 0), /NOSCRIPT/);
  });

  it('run a script of the nodes without receiving its text', async () => {
    const sha = String(await direct.script('LOAD', 'return redis.call(ARGV[1], KEYS[1]) -- a secret'));
    assert.equal(await redis.evalsha(sha, 1, 'n', 'incr'), 1);
    assert.equal(await redis.call('evalsha_ro', sha.toUpperCase(), 1, 'n', 'get'), '1');
    await assert.rejects(redis.call('evalsha_ro', sha, 1, 'n', 'incr'), /read-only scripts/);
    assert.deepEqual(await redis.multi().evalsha(sha, 1, 'n', 'incr').exec(), [[null, 2]]);
    assert.equal(proxy.proxy.listener.context.shared.scripts.get(sha), undefined);
  });

  it('find a script that only one of the nodes has', async () => {
    for (const at of [0, 1]) {
      const source = `return ${at} -- of one node`;
      await cluster.direct({}, at).eval(source, 0);
      assert.equal(await redis.evalsha(createHash('sha1').update(source).digest('hex'), 0), at);
    }
  });

  it('send the text of a script once for a whole transaction', async () => {
    const sha = String(await redis.script('LOAD', `return 1 --${'x'.repeat(200_000)}`));
    const replies = await redis.multi(Array.from({ length: 200 }, () => ['evalsha', sha, '-1'])).exec();
    assert.equal(replies?.length, 200);
    // The number of keys is wrong, so that the leader gets the scripts but spends no time on them.
    for (const [error] of replies ?? []) assert.match(String(error), /Number of keys/);
  });

  it('describe the proxy in INFO, with the keys of the cluster', async () => {
    await direct.set('a', 1);
    const info = await redis.info();
    assert.match(info, new RegExp(`tcp_port:${proxy.port}\r\n`));
    assert.match(info, /# Keyspace\r\ndb0:keys=1,expires=0/);
    assert.equal(info.split('# Memory').length, 2);
  });

  it('make the proxy known to the health checks, with its version', async () => {
    await redis.ping();
    const summary = async (): Promise<string | undefined> => {
      const { overview } = await cluster.root.execute<'overview'>({ type: 'overview' });
      return overview.checks?.find(({ name }) => name === 'versions')?.summary;
    };
    await until('the proxy is listed', async () =>
      /; 1 proxy of [\d.]+ on 127\.0\.0\.1$/.test(String(await summary())),
    );
  });
});
