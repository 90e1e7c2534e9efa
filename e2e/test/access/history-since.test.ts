/** The history of all users, over the native protocol, over HTTP and by the command. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { HistoryItem, HistorySinceOptions } from '../../../packages/client/src/index.ts';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { inParallel, sleep } from '../../../test-kit/src/waiting.ts';
import { holdfast } from '../../src/cluster-process.ts';
import { EmbeddedCluster, type TokenHolder } from './embedded-cluster.ts';

const LOGOUTS = 6_000;

describe('the history of all users', () => {
  const cluster = new EmbeddedCluster();
  let since: number;

  before(async () => {
    await cluster.start(3);
    const [shop, alice] = [
      await cluster.createToken('shop', { role: 'app' }),
      await cluster.createToken('alice', { role: 'helpdesk' }),
    ];
    const end = async (id: string, user: string, tags: string[] = []): Promise<void> => {
      await shop.native.store(id, 1, { user, tags });
      await shop.native.delete(id, { reason: 'logout' });
    };
    await end('shop:early', 'early');
    await sleep(20);
    since = (await shop.native.store('blog:ann', 1, { user: 'ann\u001b' })).createdAt;
    await alice.http('DELETE /v1/devices?user=ann%1B&device=all&reason=ticket+1');
    await shop.native.store('shop:idle', 1, { user: 'idle', ttlMs: 1 });
    await inParallel(LOGOUTS, 100, (at) => end(`shop:${at}`, `u${at}`, [`device:${'x'.repeat(50)}`]));
    await cluster.root.native.cleanup();
  });
  after(() => cluster.stop());

  async function pages({ native }: TokenHolder, options: HistorySinceOptions): Promise<(readonly HistoryItem[])[]> {
    const all = [];
    for (let cursor: string | null | undefined; cursor !== null;) {
      const page = await native.endedSessionsSince(since, { limit: 10_000, ...options, cursor });
      assert.ok(page.isComplete);
      all.push(page.items);
      ({ cursor } = page);
    }
    return all;
  }
  const usersOf = async (holder: TokenHolder, options: HistorySinceOptions) =>
    (await pages(holder, options)).flat().map(({ user }) => user);

  it('has each ending once, and none from before the time', async () => {
    for (const limit of [700, 10_000]) {
      const users = await usersOf(cluster.root, { limit });
      assert.deepEqual([users.length, new Set(users).size, users.includes('early')], [LOGOUTS + 2, LOGOUTS + 2, false]);
    }
  });

  it('examines a bounded part for each page, and selects by token, user and prefix', async () => {
    assert.deepEqual((await pages(cluster.root, { by: ['alice'] }))[0], []);
    for (const options of [{ by: ['alice', 'bob'] }, { notBy: ['shop'] }, { user: 'ann\u001b' }, { prefix: 'blog:' }])
      assert.deepEqual(await usersOf(cluster.root, options), ['ann\u001b']);
  });

  it('keeps to a scope, and is refused to a helpdesk', async () => {
    const reader = await cluster.createToken('reader', { role: 'read', prefix: 'blog:' });
    assert.deepEqual(await usersOf(reader, {}), ['ann\u001b']);
    assert.equal(await reader.httpStatus('GET', '/v1/history?since=1h&prefix=shop:'), 403);
    assert.deepEqual(await usersOf(await cluster.createToken('other', { role: 'read', db: 5 }), {}), []);
    const helpdesk = await cluster.createToken('bob', { role: 'helpdesk' });
    await assert.rejects(usersOf(helpdesk, {}), { code: 'FORBIDDEN' });
    assert.equal(await helpdesk.httpStatus('GET', '/v1/history?since=1h'), 403);
  });

  it('says over HTTP whether it reaches back far enough, and names a mistake', async () => {
    const get = async (query: string) => (await cluster.root.http(`GET /v1/history?${query}`)).json;
    const recent = await get(`since=${new Date(since).toISOString()}&endedBy=shop&limit=1`);
    assert.deepEqual([recent.complete, recent.user, recent.items[0].by], [true, null, 'shop']);
    assert.equal((await get('since=7d')).complete, false);
    assert.match((await get('since=soon')).error.message, /since/);
    assert.match((await get('since=1h&endedBy=')).error.message, /the list of tokens is not valid/);
    assert.match((await get('user=ann&endedBy=shop')).error.message, /require since/);
  });

  it('is listed by the command across pages, with a warning if it is younger than the week', async () => {
    await using scratch = await temporaryDirectory();
    const tokenFile = join(scratch.path, 'token');
    await writeFile(tokenFile, cluster.rootSecret, { mode: 0o600 });
    const run = (line: string) =>
      holdfast([
        ...line.split(' '),
        '--node',
        cluster.nodes[0]?.address ?? '',
        '--timeout',
        '1m',
        '--token-file',
        tokenFile,
      ]);
    const { code, stdout, stderr } = await run('history --since 7d --not-by shop,blog');
    assert.match(stdout, /^\S+Z\tann\S{2,}\trevoked\talice\tticket 1\t\t0\t\t\S*\n$/);
    assert.equal(code, 10);
    assert.match(stderr, /^warning: the history is complete only since \S+.*\n$/);
    const all = await run(`history --since ${new Date(since).toISOString()} --json`);
    assert.deepEqual([JSON.parse(all.stdout).items.length, all.stderr, all.code], [LOGOUTS + 2, '', 0]);
    const limited = await run('history --since 7d --limit 3');
    assert.deepEqual([limited.stdout.split('\n').length, /--cursor \d/.test(limited.stderr)], [4, true]);
    assert.match((await run('history --user ann --by alice')).stderr, /require --since/);
  });
});
