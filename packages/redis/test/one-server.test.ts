import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { type RedisNode, startRedisNode } from '../../../test-kit/src/redis-node.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { shaOf } from '../src/lua/script-text.ts';

describe('several nodes as one Redis server', () => {
  const servers: RedisNode[] = [];
  const clients: Redis[] = [];
  let a: Redis;
  let b: Redis;
  const open = (index: number): Redis => {
    const client = new Redis(servers[index]?.port ?? 0, '127.0.0.1');
    clients.push(client);
    return client;
  };

  before(async () => {
    // The leader has no Redis listener.
    for (let i = 0; i < 3; i += 1)
      servers.push(await startRedisNode({ join: servers.map(({ node }) => node.address) }, i > 0));
    [a, b] = [open(1), open(2)];
    await b.subscribe('probe');
    await until('the followers are connected', async () => (await a.publish('probe', '')) > 0, 20_000);
    await b.unsubscribe();
  });
  after(async () => {
    for (const client of clients) client.disconnect();
    for (const server of servers) await server[Symbol.asyncDispose]();
  });

  it('shares loaded and evaluated scripts, and flushes them everywhere', async () => {
    const loaded = String(await a.script('LOAD', 'return 1'));
    await a.eval('return 2', 0);
    await assert.rejects(a.eval('return +', 0), /compiling/);
    const [evaluated, invalid] = [shaOf(Buffer.from('return 2')), shaOf(Buffer.from('return +'))];
    assert.deepEqual(await b.script('EXISTS', loaded, evaluated, invalid), [1, 1, 0]);
    assert.deepEqual(await Promise.all([b.evalsha(evaluated, 0), b.evalsha(loaded, 0)]), [2, 1]);
    await b.script('FLUSH');
    await assert.rejects(a.evalsha(evaluated, 0), /NOSCRIPT/);
    assert.deepEqual((await a.multi().script('LOAD', 'return 1').evalsha(loaded, 0).exec())?.flat(), [
      null,
      loaded,
      null,
      1,
    ]);
  });

  it('discards the writes of a script that exceeds a limit', async () => {
    await assert.rejects(a.eval("redis.call('set', 'lost', 1) while true do end", 0), /time limit.*wrote nothing/);
    assert.equal(await b.eval("return redis.call('exists', 'lost')", 0), 0);
  });

  it('delivers shard messages from commands and scripts to the shard subscribers of all nodes only', async () => {
    const heard: string[] = [];
    const [far, plain] = [open(2), open(2)];
    far.on('smessage', (_, message) => heard.push(message));
    plain.on('pmessage', (_, __, message) => heard.push(`plain ${message}`));
    await Promise.all([far.ssubscribe('shard'), plain.psubscribe('sha*')]);
    assert.deepEqual(await a.pubsub('SHARDNUMSUB', 'shard'), ['shard', 1]);
    assert.equal(await a.spublish('shard', '1'), 1);
    assert.equal(await a.eval("return redis.call('spublish', 'shard', '2')", 0), 1);
    assert.equal(await a.publish('shard', '3'), 1);
    await until('all messages arrive', async () => heard.length >= 3, 20_000);
    assert.deepEqual(heard.sort(), ['1', '2', 'plain 3']);
    await Promise.all([far.sunsubscribe(), plain.punsubscribe()]);
  });

  it('gives a script the fields of INFO, even on a leader without a Redis listener', async () => {
    const fieldsOf = (text: unknown): unknown => String(text).match(/^(# \w+|\w+:)/gm);
    await a.set('counted', '1');
    const keyspace = () => a.eval("return redis.call('INFO', 'keyspace')", 0);
    await until('the leader has counted its keys', async () => /^db0:keys=/m.test(String(await keyspace())), 20_000);
    for (const command of ['eval', 'eval_ro']) {
      for (const sections of [[], ['memory'], ['Keyspace', 'cpu']]) {
        const reply = await a.call(command, "return redis.call('INFO', unpack(ARGV))", 0, ...sections);
        assert.deepEqual(fieldsOf(reply), fieldsOf(await a.info(...sections)));
      }
    }
  });

  it('counts subscribers on all nodes as soon as they are confirmed', async () => {
    const [near, far] = [open(1), open(2)];
    await Promise.all([
      near.subscribe('room'),
      far.subscribe('room', 'far'),
      near.psubscribe('r*'),
      far.psubscribe('r*'),
    ]);
    assert.deepEqual(await a.pubsub('NUMSUB', 'room', 'far', 'none'), ['room', 2, 'far', 1, 'none', 0]);
    assert.deepEqual((await a.pubsub('CHANNELS')).sort(), ['far', 'room']);
    assert.equal(await a.pubsub('NUMPAT'), 1);
    assert.equal(await a.publish('room', 'x'), 4);
    assert.equal(await a.eval("return redis.call('publish', 'room', 'x')", 0), 4);
    await far.unsubscribe('room');
    assert.equal(await a.publish('room', 'x'), 3);
    far.disconnect();
    await until('the disconnect is counted', async () => (await a.publish('room', 'x')) === 2, 20_000);
  });

  it('continues a scan at any node, and restarts one whose cursor is lost', async () => {
    const keys = Array.from({ length: 60 }, (_, i) => `scan:${i}`).sort();
    await a.mset(keys.flatMap((key) => [key, 'v']));
    for (let cursor of ['0', String(2 ** 32 - 2)]) {
      const pages: string[][] = [];
      do {
        const page = await (pages.length % 2 === 0 ? a : b).scan(cursor, 'MATCH', 'scan:*');
        assert.ok(page[1].length <= 10);
        pages.push(page[1]);
        [cursor] = page;
      } while (cursor !== '0');
      assert.deepEqual(pages.flat().sort(), keys);
    }
    assert.deepEqual((await b.keys('*an:*')).sort(), keys);
    await assert.rejects(b.keys(`*${'\\*'.repeat(600)}`), /pattern is too long/);
  });
});
