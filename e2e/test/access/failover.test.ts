import assert from 'node:assert/strict';
import { sep } from 'node:path';
import { mock } from 'node:test';
import { forwardingProtocol } from '../../../packages/node/src/requests/forwarding-protocol.ts';
import { NodeDisk } from '../../../packages/storage/src/index.ts';
import { createHost, generatePrivateKey } from '../../../packages/transport/src/index.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { EmbeddedCluster, type TokenHolder } from './embedded-cluster.ts';

describe('HTTP and Redis on a follower whose disk hangs', () => {
  const cluster = new EmbeddedCluster();
  const long = 'x'.repeat(2_000);
  let shop: TokenHolder;
  let hang: Promise<void> | undefined;
  let release = (): void => {};

  before(async () => {
    // The hung disk uses up two of a request's five seconds, and makes the quorum depend on both other disks. Their
    // fsync is therefore skipped: on a busy host, it could take the rest.
    const { open } = NodeDisk.prototype;
    const directories: string[] = [];
    mock.method(NodeDisk.prototype, 'open', async function (this: NodeDisk, ...args: Parameters<typeof open>) {
      const [directory = ''] = args[0].split(`${sep}node${sep}`);
      if (!directories.includes(directory)) directories.push(directory);
      const file = await open.apply(this, args);
      file.sync = async () => (directory === directories[2] ? hang : undefined);
      return file;
    });
    await cluster.start(3);
    await until('all nodes vote', async () => {
      const { nodes } = await cluster.root.native.status();
      return nodes.filter(({ role }) => role === 'leader' || role === 'follower').length === 3;
    });
    await cluster.root.native.execute({ type: 'step-down', to: 1 });
    shop = await cluster.createToken('shop', { role: 'app', prefix: 'shop:' });
    await cluster.root.redis.hset('hash', 'field', long);
    await shop.redis.set('shop:a', 'old');
    hang = new Promise((resolve) => {
      release = resolve;
    });
  });
  after(() => {
    release();
    mock.restoreAll();
    return cluster.stop();
  });

  it('applies each write once, and reads the latest state', async () => {
    const { root } = cluster;
    await root.connectRedis(0).set('shop:a', 'new');
    const replies = await Promise.all([
      root.redis.incr('count'),
      root.connectRedis().hget('hash', 'field'),
      shop.redis.get('shop:a'),
      root.http('PUT /v1/sessions/cart', { data: { items: 1 } }).then(({ status }) => status < 300),
    ]);
    assert.deepEqual(replies, [1, long, 'new', true]);
    assert.equal(await root.redis.incr('count'), 2);
    assert.deepEqual(await root.redis.mget('count', 'missing'), ['2', null]);
    assert.equal(await root.httpStatus('GET', '/v1/sessions/cart'), 200);
    assert.equal(await root.httpStatus('GET', '/readyz'), 503);
  });

  it('keeps scopes, and learns of a revocation', async () => {
    assert.deepEqual(await shop.redis.keys('*'), ['shop:a']);
    await assert.rejects(shop.redis.eval("return redis.call('get', 'count')", 0), /outside the scope/);
    shop.redis.on('error', () => {});
    await cluster.nodes[0]?.client().execute({ type: 'revoke-token', name: 'shop' });
    await until('the token is refused', async () => (await shop.httpStatus('GET', '/v1/sessions/shop:a')) === 401);
  });

  it('catches up without repeating a write', async () => {
    const { root } = cluster;
    release();
    await until('the node is ready', async () => (await root.httpStatus('GET', '/readyz')) === 200);
    await root.redis.watch('count');
    assert.deepEqual(await root.redis.multi().incr('count').exec(), [[null, 3]]);
  });

  it('accepts forwarded requests only from members', async () => {
    const host = await createHost({ privateKey: await generatePrivateKey() });
    const closed = host.dial(cluster.nodes[0]!.address, forwardingProtocol.id, {}).then(
      (channel) =>
        new Promise((_, reject) => {
          channel.onClose = reject;
        }),
    );
    await assert.rejects(
      closed.finally(() => host.close()),
      /reset|lost/,
    );
  });
});
