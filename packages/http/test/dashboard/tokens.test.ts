import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { formatToken, RequestError, verifierOf } from '@holdfast/protocol';
import { describeInBrowser } from '../../../../e2e/src/browser.ts';
import { authenticatorOf } from '../../../../test-kit/src/authenticators.ts';
import { HttpListener } from '../../src/http-listener.ts';
import { send, useHttpNode } from '../http-node.ts';
import { startingNode } from '../starting-node.ts';

describeInBrowser('the dashboard, with an access token', (browser) => {
  const server = useHttpNode({ auth: 'always', token: randomBytes(32) });

  async function logIn(address: string | undefined, password: string) {
    const page = await browser().newPage({ httpCredentials: { username: 'anybody', password } });
    page.setDefaultTimeout(20_000);
    await page.goto(`http://${address}/`);
    return page;
  }

  async function createToken(role: 'monitor' | 'read', prefix: string | null = null): Promise<string> {
    const name = `${role}${prefix ?? ''}`;
    const token = formatToken(name, randomBytes(32));
    const settings = { name, role, prefix, db: null, validMs: null };
    await server.node.client().execute({ type: 'create-token', ...settings, ...verifierOf(Buffer.from(token)) });
    return token;
  }

  before(() => server.node.client().store('s1', { cart: [] }, { user: 'ann' }));

  it('tells a monitor how to get to the sessions, and offers no search that would fail', async () => {
    await using page = await logIn(server.address, await createToken('monitor'));
    for (const address of ['sessions?prefix=s1', 'events', 'sessions/s1']) {
      await page.goto(`http://${server.address}/#/${address}`);
      await page.getByRole('heading', { name: new RegExp(`^(${address.split(/[?/]/)[0]}|s1)$`, 'i') }).waitFor();
      await page.getByText('Your token cannot see sessions').waitFor();
      await page.getByText(/can log in as any user/).waitFor();
      await page.getByRole('button', { name: 'Copy: holdfast token create on-call --role read' }).waitFor();
      assert.equal(await page.getByRole('search').count(), 0);
      assert.doesNotMatch(await page.getByRole('main').innerText(), /local copy|No events yet/);
    }
  });

  it('shows the sessions to a reader, and offers no deletion', async () => {
    await using page = await logIn(server.address, await createToken('read'));
    for (const [address, text] of [
      ['sessions/s1', 'Show data'],
      ['sessions?prefix=s', '1 user logged in'],
      ['sessions?user=ann', 'Unnamed device'],
    ] as const) {
      await page.goto(`http://${server.address}/#/${address}`);
      await page.getByText(text).waitFor();
      assert.equal(await page.getByRole('button', { name: /Delete|Log out/ }).count(), 0, address);
    }
  });

  it('shows a token with a scope its sessions, without an alarm, and does not ask for the rest', async () => {
    await using page = await logIn(server.address, await createToken('read', 's'));
    await page.getByRole('link', { name: 's1' }).waitFor();
    assert.equal(await page.getByRole('combobox').count(), 0, 'a scope has one database');
    const refused: string[] = [];
    page.on('request', (request) => void (/v1.(cluster|slowlog)/.test(request.url()) && refused.push(request.url())));
    await page.clock.install();
    await page.reload();
    await page.getByText(/Your token has a scope/).waitFor();
    for (const address of ['', 'slowlog', 'backups', 'events', 'sessions']) {
      await page.goto(`http://${server.address}/#/${address}`);
      await page.clock.runFor(5_000);
      await page.getByRole('heading', { level: 1, name: address === 'events' ? 'Events' : 'Sessions' }).waitFor();
    }
    assert.deepEqual(refused, []);
    assert.deepEqual(await page.getByRole('navigation').getByRole('link').allInnerTexts(), ['Sessions', 'Events']);
    assert.deepEqual([await page.locator('.verdict').count(), await page.title()], [0, 'Sessions · Holdfast']);
  });

  it('is a page that says why, while the node cannot verify the token', async () => {
    const authenticator = authenticatorOf(Buffer.from('a root secret'), { mode: 'always' });
    const listener = await HttpListener.open({ listen: '127.0.0.1:0' }, { ...startingNode, authenticator });
    try {
      const token = formatToken('shop', randomBytes(32));
      await using page = await logIn(listener?.address, token);
      await page.getByRole('heading', { name: 'This node is starting' }).waitFor();
      const sync = () => Promise.reject(new RequestError({ code: 'NO_QUORUM', problem: 'there is no leader' }));
      authenticator.useTokens({ find: () => undefined, nowMs: () => 0, sync });
      await page.reload();
      await page.getByRole('heading', { name: 'This node cannot reach a quorum' }).waitFor();
      await page.getByText(/log in with a monitor token or the root secret/).waitFor();

      const statusWith = async (password: string) =>
        (await send(`${listener?.address}`, 'GET /', undefined, { authorization: `Bearer ${password}` })).status;
      assert.deepEqual([await statusWith(token), await statusWith('a wrong secret')], [503, 401]);
    } finally {
      await listener?.close();
    }
  });
});
