import assert from 'node:assert/strict';
import { describeInBrowser } from '../../../../e2e/src/browser.ts';
import { useRedisNode } from '../../../../test-kit/src/redis-node.ts';

describeInBrowser('the dashboard of a Redis application', (browser) => {
  const server = useRedisNode({ http: { listen: '127.0.0.1:0' } });
  const databases = [server.connect(), server.connect({ db: 3 })];
  const hint = /Some sessions have no user.*without-a-package\.md/;

  before(async () => {
    for (const db of [0, 3]) {
      await server.node.client().execute({ type: 'set-policy', pattern: 'sess:*', db, stayDeletedMs: 3_600_000 });
    }
  });

  async function logIn(user: string, key: string): Promise<void> {
    for (const redis of databases) {
      await redis.set(key, 'logged in', 'EX', 600);
      await redis.call('SESSION.SETUSER', key, user);
    }
  }

  async function search(user: string) {
    const page = await browser().newPage();
    await page.goto(`http://${server.node.http}/#/sessions`);
    await page.getByLabel('User', { exact: true }).fill(user);
    await page.getByRole('button', { name: 'Search' }).click();
    await page.waitForURL(/user=/);
    return page;
  }

  for (const [at, user] of ['<script>', 'ann@example.com', '<img src=x onerror=alert(1)> a+b&c#?'].entries()) {
    it(`finds ${user} in every database, and logs them out for good`, async () => {
      const key = `sess:device${at}`;
      await logIn(user, key);
      await logIn('bob', 'sess:bob');
      await using page = await search(user);
      await page.getByText(/^2 sessions ·/).waitFor();
      await page.getByRole('heading', { name: user, exact: true }).waitFor();
      const row = page.getByRole('listitem').filter({ hasText: 'database 3' });
      await row.getByRole('link', { name: key, exact: true }).click();
      await page.getByRole('heading', { name: key, exact: true }).waitFor();
      await page.getByRole('button', { name: 'Show data' }).click();
      await page.getByText('logged in').waitFor();
      await page.goBack();
      await page.getByText(/^2 sessions ·/).waitFor();

      await page.getByRole('button', { name: 'Log out everywhere' }).click();
      await page.getByLabel('of all these applications').check();
      await page.locator('dialog').getByRole('button', { name: 'Log out' }).click();
      await page.getByText(`User “${user}” is logged out: 2 sessions deleted.`).waitFor();
      await page.getByText('the user is logged out').waitFor();
      for (const redis of databases) {
        await redis.set(key, 'saved by a slow request');
        assert.deepEqual(await redis.mget(key, 'sess:bob'), [null, 'logged in']);
      }
    });
  }

  it('says that a read does not renew a key, and takes a typed prefix out of the address', async () => {
    await databases[0]?.set('cart', 'book', 'EX', 86_400);
    const expiry = await databases[0]?.pexpiretime('cart');
    await using page = await browser().newPage();
    await page.goto(`http://${server.node.http}/#/sessions?prefix=cart`);
    await page.getByRole('search').waitFor();
    assert.equal(await page.getByLabel('ID prefix').inputValue(), 'cart');
    assert.doesNotMatch(page.url(), /cart/);
    await page.getByRole('link', { name: 'cart' }).click();
    await page.getByRole('button', { name: 'Show data' }).click();
    await page.getByText('book').waitFor();
    await databases[0]?.get('cart');
    assert.equal(await databases[0]?.pexpiretime('cart'), expiry);
    assert.match(await page.getByRole('main').innerText(), /1 d from its last renewal; a read does not renew it/);
  });

  it('shows the writes that each policy has dropped, as do the metrics', async () => {
    const pattern = '<b>"a\\":*';
    await server.node.client().execute({ type: 'set-policy', pattern, db: 0, stayDeletedMs: 60_000 });
    const key = '<b>"a":1';
    await databases[0]?.set(key, 1);
    await databases[0]?.del(key);
    await databases[0]?.set(key, 2);
    await using page = await browser().newPage();
    await page.goto(`http://${server.node.http}/`);
    await page.getByRole('row', { name: `${pattern} 0 1 min 1 never` }).waitFor();
    const metrics = await (await fetch(`http://${server.node.http}/metrics`)).text();
    assert.ok(metrics.includes(`holdfast_policy_dropped_writes_total{pattern=${JSON.stringify(pattern)},db="0"} 1\n`));
  });

  it('explains why a search or a logout may find nothing', async () => {
    await logIn('eve', 'sess:eve');
    await using listed = await search('eve');
    await listed.getByText(/^2 sessions ·/).waitFor();
    for (const redis of databases) await redis.call('SESSION.SETUSER', 'sess:eve', '');
    await listed.getByRole('button', { name: 'Log out everywhere' }).click();
    await listed.getByLabel('of all these applications').check();
    await listed.locator('dialog').getByRole('button', { name: 'Log out' }).click();
    await listed.locator('#notice').getByText(hint).waitFor();
    await using page = await search('eve');
    await page.getByText(hint).waitFor();
  });
});
