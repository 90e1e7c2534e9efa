import assert from 'node:assert/strict';
import { isRedisInstalled, startRedisServer } from '../../../test-kit/src/redis-server.ts';
import { RespClient } from '../../../test-kit/src/resp-client.ts';
import { skip } from '../../../test-kit/src/skip.ts';
import { comparable } from '../../redis/test/comparable-reply.ts';
import { commandsBy } from '../../redis/test/random-commands.ts';
import { useCluster } from './test-cluster.ts';

const PIPELINE_LENGTH = 7;

describe('the replies of a proxy to random commands', () => {
  const cluster = useCluster(1);

  for (const [subject, version] of [
    ['keys', '2'],
    ['collections', '3'],
    ['streams', '3'],
  ] as const) {
    it(`are those of redis-server for ${subject} in RESP${version}`, async function () {
      if (!isRedisInstalled) skip(this, 'requires redis-server');
      await using reference = await startRedisServer();
      using ours = new RespClient((await cluster.addProxy()).port);
      using theirs = new RespClient(reference.port);
      const send = (lines: readonly (readonly string[])[]) => Promise.all([ours.send(lines), theirs.send(lines)]);
      await send([['HELLO', version], ['FLUSHALL']]);
      const isBefore72 = /redis_version:7\.0/.test(await reference.redis.info('server'));
      const commands = [...commandsBy({ seed: 1, count: 700, subject, isBefore72 })];
      while (commands.length > 0) {
        const pipeline = commands.splice(0, PIPELINE_LENGTH);
        const replies = await send(pipeline.map(({ args }) => args));
        for (const [at, command] of pipeline.entries()) {
          const [actual, expected] = replies.map((all) => comparable(all[at] ?? '', command));
          assert.deepEqual(actual, expected, command.args.join(' ').slice(0, 200));
        }
      }
    });
  }
});
