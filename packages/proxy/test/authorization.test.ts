import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { Client } from '@holdfast/client';
import { encodeArray, formatToken, type Packed, type Request } from '@holdfast/protocol';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { Wire } from '../../../test-kit/src/wire.ts';
import { TestCluster, type TestProxy, until, useCluster } from './test-cluster.ts';

describe('the rights of a caller at a proxy', () => {
  const cluster = useCluster(1);
  let proxy: TestProxy;
  before(async () => {
    proxy = await cluster.addProxy();
  });

  it('are the role, the scope and the quota of its token', async () => {
    const reader = proxy.connect({ password: await cluster.createToken('reader', { role: 'read' }) });
    const shop = proxy.connect({ password: await cluster.createToken('shop', { role: 'app', prefix: 'shop:' }) });
    const limits = { sessionsMax: 1, sizeBytesMax: null, evictAfterMs: null };
    await cluster.root.execute({ type: 'set-quota', prefix: 'shop:', db: 0, ...limits });
    await cluster.direct().set('other', 1);
    await assert.rejects(reader.set('other', 2), /NOPERM/);
    await assert.rejects(shop.get('other'), /NOPERM/);
    await assert.rejects(shop.eval('return redis.call("get", "other")', 0), /NOPERM/);
    await shop.set('shop:1', 1);
    assert.deepEqual(await shop.keys('*'), ['shop:1']);
    await until('the quota applies', () =>
      shop.set('shop:2', 1).then(() => shop.del('shop:2').then(() => false), String),
    );
    await assert.rejects(shop.set('shop:2', 1), /OOM/);
  });

  it('limit the messages and events that it gets, beside a caller with more rights', async () => {
    const password = await cluster.createToken('blog', { role: 'app', prefix: 'blog:' });
    const seen = { scoped: [] as string[], all: [] as string[] };
    const clients = { scoped: proxy.connect({ password }), all: proxy.connect() };
    for (const name of ['scoped', 'all'] as const) {
      clients[name].on('pmessage', (_pattern, channel) => seen[name].push(channel));
      await clients[name].psubscribe('*', '__keyspace@*');
    }
    const direct = cluster.direct();
    for (const name of ['mail:1', 'blog:1']) await Promise.all([direct.set(name, 1), direct.publish(name, 'x')]);
    await until('all have come', () => seen.all.length >= 4 && seen.scoped.length >= 2);
    assert.deepEqual(seen.scoped.sort(), ['__keyspace@0__:blog:1', 'blog:1']);
    assert.equal(seen.all.length, 4);
    await Promise.all([clients.scoped.punsubscribe(), clients.all.punsubscribe()]);
  });

  it('follow a subscriber that changes its token', async () => {
    const [first, second] = [await cluster.createToken('first'), await cluster.createToken('second')];
    const wire = new Wire(proxy.port);
    await wire.send(`hello 3 auth default ${first}\r\nsubscribe rotated\r\n`, 'rotated\r\n:1\r\n');
    await wire.send(`auth ${second}\r\n`, '+OK\r\n');
    await cluster.root.execute({ type: 'revoke-token', name: 'first' });
    await until('only the new token subscribes', async () => (await cluster.direct().publish('rotated', 'x')) === 1);
    assert.match(await wire.send('', 'x\r\n'), /rotated/);
    wire.close();
  });

  it('end with the revocation of its token, also on an idle connection', async () => {
    const password = await cluster.createToken('revoked');
    const redis = proxy.connect();
    await redis.auth(password);
    await cluster.root.execute({ type: 'revoke-token', name: 'revoked' });
    await once(redis, 'close');
    await assert.rejects(proxy.connect().auth(password), /WRONGPASS/);
  });

  it('do not end those of another caller that waits for the same list', async () => {
    const [gone, kept] = [await cluster.createToken('gone'), await cluster.createToken('kept')];
    const direct = cluster.direct();
    const pops: Promise<unknown>[] = [];
    for (const password of [gone, kept]) {
      pops.push(
        proxy
          .connect({ password })
          .blpop('shared', 0)
          .catch(() => null),
      );
      const blocked = `blocked_clients:${pops.length}`;
      await until('it waits', async () => (await proxy.connect().info('clients')).includes(blocked));
    }
    await cluster.root.execute({ type: 'revoke-token', name: 'gone' });
    await direct.rpush('shared', 'first', 'second');
    assert.notEqual(await pops[1], null);
  });

  it('are those of loopback only if it is on loopback itself', async () => {
    assert.equal(await proxy.connect().set('near', 1), 'OK');
    const far = proxy.connectFromAfar();
    await assert.rejects(far.get('near'), /NOAUTH/);
    await far.auth(cluster.rootSecret);
    assert.equal(await far.get('near'), '1');
  });

  it('are those of the local token if it is local and brings no password', async () => {
    const token = Buffer.from(await cluster.createToken('local-app', { role: 'app', prefix: 'own:' }));
    const withToken = await cluster.addProxy({ localToken: () => token });
    const redis = withToken.connect();
    assert.equal(await redis.set('own:1', 1), 'OK');
    await assert.rejects(redis.get('near'), /NOPERM/);
    await assert.rejects(withToken.connectFromAfar().get('own:1'), /NOAUTH/);
    await cluster.root.execute({ type: 'revoke-token', name: 'local-app' });
    await once(redis, 'close');
    await assert.rejects(withToken.connect().get('own:1'), /NOAUTH/);
  });

  it('are none after a wrong password', async () => {
    const password = await cluster.createToken('named');
    const redis = proxy.connect();
    for (const wrong of [[''], ['wrong'], [formatToken('named', new Uint8Array(32))], ['named', 'wrong']])
      await assert.rejects(redis.call('auth', ...wrong), /WRONGPASS/);
    await assert.rejects(redis.get('near'), /NOAUTH/);
    assert.equal(await redis.call('auth', 'named', password), 'OK');
  });

  it("are the password's, whatever the user name, so that a token is replaced by changing the password", async () => {
    const old = await cluster.createToken('wiki', { role: 'app' });
    const password = await cluster.createToken('wiki-b', { role: 'app', prefix: 'wiki:' });
    const [before, after] = [old, password].map((each) => proxy.connect({ username: 'wiki', password: each }));
    assert.ok(before && after);
    assert.equal(await before.set('outside', 1), 'OK');
    await assert.rejects(after.get('outside'), /NOPERM/);
    await Promise.all([cluster.root.execute({ type: 'revoke-token', name: 'wiki' }), once(before, 'close')]);
    assert.equal(await after.set('wiki:1', 1), 'OK');
    await assert.rejects(proxy.connect().call('auth', 'wiki-b', old), /WRONGPASS/);
    assert.equal(await after.call('auth', 'root', password), 'OK');
    await assert.rejects(after.get('outside'), /NOPERM/);
  });

  it('are refused at once for a wrong password while a node is down', async () => {
    const { connect } = await cluster.addProxy({ nodes: [`127.0.0.1:${await freePort()}`, ...cluster.addresses] });
    await assert.rejects(connect().auth('wrong'), /WRONGPASS/);
  });

  it('cost a node few connections when many passwords are wrong', async () => {
    const own = await cluster.addProxy();
    const password = await cluster.createToken('steady');
    await own.connect().auth(password);
    const before = own.network.dials;
    const attempts = Array.from({ length: 40 }, (_, at) =>
      own
        .connect()
        .auth(`wrong${at % 20}`)
        .catch(String),
    );
    await Promise.race(attempts);
    assert.ok(own.network.dials - before <= 8, `${own.network.dials - before} connections`);
    assert.equal(await own.connect().auth(password), 'OK');
    for (const reply of await Promise.all(attempts)) assert.match(reply, /WRONGPASS|LOADING/);
  });

  it('do not come from a password that a node without a root secret ignores', async () => {
    await using open = new TestCluster();
    await open.addNode({});
    const { connect, connectFromAfar } = await open.addProxy();
    const far = connectFromAfar();
    await assert.rejects(far.auth('anything'), /WRONGPASS/);
    await assert.rejects(far.get('key'), /NOAUTH/);
    await assert.rejects(connect().auth('anything'), /without any password configured/);
  });
});

