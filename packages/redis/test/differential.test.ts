import assert from 'node:assert/strict';
import { allThresholds, withThresholds } from '@holdfast/base';
import { type RedisNode, startRedisNode } from '../../../test-kit/src/redis-node.ts';
import { isRedisInstalled, type RedisServer, startRedisServer } from '../../../test-kit/src/redis-server.ts';
import { RespClient } from '../../../test-kit/src/resp-client.ts';
import { skip } from '../../../test-kit/src/skip.ts';
import { comparable } from './comparable-reply.ts';
import { type Command, commandsBy } from './random-commands.ts';
import { canShorten, sendShortened } from './shortened-replies.ts';
import { withStateReads } from './whole-state.ts';

/** Sends the same random commands to both servers. HOLDFAST_SEEDS selects other seeds; multiples of 7 compare the whole state. */
describe('the replies of the Redis port', () => {
  let leader: RedisNode;
  let follower: RedisNode;
  let reference: RedisServer;
  let isBefore72: boolean;

  before(async function () {
    if (!isRedisInstalled) skip(this, 'requires redis-server');
    leader = await startRedisNode();
    follower = await startRedisNode({ join: [leader.node.address] });
    reference = await startRedisServer();
    isBefore72 = /redis_version:7\.0/.test(await reference.redis.info('server'));
  });

  after(async () => {
    await reference?.[Symbol.asyncDispose]();
    await follower?.[Symbol.asyncDispose]();
    await leader?.[Symbol.asyncDispose]();
  });

  for (const seed of process.env.HOLDFAST_SEEDS?.split(',').map(Number) ?? [1, 2, 3, 4, 7]) {
    const readsState = seed % 7 === 0;
    const version = 2 + (seed % 2);
    for (const subject of ['keys', 'bits', 'collections', 'streams', 'groups'] as const) {
      it(`are those of redis-server for ${subject} in RESP${version}, seed ${seed}${readsState ? ', as is the state after each' : ''}`, async () => {
        using ours = new RespClient((readsState ? leader : follower).port);
        using theirs = new RespClient(reference.port);
        const send = (commands: readonly (readonly string[])[]) =>
          Promise.all([ours.send(commands), theirs.send(commands)]);
        await send([['HELLO', String(version)], ['FLUSHALL']]);
        const drawn = commandsBy({
          seed,
          count: readsState || subject === 'groups' ? 400 : 1_000,
          subject,
          isBefore72,
        });
        const commands = readsState ? await withStateReads(drawn, theirs) : drawn;
        const length = readsState ? 200 : ([50, 7, 200, 20, 3][seed % 5] ?? 1);
        const isDrawn = new Set(drawn);
        let last: Command | undefined;
        for (let from = 0; from < commands.length; from += length) {
          const pipeline = commands.slice(from, from + length);
          const replies = await send(pipeline.map(({ args }) => args));
          for (const [i, command] of pipeline.entries()) {
            const [actual, expected] = replies.map((all) => comparable(all[i] ?? '', command));
            if (isDrawn.has(command)) last = command;
            const sent = [...new Set([last ?? command, command])]
              .flatMap((each) => each.parts ?? each)
              .map(({ args }) => args.join(' ').slice(0, 80));
            assert.deepEqual(actual, expected, `command ${from + i}: ${sent.join('; ')}`);
          }
        }
      });
    }
  }

  it('are those of a lower COUNT when stream entries exceed the size of a reply', async () => {
    using ours = new RespClient(leader.port);
    using theirs = new RespClient(reference.port);
    await Promise.all([ours, theirs].map((client) => client.send([['FLUSHALL']])));
    const limit = allThresholds().find(({ name }) => name === 'redis.streamDeliveryBytes') ?? assert.fail();
    const { hits } = limit;
    const seed = Number.parseInt(process.env.HOLDFAST_SEEDS ?? '1', 10);
    const drawn = commandsBy({ seed, count: 700, subject: 'groups', isBefore72 }).filter(({ args }) =>
      canShorten(args),
    );
    const stateReads = [0, 1].map((number) => ({ args: `XINFO STREAM stream:${number} FULL COUNT 0`.split(' ') }));
    await withThresholds({ [limit.name]: 2_500 }, async () => {
      for (const [at, command] of drawn.entries()) {
        for (const each of /^X(READGROUP|AUTOCLAIM)/.test(String(command.args))
          ? [command, ...stateReads]
          : [command]) {
          const [actual = ''] = await ours.send([each.args]);
          const expected = await sendShortened(theirs, each.args, actual);
          assert.deepEqual(
            comparable(actual, each),
            comparable(expected, each),
            `command ${at}: ${command.args.join(' ')}`,
          );
        }
      }
    });
    assert.ok(limit.hits > hits + 10);
  });
});
