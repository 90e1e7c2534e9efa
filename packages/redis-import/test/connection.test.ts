import assert from 'node:assert/strict';
import { isRedisInstalled, type RedisServer, startRedisServer } from '../../../test-kit/src/redis-server.ts';
import { skip } from '../../../test-kit/src/skip.ts';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { parseRedisUrl } from '../src/redis/address.ts';
import { RedisConnection } from '../src/redis/connection.ts';
import { saying } from './fixture.ts';

describe('a connection to Redis', () => {
  let server: RedisServer;
  const opened: RedisConnection[] = [];
  async function open(login: string, rest = ''): Promise<RedisConnection> {
    const address = parseRedisUrl(`redis://${login}127.0.0.1:${server.port}${rest}`);
    const connection = await RedisConnection.open(address, { tls: undefined });
    opened.push(connection);
    return connection;
  }
  async function track(connection: RedisConnection, changes: (Buffer | null)[] = []): Promise<RedisConnection> {
    const tracking = await connection.track(Buffer.of(0xff), (key) => changes.push(key));
    opened.push(tracking ?? assert.fail('tracking was refused'));
    return tracking as RedisConnection;
  }

  before(async function () {
    if (!isRedisInstalled) skip(this, 'requires redis-server');
    server = await startRedisServer();
    await server.redis.config('SET', 'requirepass', 'secret');
    await server.redis.acl('SETUSER', 'ann', 'on', '>se@cret', '~*', '+@all', '-ping');
    await server.redis.acl('SETUSER', 'guest', 'on', 'nopass', '~*', '+@all');
  });
  afterEach(() => {
    for (const connection of opened.splice(0)) connection.close();
  });
  after(() => server?.[Symbol.asyncDispose]());

  for (const [login, rest, user] of [
    ['', '/0?password=secret', 'default'],
    ['secret@', '', 'default'],
    ['', '?username=ann&password=se%40cret', 'ann'],
    ['guest@', '', 'guest'],
  ] as const) {
    it(`logs in, also for tracking: redis://${login}HOST${rest}`, async () => {
      const connection = await open(login, rest);
      for (const each of [connection, await track(connection)])
        assert.equal(String(await each.call(['ACL', 'WHOAMI'])), user);
    });
  }

  it('tells a missing password from a wrong one, and does not repeat it', async () => {
    await assert.rejects(open(''), saying(/NOAUTH.*add the password/));
    for (const login of [':secret2@', 'secret2@', 'ann:secret2@'])
      await assert.rejects(open(login), saying(/^(?!.*cret).*WRONGPASS.*check the credentials/));
  });

  it('reports binary keys with the prefix, and flushes, although PING is denied', async () => {
    const changes: (Buffer | null)[] = [];
    await track(await open('ann:se%40cret@'), changes);
    await until('a PING is denied', async () => JSON.stringify(await server.redis.acl('LOG')).includes('"ping"'));
    const key = Buffer.of(0xff, 0, 0x0d, 0x0a, 0x80);
    await server.redis.mset('other', '1', key, '1');
    await until('the key is reported', async () => changes.length > 0);
    await server.redis.flushall();
    await until('the flush is reported', async () => changes.length > 1);
    assert.deepEqual(changes, [key, null]);
  });

  it('never reconnects, because it would miss changes', async () => {
    const tracking = await track(await open(':secret@'));
    await server.redis.client('KILL', 'ID', Number(await tracking.call(['CLIENT', 'ID'])));
    await assert.rejects(tracking.tryCall(['PING']), { code: 'UNREACHABLE' });
    await sleep(300);
    await assert.rejects(tracking.tryCall(['PING']), { code: 'UNREACHABLE' });
  });

  it('says that Redis has too many clients, instead of doing without tracking', async () => {
    const connection = await open(':secret@');
    await server.redis.config('SET', 'maxclients', 1);
    try {
      await assert.rejects(open(':secret@'), saying(/max number of clients/));
      await assert.rejects(track(connection), saying(/max number of clients/));
    } finally {
      await server.redis.config('SET', 'maxclients', 100);
    }
  });
});
