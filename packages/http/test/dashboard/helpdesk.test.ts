/** The dashboard with only a helpdesk's token, on a real node. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { formatToken, verifierOf } from '@holdfast/protocol';
import { describeInBrowser } from '../../../../e2e/src/browser.ts';
import { useRedisNode } from '../../../../test-kit/src/redis-node.ts';

const markup = '<img src=x onerror=alert(1)>';
const secret = (): string => `c0ffee${randomBytes(16).toString('hex')}`.slice(0, 31);
const manual = readFileSync(new URL('../../../../docs/operating/dashboard.md', import.meta.url), 'utf8');

describeInBrowser("the dashboard, with a helpdesk's token", (browser) => {
  const rootSecret = randomBytes(32).toString('hex');
  const audited: Readonly<Record<string, unknown>>[] = [];
  const server = useRedisNode({
    auth: 'always',
    token: Buffer.from(rootSecret),
    http: { listen: '127.0.0.1:0' },
    log: (_level, _message, fields) => void (fields?.audit && audited.push(fields)),
  });
  const redis = server.connect({ db: 5, password: rootSecret });

  for (const [name, prefix, db] of [
    ['alice', null, null],
    ['bob', 'shop:', 5],
  ] as const) {
    it(`finds a user's devices, and ends one and then all, ${prefix ? 'within a' : 'without a'} scope`, async () => {
      const [user, password] = [`${name} & co`, formatToken(name, randomBytes(32))];
      const rights = { name, role: 'helpdesk', prefix, db, validMs: null } as const;
      await server.node.client().execute({ type: 'create-token', ...rights, ...verifierOf(Buffer.from(password)) });
      const logIn = async (start: string, ...options: string[]): Promise<string> => {
        const [key, value] = [start + secret(), JSON.stringify({ agent: options[1], address: '192.0.2.7' })];
        await redis.call('SESSION.CREATE', key, user, value, 'PX', 600_000, ...options);
        return key;
      };
      await redis.del('shop:transition');
      await logIn('shop:login:t');
      const tags = ['device:stolen', 'address:198.51.100.9', 'address:192.0.2.7'];
      await server.node.client().store(`\u00105:shop:login:d${secret()}`, '{}', { user, tags });
      await logIn('shop:login:d', 'DEVICE', markup);
      for (let count = 0; count < 3; count += 1) await logIn('shop:login:d', 'DEVICE', 'curl', 'PENDING');
      const blog = await logIn('blog:login:d', 'DEVICE', 'blog');
      audited.length = 0;

      await using page = await browser().newPage({ httpCredentials: { username: 'anybody', password } });
      page.setDefaultTimeout(20_000);
      const received: Promise<string>[] = [];
      page.on('response', (response) => received.push(response.text().catch(() => '')));
      const see = (text: string | RegExp) => page.getByText(text).first().waitFor();
      const end = async (button: string, reason: string) => {
        await page.getByRole('button', { name: button, exact: true }).click();
        await page.getByLabel('Reason').fill(reason);
        await page.keyboard.press('Enter');
      };
      for (const address of ['', 'events', 'slowlog', 'sessions/x', 'sessions?user=x&prefix=x', 'sessions']) {
        await page.goto(`http://${server.node.http}/#/${address}`);
        await see('Enter a user to see their devices');
      }
      assert.deepEqual([await page.locator('.verdict').count(), await page.title()], [0, 'Sessions · Holdfast']);
      await page.getByLabel('User', { exact: true }).fill(user);
      await page.keyboard.press('Enter');
      await see(prefix ? /^6 sessions/ : /^7 sessions/);
      await see('also from 192.0.2.7');

      await end('Log out stolen', 'é'.repeat(51));
      assert.equal(await page.locator('dialog input:invalid').count(), 1);
      await page.locator('dialog').getByRole('button', { name: 'Cancel' }).click();
      await end('Log out stolen', markup);
      const row = page.getByRole('grid', { name: 'Ended sessions' }).getByRole('row', { name: /stolen/ });
      assert.match(await row.innerText(), RegExp(`Ended by ${name}: "<img.*198\\.51\\.100\\.9, 192\\.0\\.2\\.7`, 's'));
      await end('Log out curl (3 pending logins)', '');
      await see('3 logins ended.');
      assert.equal(await page.locator('img').count(), 0);

      // The link that the manual gives for an application's admin page.
      const code = /```js user-link\n(.*?)```/s.exec(manual)?.[1] ?? assert.fail();
      const link = new URL(new Function('user', `${code}\nreturn link;`)({ id: user }));
      await page.goto(`http://${server.node.http}/${link.hash}`);
      await see(/^1 session of the application “shop:” in database 5/);
      await end('Log out all of these', 'ticket 4711');
      await see(`Ended by ${name}: "ticket 4711"`);
      assert.deepEqual(
        await redis.call('SESSION.LIST', user).then((rows) => (rows as string[][]).map(([key]) => key)),
        [blog],
      );

      assert.equal(await page.getByRole('alert').count(), 0);
      assert.doesNotMatch((await Promise.all(received)).join(), /c0ffee/);
      assert.deepEqual(
        audited.map(({ token, action, audit }) => `${token} ${action ?? audit}`),
        new Array(6).fill(`${name} delete-by-user`),
      );
    });
  }
});
