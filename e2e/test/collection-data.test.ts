import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { mock } from 'node:test';
import { Client } from '@holdfast/client';
import { Redis, type RedisOptions } from 'ioredis';
import { createBackup, restoreBackup } from '../../packages/backup/src/index.ts';
import { Driver } from '../../packages/replica/src/driver/driver.ts';
import { type RedisNode, startRedisNode } from '../../test-kit/src/redis-node.ts';
import {
  addToCollections,
  addToStream,
  collectionTypes,
  numbered,
  readCollections,
  readStream,
} from '../../test-kit/src/sample-collections.ts';
import { useTemporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { until } from '../../test-kit/src/waiting.ts';
import { commandJson } from '../src/backup-commands.ts';
import { writeUntilTrimmed } from '../src/log-trimming.ts';

const secret = randomBytes(12).toString('hex');
const sizes = { 'small:': 3, 'large:': 600 };
const keys = Object.keys(sizes).flatMap((prefix) => [...collectionTypes, 'stream'].map((type) => prefix + type));

async function fill(redis: Redis, generation = 0): Promise<void> {
  for (const [prefix, size] of Object.entries(sizes)) {
    const members = numbered(`${secret}:${generation}:`, size);
    await addToCollections(redis, prefix, members);
    await addToStream(redis, `${prefix}stream`, members, `group${generation}`);
  }
}

function read(redis: Redis): Promise<string[][][]> {
  return Promise.all(
    Object.keys(sizes).map(async (prefix) => [
      ...(await readCollections(redis, prefix)),
      await readStream(redis, `${prefix}stream`),
    ]),
  );
}

describe('small and large collections on an encrypted node', () => {
  const servers: RedisNode[] = [];
  const connections: Redis[] = [];
  const directory = useTemporaryDirectory('suite', async () => {
    mock.restoreAll();
    for (const connection of connections) connection.disconnect();
    for (const server of servers) await server[Symbol.asyncDispose]();
  });
  let encryptionKeyFile: string;
  let first: RedisNode;
  let redis: Redis;

  async function start(): Promise<RedisNode> {
    const server = await startRedisNode({
      dataDirectory: join(directory, `n${servers.length}`),
      backend: 'disk',
      encryptionKeyFile,
      logKeepBytes: 1_048_576,
      cleanupIntervalMs: 100,
      // The time limit of the script in `addToStream` is measured in ticks, and must suffice on a busy host.
      tickMs: 200,
      join: servers.map(({ node }) => node.address),
      redis: { listen: '127.0.0.1:0', caches: [{ database: 1, sizeBytesMax: 30_000 }] },
    });
    servers.push(server);
    return server;
  }

  function connect(options: RedisOptions = {}): Redis {
    const connection = new Redis({ host: first.host, port: first.port, ...options });
    connections.push(connection);
    return connection;
  }

  before(async () => {
    encryptionKeyFile = join(directory, 'keys');
    await commandJson(['key', 'create', encryptionKeyFile]);
    first = await start();
    redis = connect();
    await fill(redis);
  });

  it('expire, and emit notifications for their keys only', async () => {
    const [writer, listener] = [connect({ db: 2 }), connect()];
    const events: string[] = [];
    listener.on('pmessage', (_, channel, key) => events.push(`${channel} ${key}`));
    await writer.config('SET', 'notify-keyspace-events', 'Elzx');
    await listener.psubscribe('__keyevent@*');
    await fill(writer);
    for (const key of keys) await writer.pexpire(key, 1);
    const expected = keys.flatMap((key) => ['set', 'set', 'expired'].map((name) => `__keyevent@2__:${name} ${key}`));
    await until('all events arrive', async () => events.length >= expected.length);
    assert.deepEqual(events.sort(), expected.sort());
    assert.deepEqual((await read(writer)).flat(2), []);
  });

  it('obey token scopes', async () => {
    const { address } = first.node;
    const { token } = await commandJson<{ token: string }>([
      'token',
      'create',
      't',
      '--role',
      'app',
      '--prefix',
      'small:',
      '--node',
      address,
    ]);
    const scoped = connect({ password: token });
    assert.deepEqual(await readCollections(scoped, 'small:'), await readCollections(redis, 'small:'));
    for (const command of [
      'HGETALL large:hash',
      'XREAD STREAMS small:stream large:stream 0 0',
      'XINFO STREAM large:stream',
      'PFMERGE small:x large:x',
      'SUNIONSTORE small:x large:set',
      'LMOVE small:list large:list LEFT LEFT',
      'LMPOP 2 small:x large:list LEFT',
      'ZUNIONSTORE small:x 2 small:zset large:zset',
      'ZUNIONSTORE large:x 1 small:zset',
      'ZRANGESTORE small:x large:zset 0 -1',
    ]) {
      const [name = '', ...args] = command.split(' ');
      await assert.rejects(scoped.call(name, args), /NOPERM/, command);
    }
    await using client = new Client({ nodes: [address], token });
    const query = { type: 'read-members', id: 'large:list', offset: 0, limit: 1, stale: false } as const;
    await assert.rejects(client.execute(query), { code: 'FORBIDDEN' });
    const { items, revision } = await first.node.client().execute<'read-members'>(query);
    const move = {
      id: 'small:x',
      base: { id: query.id, revision },
      members: items,
      ifRevision: null,
      ttlMs: null,
      tags: [],
    };
    await assert.rejects(client.execute({ type: 'load-members', kind: 'list', ...move }), { code: 'FORBIDDEN' });
  });

  it('count against a cache with all their members', async () => {
    const cache = connect({ db: 1 });
    await fill(cache);
    await until('the cache shrinks', async () => (await cache.keys('large:*')).length <= 1);
    await cache.flushdb();
  });

  it('reach a new node in a snapshot', async () => {
    await writeUntilTrimmed(join(directory, 'n0'), () => redis.set('filler', randomBytes(1_000_000)));
    await redis.del('filler');
    const snapshots = mock.method(Driver.prototype, 'onSnapshot');
    assert.deepEqual(await read(connect({ port: (await start()).port })), await read(redis));
    assert.ok(snapshots.mock.callCount() > 0);
  });

  it('are restored from a backup and to a point in time, equally on all nodes', async () => {
    const [client, backup] = [first.node.client({ timeoutMs: 60_000 }), join(directory, 'backup')];
    await createBackup(client, backup, { encryptionKeyFile });
    await fill(redis, 1);
    const [expected, { revision }] = [await read(redis), await client.store('mark', 1)];
    await fill(redis, 2);
    await createBackup(client, backup, { encryptionKeyFile, incremental: true });
    const latest = await read(redis);
    await restoreBackup(client, backup, { encryptionKeyFile, mode: 'replace', toRevision: revision });
    assert.deepEqual(await read(redis), expected);

    await redis.del(keys);
    await addToCollections(redis, 'newer:', numbered(secret, 600));
    const newer = await readCollections(redis, 'newer:');
    await restoreBackup(client, backup, { encryptionKeyFile, mode: 'merge', includeDeleted: true });
    assert.deepEqual([await read(redis), await readCollections(redis, 'newer:')], [latest, newer]);
    assert.equal((await client.execute<'check'>({ type: 'check' })).equal, true);
  });
});
