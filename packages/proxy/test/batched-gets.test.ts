// Tier: short
import assert from 'node:assert/strict';
import { decodeRequestFrame, encodeRequestFrame, frameKinds, operationCodes } from '@holdfast/protocol';
import { RespClient } from '../../../test-kit/src/resp-client.ts';
import { numberIn, scrape } from '../../../test-kit/src/scraped-nodes.ts';
import { type TestProxy, useCluster } from './test-cluster.ts';

describe('GETs in batches', () => {
  const cluster = useCluster(1, ({ rootSecret }) => ({
    token: Buffer.from(rootSecret),
    http: { listen: '127.0.0.1:0' },
  }));
  const strings = {
    small: 'v',
    empty: '',
    '\xff\0binary': '\xff\r\n',
    '\xef\xbb\xbfmarked': '\xef\xbb\xbf',
    medium: 'm'.repeat(65_532),
    large: 'l'.repeat(65_533),
  };
  const keys = ['missing', ...Object.keys(strings), 'hash', 'paged', 'document', '', 'small'];
  const gets = [...keys, ...Array(20).fill('medium'), ...keys].map((key) => ['GET', key]);
  const logIn = async (port = cluster.servers[0]?.port ?? 0): Promise<RespClient> => {
    const client = new RespClient(port);
    assert.deepEqual(await client.send([['AUTH', cluster.rootSecret]]), ['+OK']);
    return client;
  };

  before(async () => {
    using direct = await logIn();
    await direct.send([
      ...Object.entries(strings).map((entry) => ['SET', ...entry]),
      ['HSET', 'hash', 'a', 'b'],
      ['RPUSH', 'paged', ...Array(5_000).fill('element')],
    ]);
    await cluster.root.store('document', { a: 1 });
  });

  /** Counts the batches that the proxy sends from now on, and gives them this operation code. */
  function watchBatches({ network }: TestProxy, operationCode: number): { count: number } {
    const batches = { count: 0 };
    for (const channel of network.channels) {
      const send = channel.send.bind(channel);
      channel.send = (...parts) => {
        const frame = Buffer.concat(parts);
        if (frame[0] !== frameKinds.requests) return send(...parts);
        const requests = decodeRequestFrame(frame).map((request) => {
          if (request.operationCode !== operationCodes['redis-get']) return request;
          batches.count += 1;
          return { ...request, operationCode };
        });
        return send(...encodeRequestFrame(requests));
      };
    }
    return batches;
  }

  for (const [node, code] of [
    ['knows', operationCodes['redis-get']],
    ['refuses', 127],
  ] as const) {
    it(`get the replies of a direct connection from a node that ${node} the operation`, async () => {
      const proxy = await cluster.addProxy();
      using direct = await logIn();
      using proxied = await logIn(proxy.port);
      const batches = watchBatches(proxy, code);
      const expected = await direct.send(gets);
      assert.deepEqual(await proxied.send(gets), expected);
      assert.ok(batches.count > 0);
      batches.count = 0;
      const clients = await Promise.all(gets.map(() => logIn(proxy.port)));
      const replies = await Promise.all(clients.map((client, at) => client.send(gets.slice(at, at + 1))));
      for (const client of clients) client[Symbol.dispose]();
      assert.deepEqual(replies.flat(), expected);
      assert.ok(batches.count > 0);
    });
  }

  it('end at a collection, after 512 KiB, and at a large value that would delay other clients', async () => {
    const responded = async (isPipeline: boolean, ...ids: string[]) =>
      (await cluster.root.execute<'redis-get'>({ type: 'redis-get', ids, isPipeline })).values.length;
    assert.equal(await responded(false, 'missing', 'medium', 'large', 'small'), 2);
    assert.equal(await responded(true, 'missing', 'medium', 'large', 'small'), 4);
    assert.equal(await responded(false, 'large'), 1);
    for (const isPipeline of [false, true]) {
      assert.equal(await responded(isPipeline, 'paged', 'small'), 0);
      assert.equal(await responded(isPipeline, ...Array(1_024).fill('medium')), 9);
    }
  });

  it('need the right to read every key', async () => {
    const scoped = cluster.client(await cluster.createToken('scoped', { role: 'read', prefix: 'sm' }));
    const query = { type: 'redis-get', ids: ['small'], isPipeline: false } as const;
    assert.equal((await scoped.execute<'redis-get'>(query)).values.length, 1);
    await assert.rejects(scoped.execute({ ...query, ids: ['small', 'medium'] }), { code: 'FORBIDDEN' });
  });

  it('count once in the metrics and the read counts, even if a key is sent again', async () => {
    const proxy = await cluster.addProxy();
    const password = await cluster.createToken('counted');
    const ids = ['small', 'missing', 'large', 'small'];
    const clients = ids.map(() => proxy.connect({ password }));
    await Promise.all(clients.map((client) => client.ping()));
    const counts = async (): Promise<number[]> => {
      const page = await scrape(cluster.servers[0]?.node.http);
      const reads = await Promise.all(['small', 'large'].map(async (id) => (await cluster.root.meta(id))?.accessCount));
      const requests = ['ok', 'NOT_FOUND'].map(
        (outcome) => `holdfast_requests_total{operation="get",outcome="${outcome}"}`,
      );
      return [...requests.map((name) => (page.includes(name) ? numberIn(page, name) : 0)), ...reads].map(Number);
    };
    const increaseBy = async (action: () => unknown): Promise<number[]> => {
      const before = await counts();
      await action();
      return (await counts()).map((count, at) => count - (before[at] ?? 0));
    };
    assert.deepEqual(await increaseBy(() => Promise.all(ids.map((id, at) => clients[at]?.get(id)))), [3, 1, 2, 1]);
    assert.deepEqual(await increaseBy(() => clients[0]?.pipeline(ids.map((id) => ['get', id])).exec()), [4, 0, 2, 1]);
  });

  it('enter the slow log by their total size only if they are one pipeline', async () => {
    const client = cluster.client(await cluster.createToken('logged'));
    for (const isPipeline of [false, true])
      await client.execute({ type: 'redis-get', ids: Array(8).fill('medium'), isPipeline });
    const { page } = await cluster.root.execute<'slowlog'>({
      type: 'slowlog',
      limit: 99,
      token: 'logged',
      reset: false,
    });
    const large = page.entries.filter(({ sizeBytes }) => sizeBytes > 100_000);
    assert.deepEqual(
      large.map(({ operation, key }) => [operation, key?.[0]]),
      [['redis-get', 'm']],
    );
  });
});
