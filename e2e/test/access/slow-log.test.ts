/** The slow log and the traffic by client, through a follower and over all three protocols. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Overview, SlowEntry } from '../../../packages/protocol/src/index.ts';
import { isThroughProxy } from '../../src/redis-route.ts';
import { EmbeddedCluster, type TokenHolder } from './embedded-cluster.ts';

const endless = 'while true do end -- secret-in-script';
const sha = createHash('sha1').update(endless).digest('hex');
const large = `secret-value-${'x'.repeat(300_000)}`;

describe('the slow log', () => {
  const cluster = new EmbeddedCluster();
  let shop: TokenHolder;
  let blog: TokenHolder;

  before(async () => {
    await cluster.start(2);
    shop = await cluster.createToken('shop', { role: 'app', prefix: 'shop:' });
    blog = await cluster.createToken('blog', { role: 'app', db: 2 });
    await shop.native.store('shop:native-secret-id', large);
    await shop.http('GET /v1/sessions/shop:native-secret-id');
    await blog.redis.set('redis-secret-id', large);
    await assert.rejects(shop.redis.eval(endless, 1, 'shop:script-secret-id', 'secret-argument'), /time limit/);
  });
  after(() => cluster.stop());

  async function entriesOf({ native }: TokenHolder, token: string | null = null): Promise<readonly SlowEntry[]> {
    return (await native.execute<'slowlog'>({ type: 'slowlog', limit: 1_000, token, reset: false })).page.entries;
  }

  it('names large requests of every protocol', async () => {
    const entries = (await entriesOf(cluster.root)).filter(({ reason }) => reason === 'size');
    assert.deepEqual(
      entries
        .map(({ protocol, operation, token, key, database }) => [protocol, operation, token, key, database])
        .sort(),
      [
        ['http', 'get', 'shop', 'shop:nativ…', 0],
        ['native', 'store', 'shop', 'shop:nativ…', 0],
        ['redis', 'SET', 'blog', 'redis-s…', 2],
      ].sort(),
    );
    for (const { address, sizeBytes } of entries) assert.ok(/^127.0.0.1:\d+$/.test(address) && sizeBytes > 300_000);
  });

  it("shows a follower's client the script that the leader aborted, in the format of Redis", async () => {
    const entries = (await shop.redis.call('slowlog', 'get', '-1')) as [
      number,
      number,
      number,
      string[],
      ...string[],
    ][];
    const [, seconds = 0, microseconds = 0, args = [], address, name] =
      entries.find(([, , , words]) => words.at(-1)?.includes('reason=execution outcome=aborted')) ?? [];
    assert.deepEqual([args.slice(0, 3), name], [['EVAL', sha, 'shop:scrip...'], 'shop']);
    // The nodes know only the address of a proxy.
    if (isThroughProxy) assert.match(address ?? '', /^127\.0\.0\.1:\d+$/);
    else assert.equal(address, `127.0.0.1:${shop.redis.stream.localPort}`);
    assert.match(args[3] ?? '', new RegExp(` node=${cluster.nodes[0]?.name} `));
    assert.ok(Math.abs(seconds - Date.now() / 1_000) < 120 && microseconds >= 250_000);
    await assert.rejects(shop.redis.call('slowlog', 'get', '-2'), /count should be/);
    assert.deepEqual(await shop.redis.call('slowlog', 'get', '0'), []);
  });

  it('holds no whole ID, value or script', async () => {
    assert.doesNotMatch(JSON.stringify(await entriesOf(cluster.root)), /secret/);
  });

  it('shows a scoped token only its own entries', async () => {
    const viaRedis = (await blog.redis.call('slowlog', 'get', '-1')) as string[][];
    const viaHttp: SlowEntry[] = (await blog.http('GET /v1/slowlog')).json.entries;
    const tokens = [
      ...viaRedis.map((entry) => entry[5]),
      ...[...viaHttp, ...(await entriesOf(blog))].map(({ token }) => token),
    ];
    assert.deepEqual(new Set(tokens), new Set(['blog']));
    // Any of these requests may be slow enough to add an entry itself.
    const length = (await blog.redis.call('slowlog', 'len')) as number;
    const later = (await blog.redis.call('slowlog', 'get', '-1')) as string[][];
    assert.ok(viaRedis.length <= length && length <= later.length, `${[viaRedis.length, length, later.length]}`);
    await assert.rejects(entriesOf(blog, 'shop'), { code: 'FORBIDDEN' });
  });

  it("reports the leader's aborted script and the traffic of each token at a follower", async () => {
    let overview: Overview;
    do {
      await sleep(200);
      ({ overview } = await cluster.root.native.execute<'overview'>({ type: 'overview' }));
    } while (
      !overview.verdict.findings.some(({ code }) => code === 'scripts-aborted') ||
      (overview.tokens?.length ?? 0) < 3
    );
    assert.match(JSON.stringify(overview.verdict), new RegExp(`CPU.*script ${sha} .*token shop`));
    assert.equal(
      overview.clients?.some(({ token }) => token === 'local'),
      false,
      'AUTH counts for the token that it presents',
    );
    const traffic = overview.clients?.find(({ token }) => token === 'shop');
    assert.equal(traffic?.host, '127.0.0.1');
    assert.ok(traffic.receivedBytesPerSecond > 1_000 && traffic.sentBytesPerSecond > 1_000);
  });

  it('counts the replies of Redis commands, which a proxy sends in batches', async () => {
    const report = await cluster.createToken('report', { role: 'app', db: 2 });
    await report.redis.getrange('redis-secret-id', 0, -1);
    await report.redis.getset('redis-secret-id', 'small');
    const entries = (await entriesOf(cluster.root, 'report')).filter(({ reason }) => reason === 'size');
    assert.deepEqual(
      entries.map(({ operation, sizeBytes }) => [operation, sizeBytes > large.length]).sort(),
      ['GETRANGE', 'GETSET'].map((name) => [name, true]),
    );
  });

  it('counts the keys that a scan returns', async () => {
    const { redis } = await cluster.createToken('scan', { role: 'app', db: 3 });
    await redis.mset(Array.from({ length: 300 }, (_, number) => [`${number}`.padEnd(1_000, 'k'), '']).flat());
    const countLarge = async (): Promise<number> =>
      (await entriesOf(cluster.root, 'scan')).filter(({ reason }) => reason === 'size').length;
    const before = await countLarge();
    assert.equal((await redis.keys('*')).length, 300);
    assert.equal(await countLarge(), before + 1);
  });

  it('is emptied on all nodes by an administrator', async () => {
    assert.equal(await cluster.root.redis.call('slowlog', 'reset'), 'OK');
    assert.deepEqual(await entriesOf(cluster.root, 'shop'), []);
  });
});