describe('a node that gets the requests of a proxy', () => {
  const cluster = useCluster(1);
  let scoped: Client;
  let reader: Client;
  before(async () => {
    scoped = cluster.client(await cluster.createToken('scoped', { role: 'app', prefix: 'own:', db: 1 }));
    reader = cluster.client(await cluster.createToken('reader', { role: 'read' }));
  });

  const bytes = (text: string): Uint8Array => Buffer.from(text);
  const call = (database: number, line: string): Packed => [database, ...line.split(' ').map(bytes)];
  const unit = (database: number, line: string): Packed => [2, null, [call(database, line)]];
  const codeOf = (client: Client, request: Request): Promise<string> =>
    client.execute(request).then(
      () => 'ok',
      ({ code }) => code,
    );
  const run = async (client: Client, ...units: Packed[]): Promise<string> => {
    const encoded = encodeArray([units]);
    const code = await codeOf(client, { type: 'redis-write', units: encoded });
    if (code !== 'ok') assert.equal(await codeOf(client, { type: 'redis-read', units: encoded }), code);
    return code;
  };

  it('authorizes each command as the token of the connection', async () => {
    assert.equal(await run(scoped, unit(1, 'incr own:1')), 'ok');
    assert.equal(await run(scoped, unit(1, 'get own:1'), unit(1, 'get other')), 'FORBIDDEN');
    assert.equal(await run(reader, unit(1, 'incr own:1')), 'FORBIDDEN');
    assert.equal(await cluster.direct({ db: 1 }).get('own:1'), '1');
  });

  it('takes no principal from the request', async () => {
    const units = encodeArray([['root', 'root', '', null], [unit(0, 'incr forged')]]);
    assert.equal(await codeOf(scoped, { type: 'redis-write', units }), 'VALIDATION');
    assert.equal(await cluster.direct().get('forged'), null);
  });

  it('checks database numbers', async () => {
    assert.equal(await run(scoped, unit(0, 'get own:1')), 'FORBIDDEN');
    assert.equal(await run(cluster.root, unit(16, 'set key 1')), 'VALIDATION');
    assert.equal(await codeOf(scoped, { type: 'redis-begin-flush', database: 0 }), 'FORBIDDEN');
    assert.equal(await codeOf(cluster.root, { type: 'redis-begin-flush', database: 16 }), 'VALIDATION');
    const message = { isSharded: false, channel: bytes('c'), message: bytes('m') } as const;
    const batch = { type: 'redis-publish-batch', publisher: bytes('p'), first: 1 } as const;
    assert.equal(await codeOf(cluster.root, { ...batch, messages: [{ ...message, database: 16 }] }), 'VALIDATION');
    assert.equal(await codeOf(scoped, { ...batch, messages: [{ ...message, database: 1 }] }), 'FORBIDDEN');
  });

  it('checks watched keys', async () => {
    assert.equal(await run(scoped, [2, [['other', 1, 0]], [call(1, 'get own:1')]]), 'FORBIDDEN');
    assert.equal(await codeOf(scoped, { type: 'redis-watch', ids: ['other'] }), 'FORBIDDEN');
  });

  it('refuses what no Redis connection could have sent', async () => {
    const { root } = cluster;
    assert.equal(await run(root), 'VALIDATION');
    assert.equal(await run(root, unit(0, 'get')), 'VALIDATION');
    assert.equal(await run(root, [2, null, []]), 'VALIDATION');
    assert.equal(await codeOf(root, { type: 'redis-read', units: encodeArray([[unit(0, 'incr a')]]) }), 'VALIDATION');
    const repeated = [0, bytes('sadd'), bytes('set'), new Uint8Array(1_048_576), ...new Array(40).fill(0)];
    assert.equal(await run(root, [2, null, [repeated]]), 'VALIDATION');
  });

  it('refuses a short request that would take much memory, before it decodes the keys', async () => {
    const monitor = cluster.client(await cluster.createToken('monitor', { role: 'monitor' }));
    const read = (...args: Packed[]): Promise<string> =>
      codeOf(monitor, { type: 'redis-read', units: encodeArray([[[2, null, [[0, ...args]]]]]) });
    // FORBIDDEN would show that the keys were decoded.
    assert.equal(await read(bytes('mget'), Buffer.alloc(32_000, 'k'), ...new Array(2_000).fill(0)), 'VALIDATION');
    const many = encodeArray([[[2, [], new Array(2_000).fill([0, bytes('ping'), ...new Array(800).fill(bytes(''))])]]]);
    await assert.rejects(monitor.execute({ type: 'redis-read', units: many }), /more than \d+ values/);
  });

  it('refuses a watched key that cannot be an ID', async () => {
    assert.equal(await run(cluster.root, [2, [['', 1, 0]], [call(0, 'get a')]]), 'VALIDATION');
    assert.equal(await run(cluster.root, [2, [['k'.repeat(70_000), 1, 0]], [call(0, 'get a')]]), 'TOO_LARGE');
  });

  it('calls only a few commands, each with its own rights', async () => {
    const callOf = (line: string) => ({ type: 'redis-call', version: 2, args: line.split(' ').map(bytes) }) as const;
    assert.equal(await codeOf(cluster.root, callOf('client list')), 'VALIDATION');
    const { reply } = await scoped.execute<'redis-call'>(callOf('script flush'));
    assert.match(Buffer.from(reply).toString(), /^-NOPERM/);
  });

  it('reports only the changes and messages in the scope', async () => {
    const changesFrom = (from: { revision: number; order: number } | null) =>
      scoped.execute<'redis-changes'>({ type: 'redis-changes', from, waitMs: 0, removesExpired: false });
    const { next } = await changesFrom(null);
    const changes = ['other', 'own:2'].map((name) => ({ kind: 'named', name: bytes(name), count: 1 }) as const);
    const { stream } = await scoped.execute<'redis-stream-update'>({
      type: 'redis-stream-update',
      stream: null,
      waitsForPeers: true,
      changes,
    });
    const direct = cluster.direct({ db: 1 });
    for (const name of ['other', 'own:2']) await Promise.all([direct.set(name, 1), direct.publish(name, name)]);
    assert.deepEqual(
      (await changesFrom(next)).changes.map(({ id }) => id),
      ['\u00101:own:2'],
    );
    const receive = { type: 'redis-stream-read', stream: stream ?? 0, waitMs: 0, from: null } as const;
    assert.equal((await reader.execute<'redis-stream-read'>(receive)).number, null);
    const { messages } = await scoped.execute<'redis-stream-read'>(receive);
    assert.deepEqual(
      messages.map(({ channel }) => Buffer.from(channel).toString()),
      ['own:2'],
    );
  });

  it('replays only the messages in the scope', async () => {
    await cluster.direct().publish('own:kept', 'hidden');
    for (const channel of ['other:kept', 'own:kept']) await cluster.direct({ db: 1 }).publish(channel, channel);
    const changes = [{ kind: 'patterns', name: bytes('*:kept'), count: 1 }] as const;
    const update = { type: 'redis-stream-update', stream: null, waitsForPeers: false, changes } as const;
    const stream = (await scoped.execute<typeof update.type>(update)).stream ?? 0;
    const read = { type: 'redis-stream-read', stream, waitMs: 0, from: { ageMs: 0, offsets: [] } } as const;
    const { messages } = await scoped.execute<typeof read.type>(read);
    assert.deepEqual(
      messages.map(({ message }) => String(Buffer.from(message ?? []))),
      ['own:kept'],
    );
  });

  it('delivers nothing to a subscription outside the scope, whatever its kind, and counts no receiver', async () => {
    const names = {
      named: ['other', 'own:3', '__keyspace@1__:other', '__keyevent@1__:set', '__redis__:invalidate'],
      shard: ['other', 'own:3'],
      patterns: ['o*', '__*'],
    };
    const changes = (['named', 'shard', 'patterns'] as const).flatMap((kind) =>
      names[kind].map((name) => ({ kind, name: bytes(name), count: 1 })),
    );
    const { stream } = await scoped.execute<'redis-stream-update'>({
      type: 'redis-stream-update',
      stream: null,
      waitsForPeers: true,
      changes,
    });
    const [own, other] = [cluster.direct({ db: 1 }), cluster.direct()];
    // The node produces keyspace notifications only while one of its own clients wants them.
    await cluster.direct().psubscribe('__key*@1__:none');
    await own.set('other', 'hidden');
    for (const verb of ['publish', 'spublish']) {
      for (const channel of ['other', '__keyevent@1__:set', '__redis__:invalidate'])
        assert.equal(await own.call(verb, channel, 'hidden'), 0);
      assert.equal(await other.call(verb, 'own:3', 'hidden'), 0);
      await own.call(verb, 'own:3', 'visible');
    }
    const receive = { type: 'redis-stream-read', stream: stream ?? 0, waitMs: 0, from: null } as const;
    const { messages } = await scoped.execute<'redis-stream-read'>(receive);
    assert.deepEqual(
      messages.map(({ kind, message }) => `${kind} ${Buffer.from(message ?? [])}`),
      ['named visible', 'patterns visible', 'shard visible'],
    );
  });
});
