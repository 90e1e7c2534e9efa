import assert from 'node:assert/strict';
import { useRedisNode } from '../../test-kit/src/redis-node.ts';
import { addToCollections, collectionTypes, numbered } from '../../test-kit/src/sample-collections.ts';
import { describeInBrowser } from '../src/browser.ts';
import { holdfast } from '../src/cluster-process.ts';

const hostile = '<img src=x>\u001b[2J\t\u202e';
const binary = { base64: '/wA=' };

describe('views of collections', () => {
  const server = useRedisNode({ http: { listen: '127.0.0.1:0' } });
  const redis = server.connect();
  const get = async (id: string, query = '') =>
    JSON.parse(await (await fetch(`http://${server.node.http}/v1/sessions/${id}/members?${query}`)).text());

  before(async () => {
    await redis.xadd('stream', '1-1', 'f', hostile);
    await redis.xadd('stream', '2-0', 'f', Buffer.from([0xff, 0]));
    await redis.xgroup('CREATE', 'stream', 'workers', 0);
    await redis.xreadgroup('GROUP', 'workers', 'ann', 'STREAMS', 'stream', '>');
    await addToCollections(redis, 'small:', [Buffer.from([0xff, 0])]);
    await addToCollections(redis, 'large:', [
      hostile,
      Buffer.from([0xff, 0]),
      'long'.repeat(500),
      ...numbered('m', 297),
    ]);
  });

  it('HTTP shows each type, with binary members and infinite scores', async () => {
    await redis.zadd('small:zset', '-inf', 'é');
    assert.deepEqual(await Promise.all(collectionTypes.map(async (type) => (await get(`small:${type}`)).items)), [
      [{ field: binary, value: binary }],
      [{ member: binary }],
      [{ index: 0, value: binary }],
      [
        { member: 'é', score: '-inf' },
        { member: binary, score: 0 },
      ],
    ]);
  });

  it('HTTP pages by count and by size', async () => {
    for (const type of collectionTypes) {
      const [first, last] = [await get(`large:${type}`), await get(`large:${type}`, 'offset=50&limit=999')];
      assert.deepEqual([first.type, first.count, first.nextOffset, last.nextOffset], [type, 300, 50, null]);
      assert.equal(new Set([...first.items, ...last.items].map((item) => JSON.stringify(item))).size, 300);
      assert.deepEqual((await get(`large:${type}`, 'offset=9000000000')).items, []);
    }
    await redis.rpush('wide', 'x'.repeat(1_100_000), 'y');
    assert.equal((await get('wide')).nextOffset, 1);
  });

  it('HTTP and the CLI show the entries of a stream, and none of its other rows', async () => {
    const [first, last] = [await get('stream', 'limit=1'), await get('stream', 'offset=1')];
    assert.deepEqual([first.type, first.count, first.nextOffset, last.nextOffset], ['stream', 2, 1, null]);
    const entries = [
      { id: '1-1', fields: ['f', hostile] },
      { id: '2-0', fields: ['f', binary] },
    ];
    assert.deepEqual([...first.items, ...last.items], entries);
    assert.deepEqual((await get('stream', 'offset=3')).items, []);
    const whole = await (await fetch(`http://${server.node.http}/v1/sessions/stream`)).text();
    assert.deepEqual(JSON.parse(whole).data, entries.map(Object.values));
    const { stdout } = await holdfast(['collection', 'stream', '--offset', '1', '--node', server.node.address]);
    assert.equal(stdout, '2-0\t["f",{"base64":"/wA="}]\n');
  });

  it('HTTP refuses a string, a missing key and an oversized page', async () => {
    await redis.set('text', 'x');
    const replies = [await get('text'), await get('missing'), await get('small:set', 'limit=10001')];
    assert.deepEqual(
      replies.map(({ error }) => error.code),
      ['VALIDATION', 'NOT_FOUND', 'VALIDATION'],
    );
  });

  it('the CLI escapes control characters and names the next page', async () => {
    const { stdout, stderr } = await holdfast([
      'collection',
      'large:zset',
      '--limit',
      '2',
      '--node',
      server.node.address,
    ]);
    assert.equal(stdout, '<img src=x>\\u001b[2J\\t\\u202e\t0\n{"base64":"/wA="}\t0.25\n');
    assert.match(stderr, /zset: 2 of 300; more: repeat with --offset 2/);
  });

  describeInBrowser('the dashboard', (browser) => {
    it('pages through members and shows markup as text', async () => {
      const page = await browser().newPage();
      const click = (name: string): Promise<void> => page.getByRole('button', { name }).click();
      await page.goto(`http://${server.node.http}/#/sessions/large:zset`);
      await click('Show data');
      await click('Next');
      await page.getByText('Sorted set of 300 members, showing 51 to 100').waitFor();
      await click('Previous');
      await page.getByText('<img src=x>\\u001b[2J\\t\\u202e').waitFor();
      assert.equal(await page.locator('img').count(), 0);
      await page.goto(`http://${server.node.http}/#/sessions/stream`);
      await click('Show data');
      await page.getByText('Stream of 2 entries, showing 1 to 2').waitFor();
      assert.equal(await page.locator('img').count(), 0);
    });
  });
});
