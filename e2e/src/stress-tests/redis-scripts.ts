import assert from 'node:assert/strict';
import type { Redis } from 'ioredis';
import { until } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { addThreeNodes, redisOf } from '../redis-node.ts';
import { assertSpeed, isSmoke } from './criteria.ts';
import { print } from './output.ts';

/** The most that one write may change. */
const membersMax = isSmoke ? 3_000 : 300_000;
const endless = [
  'while true do pcall(function() while true do end end) end',
  'return ("a"):rep(80):find(("a*"):rep(40) .. "b")',
  'local s = "x" while true do s = s .. s end',
  'local t = {} while true do t = {t} end',
  'local t = {} t[1], t[2] = t, t return t',
];
const endlessWrites = 'while true do redis.pcall("set", math.random(), 1) end';
const slow = 'local start = os.clock() while os.clock() - start < 0.1 do end';
/** Takes at least 1.2 s, as on a slow machine. That is longer than any election timeout. */
const bulk = `for i = 1, 10000 do
  redis.call('set', 'script:' .. i, i)
  while os.clock() < i * 0.00012 do end
end`;

export async function proveRedisScripts(rounds: number): Promise<void> {
  await using cluster = await ClusterProcess.start(0);
  const nodes = await addThreeNodes(cluster);
  const term = async (): Promise<number> => JSON.parse(await cluster.run('status', '--json')).term;
  const through = async <T>(node: number, use: (redis: Redis) => Promise<T>): Promise<T> => {
    using redis = redisOf(nodes[node] ?? assert.fail());
    return await use(redis);
  };
  const before = await term();
  const replies: string[] = [];
  for (let round = 0; round < rounds; round += 1) {
    // All are executed by the first node, which leads.
    for (const script of [...endless, endlessWrites]) {
      // A script that calls many commands can take half of the request timeout, so a second one would time out.
      const commands = script === endlessWrites ? ['EVAL_RO', 'EVAL'] : ['EVAL_RO', 'EVAL_RO', 'EVAL', 'EVAL'];
      const burst = commands.map((command, i) =>
        through(Math.max(0, i - 1), (redis) => redis.call(command, script, 0)).then(String, String),
      );
      replies.push(...(await Promise.all(burst)));
    }
    const transaction = through(1, (redis) => redis.multi(Array(20).fill(['eval', slow, 0])).exec());
    replies.push(await transaction.then(String, String));
  }
  const unexpected = replies.filter((reply) => !/wrote nothing/.test(reply));
  for (const reply of unexpected) print(`unexpected reply: ${reply}`);
  print(`${replies.length - unexpected.length} of ${replies.length} were aborted`);
  assert.ok(unexpected.length < replies.length);
  const count = () => through(2, (redis) => redis.eval('return redis.call("dbsize")', 0)).catch(() => undefined);
  assert.equal(await until('the keys are counted', count), 0);
  const bulkKeys = await through(1, async (redis) => {
    await redis.eval(bulk, 0);
    await redis.multi(Array.from({ length: 10_000 }, (_, i) => ['set', `multi:${i}`, i])).exec();
    return redis.dbsize();
  }).catch(String);
  print(`a slow script and a transaction, of 20000 keys: ${bulkKeys}`);
  const members = await through(1, writeLargestCollections).catch(String);
  print(`three commands, of ${2.5 * membersMax} members: ${members}`);
  assertSpeed(unexpected.length === 0, 'not every script was aborted');
  assertSpeed(bulkKeys === 20_000 && members === 2.5 * membersMax, 'a bulk write has failed');
  assertSpeed((await term()) === before, 'there was an election');
}

/** Returns the number of members added. Those of a sorted set count double against the limit. */
async function writeLargestCollections(redis: Redis): Promise<number> {
  const names = Array.from({ length: membersMax }, (_, i) => `member:${i}`);
  const scored = names.slice(membersMax / 2).flatMap((name, score) => [score, name]);
  const list = await redis.call('RPUSH', ['list', ...names]);
  const set = await redis.call('SADD', ['set', ...names]);
  return Number(list) + Number(set) + Number(await redis.call('ZADD', ['zset', ...scored]));
}
