import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { skip } from '../../base/test/skip.ts';
import { commandsBy } from './random-commands.ts';
import { type RedisNode, startRedisNode } from './redis-node.ts';
import { isRedisInstalled, type RedisServer, startRedisServer } from './redis-server.ts';

/** What redis-server answers is right: random commands are given to both. */
describe('the replies of the Redis port of a follower', function () {
  this.timeout(40_000);
  let leader: RedisNode;
  let server: RedisNode;
  let theirs: RedisServer;
  let clients: readonly Redis[] = [];

  before(async function () {
    if (!isRedisInstalled) skip(this, 'requires redis-server');
    leader = await startRedisNode();
    server = await startRedisNode({ join: [leader.node.address] });
    theirs = await startRedisServer();
    clients = [new Redis(server.port, server.host), theirs.redis];
  });

  after(async () => {
    for (const client of clients) client.disconnect();
    await theirs?.[Symbol.asyncDispose]();
    await server?.[Symbol.asyncDispose]();
    await leader?.[Symbol.asyncDispose]();
  });

  for (const seed of process.env.HOLDFAST_SEEDS?.split(',').map(Number) ?? [1, 2, 3, 4]) {
    it(`are those of redis-server, seed ${seed}`, async () => {
      await Promise.all(clients.map((client) => client.flushall()));
      const commands = commandsBy(seed, 1_000);
      const length = [50, 7, 200, 20][seed % 4] ?? 1;
      for (let from = 0; from < commands.length; from += length) {
        const piece = commands.slice(from, from + length);
        const [ours = [], expected = []] = await Promise.all(clients.map((client) => replies(client, piece)));
        for (const [i, command] of piece.entries()) {
          const told = (reply: unknown) => [command, timeless(reply, commands, from + i)];
          assert.deepEqual(told(ours[i]), told(expected[i]));
        }
      }
    });
  }
});

async function replies(client: Redis, commands: readonly (readonly string[])[]): Promise<unknown[]> {
  return Promise.all(
    commands.map(([name = '', ...args]) =>
      client.callBuffer(name, ...args).then(plain, (error: Error) => ({ error: error.message })),
    ),
  );
}

function plain(reply: unknown): unknown {
  if (reply instanceof Error) return { error: reply.message };
  if (Array.isArray(reply)) return reply.map(plain);
  return reply instanceof Uint8Array ? Buffer.from(reply).toString('latin1') : reply;
}

/**
 * The reply to the command at a place, with the time to live as it was given: the two servers are not asked at the same
 * moment. Times are given in hundreds of seconds, and a test ends long before one hundred has passed.
 */
function timeless(reply: unknown, commands: readonly (readonly string[])[], at: number): unknown {
  const name = commands[at]?.[0];
  if (name === 'EXEC' && Array.isArray(reply)) {
    return reply.map((each, i) => timeless(each, commands, at - reply.length + i));
  }
  return name === 'TTL' && typeof reply === 'number' && reply > 0 ? Math.ceil(reply / 100) * 100 : reply;
}
