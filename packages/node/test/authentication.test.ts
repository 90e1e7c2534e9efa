import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { splitHostPort } from '@holdfast/base';
import { Client, type ClientOptions } from '@holdfast/client';
import { formatToken, hintFor, type RequestError, type TokenInfo, verifierOf } from '@holdfast/protocol';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { type RedisNode, startRedisNode } from '../../../test-kit/src/redis-node.ts';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { Wire } from '../../../test-kit/src/wire.ts';
import { startProxy } from '../../proxy/src/index.ts';
import { bytes } from '../../replica/test/messages.ts';

const root = Buffer.from(randomBytes(32).toString('hex'));
const refused = { code: 'NOT_AUTHORISED' };

describe('authentication on every listener', () => {
  /** The leader runs with `--auth remote`; the other member has only the root secret. */
  let trusting: RedisNode;
  let strict: RedisNode;
  let sentinelPort: number;
  let admin: Client;
  const logged: string[] = [];
  const opened: { close(): unknown }[] = [];

  before(async () => {
    const shared = { token: root, http: {}, log: (...entry: unknown[]) => void logged.push(JSON.stringify(entry)) };
    sentinelPort = await freePort();
    const redis = { listen: '127.0.0.1:0', sentinel: `127.0.0.1:${sentinelPort}` };
    trusting = await startRedisNode({ ...shared, auth: 'remote' });
    strict = await startRedisNode({ ...shared, redis, join: [trusting.node.address] });
    admin = strict.node.client();
  });
  afterEach(() => Promise.all(opened.splice(0).map((one) => one.close())));
  after(async () => {
    await strict[Symbol.asyncDispose]();
    await trusting[Symbol.asyncDispose]();
  });

  function keep<T extends { close(): unknown }>(one: T): T {
    opened.push(one);
    return one;
  }
  const native = ({ node }: RedisNode, token?: ClientOptions['token']) =>
    keep(new Client({ nodes: node.address, ...(token && { token }) }));
  const http = ({ node }: RedisNode, path: string, token?: string) =>
    fetch(`http://${node.http}${path}`, { headers: token === undefined ? {} : { authorization: `Bearer ${token}` } });
  const redis = (port: number, ...commands: string[]) =>
    new Wire(port).send(`${commands.join('\r\n')}\r\nQUIT\r\n`, '\0');

  async function create(name: string, role: TokenInfo['role'] = 'app'): Promise<string> {
    const token = formatToken(name, randomBytes(32));
    const verifier = verifierOf(Buffer.from(token));
    await admin.execute({ type: 'create-token', name, role, prefix: null, db: null, validMs: null, ...verifier });
    return token;
  }

  it('with a root secret, serves only probes and metrics without a token', async () => {
    await assert.rejects(native(strict).status(), ({ failure }: RequestError) => {
      assert.equal(failure.code, 'NOT_AUTHORISED');
      return /--token-file.*option `token`/.test(hintFor(failure));
    });
    for (const path of ['/', '/v1/cluster', '/v1/sessions', '/v1/sessions/a', '/v1/events'])
      assert.equal((await http(strict, path)).status, 401);
    for (const path of ['/livez', '/readyz', '/metrics']) assert.equal((await http(strict, path)).status, 200);
    assert.match(await redis(strict.port, 'GET a', 'RESET', 'GET a'), /^-NOAUTH.*\s+\+RESET\s+-NOAUTH/);
    assert.match(
      await redis(sentinelPort, 'SENTINEL masters', 'HELLO 3', 'AUTH x', 'ROLE'),
      /^-NOAUTH.*\s+-NOAUTH.*\s+-WRONGPASS.*\s+-NOAUTH/,
    );
  });

  it('with a root secret, runs no Redis command without a token, directly or through a proxy', async () => {
    await using directory = await temporaryDirectory();
    const commands = ['GET a', 'SET a 1', 'KEYS *', 'SUBSCRIBE news', 'PSUBSCRIBE *', 'PUBLISH news x', 'INFO'];
    const check = async (address: string): Promise<void> => {
      const socket = address.startsWith('/') ? connect(address) : connect(splitHostPort(address));
      socket.write(`${commands.join('\r\n')}\r\nQUIT\r\n`);
      const replies = (await text(socket)).split('\r\n').slice(0, commands.length);
      assert.equal(replies.filter((reply) => /^-NOAUTH .* holdfast token create/.test(reply)).length, commands.length);
    };
    await check(`${strict.node.redis}`);
    for (const listen of ['127.0.0.1:0', `${directory.path}/redis.sock`]) {
      const settings = { nodes: [strict.node.address], redis: { listen }, log: () => {}, memoryBytesMax: 0 };
      const proxy = await startProxy(settings);
      await check(proxy.redis).finally(() => proxy.stop());
    }
  });

  it('admits members only with the root secret', async () => {
    const join = [strict.node.address];
    await assert.rejects(startRedisNode({ join }), refused);
    await assert.rejects(startRedisNode({ join, token: Buffer.from(await create('operator', 'admin')) }), refused);
  });

  it('accepts a token over Redis and Sentinel, with any user name or none, in a pipeline', async () => {
    const token = await create('web');
    for (const port of [strict.port, sentinelPort]) {
      for (const user of ['', 'default', 'web', 'other'])
        assert.match(await redis(port, `AUTH ${user} ${token}`, 'PING'), /^\+OK\s+\+PONG/);
      assert.match(await redis(port, `HELLO 3 AUTH other ${token}`, 'PING'), /^%.*\+PONG/s);
      assert.match(await redis(port, `AUTH web ${formatToken('web', bytes(32))}`, 'PING'), /^-WRONGPASS.*\s+-NOAUTH/);
    }
  });

  it('gives a local caller that presents a token only its rights', async () => {
    const token = await create('reader', 'read');
    await assert.rejects(native(trusting, token).store('a', 1), { code: 'FORBIDDEN' });
    assert.equal((await http(trusting, '/v1/sessions', await create('monitor', 'monitor'))).status, 403);
    const replies = await redis(trusting.port, 'SET a 1', `AUTH ${token}`, 'SET a 2', 'RESET', 'SET a 3');
    assert.match(replies, /^\+OK\s+\+OK\s+-NOPERM.*\s+\+RESET\s+-NOAUTH/);
    assert.match(
      await redis(trusting.port, `AUTH ${formatToken('reader', bytes(32))}`, 'GET a'),
      /^-WRONGPASS.*\s+-NOAUTH/,
    );
  });

  it('does not carry subscriptions over to another token', async () => {
    const wire = keep(new Wire(strict.port));
    await wire.send(`HELLO 3 AUTH default ${await create('first')}\r\nSUBSCRIBE news\r\n`, 'news\r\n:1\r\n');
    await wire.send(`AUTH ${await create('second', 'monitor')}\r\n`, '+OK\r\n');
    assert.match(await redis(strict.port, `AUTH ${root}`, 'PUBLISH news x'), /:0/);
  });

  it('closes the watches, streams and subscriptions of a revoked token, and logs no secret', async () => {
    const token = await create('leaked');
    const closed: Promise<unknown>[] = [];
    for (const member of [trusting, strict]) {
      const watch = native(member, token).watch({});
      await watch.begin();
      closed.push(assert.rejects(watch[Symbol.asyncIterator]().next(), refused));
      for (const path of ['/v1/events', '/v1/cluster/stream'])
        closed.push(assert.rejects((await http(member, path, token)).text()));
    }
    for (const port of [trusting.port, strict.port, sentinelPort]) {
      const wire = keep(new Wire(port));
      assert.match(await wire.send(`AUTH ${token}\r\nSUBSCRIBE news\r\n`, ':1\r\n'), /subscribe/);
      closed.push(wire.rest());
    }
    await admin.execute({ type: 'revoke-token', name: 'leaked' });
    await Promise.all(closed);
    await assert.rejects(native(trusting, token).get('a'), refused);
    assert.equal((await http(trusting, '/v1/sessions', token)).status, 401);
    assert.match(logged.join(), /"audit":"refusal","token":"leaked"/);
    for (const secret of [token.slice(-64), root.toString()]) assert.ok(!logged.join().includes(secret));
  });

  it('rotates the root secret without failing or repeating a write', async () => {
    const next = Buffer.from(randomBytes(32).toString('hex'));
    const clients = [native(strict, [root, next]), admin];
    const old = keep(new Wire(strict.port));
    await old.send(`AUTH ${root}\r\n`, '+OK\r\n');
    let isRotated = false;
    let count = 0;
    const increment = async (): Promise<void> => {
      await Promise.all(clients.map((client) => client.increment('counter', 'n')));
      count += clients.length;
    };
    await admin.store('counter', { n: 0 });
    await increment();
    try {
      for (const { node } of [trusting, strict]) node.setRootSecrets(root, next);
      for (const secret of [root, next]) assert.equal((await http(strict, '/v1/cluster', `${secret}`)).status, 200);
      for (const { node } of [trusting, strict]) node.setRootSecrets(next);
      void old.rest().then(() => {
        isRotated = true;
      });
      while (!isRotated) await increment();
      await increment();
      assert.deepEqual((await admin.get('counter'))?.data, { n: count });
      await assert.rejects(native(strict, root).status(), refused);
    } finally {
      for (const { node } of [trusting, strict]) node.setRootSecrets(root);
    }
  });
});
