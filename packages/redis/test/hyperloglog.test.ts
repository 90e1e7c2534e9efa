import assert from 'node:assert/strict';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { isRedisInstalled, type RedisServer, startRedisServer } from '../../../test-kit/src/redis-server.ts';
import { type Resp, RespClient } from '../../../test-kit/src/resp-client.ts';
import { skip } from '../../../test-kit/src/skip.ts';
import { randomBy } from './random-commands.ts';

const header = (encoding: string): string => `HYLL${encoding}${'\0'.repeat(10)}\x80`;
const corrupt = '-INVALIDOBJ Corrupted HLL object detected';
const words = (lines: string): string[][] => lines.split(/\s*[|\n]\s*/).map((line) => line.split(' '));

describe('HyperLogLogs', () => {
  const node = useRedisNode({ tickMs: 500 });
  let reference: RedisServer;
  let ours: RespClient;
  let theirs: RespClient;
  let random: ReturnType<typeof randomBy>;
  const bytes = (length: number): string => String.fromCharCode(...Array.from({ length }, () => random(256)));
  const elements = (count: number): string[] => Array.from({ length: count }, () => bytes(random(40)));
  const get = async (from: RespClient, key: string) => String(await from.send([['GET', key]])).slice(1);

  async function compare(...commands: string[][]): Promise<Resp[]> {
    const [actual, expected] = await Promise.all([ours.send(commands), theirs.send(commands)]);
    assert.deepEqual(actual, expected);
    return actual;
  }

  before(async function () {
    if (!isRedisInstalled) skip(this, 'requires redis-server');
    reference = await startRedisServer();
    [ours, theirs] = [new RespClient(node.port), new RespClient(reference.port)];
  });
  beforeEach(() => {
    random = randomBy(1);
    return compare(['FLUSHALL']);
  });
  after(async () => {
    for (const client of [ours, theirs]) client?.[Symbol.dispose]();
    await reference?.[Symbol.asyncDispose]();
  });

  it('reply as in Redis for missing keys, other types, expiry and scripts', async () => {
    await compare(
      ...words(`PFCOUNT a|PFCOUNT a b|PFADD a|PFADD a|GET a|PFADD a x y x|PFADD a y|GET a|TYPE a|PFMERGE b|GET b
        EXPIRE a 900|PFADD a z|PFMERGE a b c|PERSIST a|PFMERGE b a a|PFCOUNT b|EXISTS c|SET s HYLL|RPUSH l x
        PFADD s|PFADD l x|PFCOUNT s|PFCOUNT a l|PFMERGE s a|PFMERGE c a s|EXISTS c|PFADD|PFCOUNT|PFMERGE`),
      ['EVAL', "return {redis.call('PFADD', KEYS[1], 1, 2), redis.call('PFCOUNT', KEYS[1])}", '1', 'a'],
    );
  });

  it('have the counts and registers of Redis while they grow from sparse to dense', async () => {
    for (const count of [1, 1, 5, 50, 300, 1_000, 1_000, 1, 1, 1, 5_000, 40_000]) {
      const added = elements(count);
      await compare(['PFADD', 'a', ...added], ['PFADD', 'a', ...added.slice(0, 9)], ['PFADD', 'b', ...elements(20)]);
      await compare(...words('PFCOUNT a|PFCOUNT a b|PFMERGE c b a|PFCOUNT c|GETRANGE a 0 4|GETRANGE c 0 4'));
      for (const key of ['a', 'c']) {
        await theirs.send([['SET', 'copy', await get(ours, key)]]);
        const [actual, expected] = await theirs
          .send(words(`PFDEBUG GETREG copy|COPY ${key} copy REPLACE|PFDEBUG GETREG copy`))
          .then((all) => [all[0], all[2]]);
        assert.deepEqual(actual, expected);
      }
    }
  });

  it('keep counting after the servers exchange them, with a count that Redis has cached', async () => {
    for (const count of [10, 500, 3_000, 100]) {
      await compare(['PFADD', 'a', ...elements(count)], ['PFCOUNT', 'a']);
      const [own, foreign] = [await get(ours, 'a'), await get(theirs, 'a')];
      await Promise.all([ours.send([['SET', 'a', foreign]]), theirs.send([['SET', 'a', own]])]);
      await compare(['PFCOUNT', 'a'], ['EVAL', "return redis.call('PFCOUNT', KEYS[1]) + 1", '1', 'a']);
    }
  });

  it('give the count or error of Redis for damaged values, and a refusal changes nothing', async () => {
    const seen = new Set<string>();
    for (const count of [0, 3, 200, 3_000]) {
      await ours.send([['PFADD', 'intact', ...elements(count)]]);
      const intact = await get(ours, 'intact');
      for (let round = 0; round < 60; round += 1) {
        const at = random(random(3) === 0 ? 20 : intact.length + 1);
        const value = intact.slice(0, at) + bytes(random(3)) + (random(8) === 0 ? '' : intact.slice(at + random(3)));
        const [, union] = await compare(
          ['SET', 'a', value],
          ...words('PFCOUNT a none|PFCOUNT a|DEL b|PFMERGE b a|PFCOUNT b'),
        );
        seen.add(String(union).replace(/[ \d].*/, ''));
        if (String(union).startsWith(':')) await compare(['PFADD', 'a', ...elements(3)], ['PFCOUNT', 'a']);
        // Redis's PFADD notices only the damage that it passes on its way to the register.
        else assert.deepEqual(await ours.send(words('PFADD a x|PFMERGE a|GET a')), [union, union, `$${value}`]);
      }
    }
    assert.deepEqual([...seen].sort(), ['-INVALIDOBJ', '-WRONGTYPE', ':']);
  });

  it('refuse runs whose lengths overflow 32 bits, and cap the count of forged registers', async () => {
    await ours.send([
      ['SET', 'long', header('\x01') + '\x7f\xff'.repeat(2 ** 18 + 1)],
      ['SET', 'full', header('\0') + '\xff'.repeat(12_288)],
    ]);
    const replies = await ours.send(words('PFADD long x|PFCOUNT long|PFMERGE a long|PFCOUNT full'));
    assert.deepEqual(replies, [corrupt, corrupt, corrupt, ':9223372036854775807']);
  });
});
