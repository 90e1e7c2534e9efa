/** The jobs of an operator, on a real node. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import type { Client } from '@holdfast/client';
import type { Page } from 'playwright-core';
import { describeInBrowser } from '../../../../e2e/src/browser.ts';
import { useRedisNode } from '../../../../test-kit/src/redis-node.ts';
import { sleep } from '../../../../test-kit/src/waiting.ts';
import { keysWithoutMarkers } from '../../../../test-kit/src/without-markers.ts';

const firefox = 'Mozilla/5.0 (Windows NT 10.0; Win64; x64; rv:140.0) Gecko/20100101 Firefox/140.0';
const markup = '<img src=x onerror=alert(1)>';
const secret = (): string => randomBytes(16).toString('hex').slice(1);

describeInBrowser("the dashboard's pages for users", (browser) => {
  const audited: string[] = [];
  const server = useRedisNode({
    http: { listen: '127.0.0.1:0' },
    log: (_level, _message, fields) => void (fields?.audit && audited.push(`${fields.action} ${fields.details}`)),
  });
  const connections = { 0: server.connect(), 5: server.connect({ db: 5 }) };
  let client: Client;
  let page: Page;
  let addresses: string[];

  before(async () => {
    client = server.node.client({ timeoutMs: 120_000 });
    for (const db of [0, 5]) await client.execute({ type: 'set-policy', pattern: 'sess:*', db, stayDeletedMs: 60_000 });
    page = await browser().newPage({ timezoneId: 'Asia/Tokyo' });
    page.on('framenavigated', (frame) => addresses.push(frame.url()));
  });
  beforeEach(async () => {
    await connections[0].flushall();
    [addresses, audited.length] = [[], 0];
    await page.goto(`http://${server.node.http}/#/backups`);
    await page.getByRole('link', { name: 'Sessions', exact: true }).click();
  });
  afterEach(() =>
    assert.doesNotMatch([...addresses, ...audited].join('\n'), /[0-9a-f]{16}|sess(:|%3A)|(?<!application=)shop/),
  );
  after(() => page?.close());

  const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const confirm = (name: string) => page.locator('dialog').getByRole('button', { name }).click();
  const see = (text: string | RegExp) => page.getByRole('main').getByText(text).first().waitFor();
  const devices = () => page.getByRole('list', { name: 'Devices' }).getByRole('listitem');
  const fitsPhone = async () => {
    await page.setViewportSize({ width: 360, height: 740 });
    assert.equal(await page.evaluate('document.documentElement.scrollWidth'), 360);
    await page.setViewportSize({ width: 1_280, height: 720 });
  };

  async function search(fields: Readonly<Record<string, string>>, db?: number): Promise<void> {
    if (Object.keys(fields).some((label) => label !== 'User')) await page.getByText('More filters').click();
    for (const [label, value] of Object.entries(fields)) await page.getByLabel(label, { exact: true }).fill(value);
    if (db !== undefined) await page.getByRole('combobox', { name: 'Database' }).selectOption(`${db}`);
    await click('Search');
  }

  for (const [db, other] of [
    [0, 5],
    [5, 0],
  ] as const) {
    const redis = connections[db];
    const idOf = (key: string): string => (db === 0 ? key : `\u0010${db}:${key}`);

    async function createRecord(user: string, letter: string, ...options: string[]): Promise<string> {
      const [key, value] = [
        `shop:login:${letter}${secret()}`,
        JSON.stringify({ agent: firefox, address: '192.0.2.7' }),
      ];
      await redis.call('SESSION.CREATE', key, user, value, 'PX', 600_000, ...options);
      return key;
    }

    async function createKey(user: string, connection = redis): Promise<string> {
      const key = `sess:${secret()}`;
      await connection.set(key, '{"id":12345678901234567890,"cart":[]}', 'EX', 600);
      await connection.call('SESSION.SETUSER', key, user);
      return key;
    }

    it(`show every kind of session without an access, and end one or all, in database ${db}`, async () => {
      const user = `4${db}`;
      await createRecord(user, 'd', 'AGENT', firefox);
      await redis.del('shop:transition');
      await createRecord(user, 't');
      await createRecord(user, 'i', 'DEVICE', markup);
      const key = await createKey(user);
      await client.store(idOf(`node:${secret()}`), { cart: [] }, { user, tags: ['device:Safari on iOS\u202e'] });
      const uses = async () => (await client.list({ user })).items.map(({ metadata }) => metadata);
      const before = await uses();

      await search({ User: user });
      await see(/^5 sessions · last used/);
      assert.match(
        await devices().filter({ hasText: 'Firefox on Windows' }).innerText(),
        /192\.0\.2\.7.*Last used.*Started/s,
      );
      await devices().filter({ hasText: 'Impersonation' }).getByText(markup).waitFor();
      assert.doesNotMatch(await page.getByRole('main').innerText(), /[0-9a-f]{9}|\u202e/);
      await fitsPhone();
      await devices().filter({ hasText: 'Unnamed device' }).getByRole('link').click();
      await page.getByRole('button', { name: 'Show data' }).waitFor();
      await page.reload();
      await click('Show data');
      assert.equal(await page.locator('pre').innerText(), '{\n  "id": 12345678901234567890,\n  "cart": []\n}');
      await click('Show ID');
      await see(key);
      await page.goBack();
      await see(/^5 sessions/);
      assert.deepEqual(await uses(), before);

      await click('Log out Firefox on Windows');
      await confirm('Log out');
      // The transition record goes too, or the device could return under it.
      await see(/^3 sessions/);
      await page.getByRole('grid', { name: 'Ended sessions' }).getByText('Firefox on Windows').waitFor();
      await click('Log out everywhere');
      await page.getByLabel('of all these applications').check();
      await confirm('Log out');
      await page.getByText(`User “${user}” is logged out: 3 sessions deleted.`).waitFor();
      await page.getByRole('grid', { name: 'Ended sessions' }).getByText('Safari on iOS\\u202e').waitFor();
      await see('The history is complete since');
      await fitsPhone();
      const line = (details: string) => `delete-by-user user="${user}" ${details} tool="dashboard"`;
      assert.deepEqual(audited, [line(`db=${db} deleted=1`), line(`db=${db} deleted=1`), line('deleted=3')]);
    });

    it(`explain a logout by the device limit, and log out of one application, in database ${db}`, async () => {
      const user = `5${db}`;
      for (const device of ['old phone', 'laptop'])
        await createRecord(user, 'd', 'DEVICE', device, 'LIMIT', '1', 'PREFIX', 'shop:login:d');
      await createKey(user, connections[other]);
      await search({ User: user });
      await page.getByRole('row', { name: /session limit \(by local\) old phone/ }).waitFor();
      await page.getByRole('link', { name: `shop: in database ${db}` }).click();
      await click('Log out all of these');
      await confirm('Log out');
      await see(/^0 sessions of the application/);
      assert.deepEqual(
        [(await keysWithoutMarkers(redis)).length, (await keysWithoutMarkers(connections[other])).length],
        [0, 1],
      );
    });

    it(`say what a logout may have missed, in database ${db}`, async () => {
      await createKey('ann');
      await redis.set(`sess:${secret()}`, 'imported');
      await search({ User: 'Ann ' });
      await see('No session has this user');
      await page.getByRole('link', { name: '“ann”' }).click();
      await click('Log out everywhere');
      await confirm('Log out');
      await page
        .locator('#notice')
        .getByText(/^1 session deleted\. Some sessions have no user.*still be logged in/)
        .waitFor();
    });

    it(`count the users, and delete the sessions from before a time, in database ${db}`, async () => {
      await Promise.all(
        Array.from({ length: 1_200 }, (_, at) => client.store(idOf(`sess:${at}`), 1, { user: `u${at % 700}` })),
      );
      await redis.set('sess:anonymous', 1);
      await Promise.all([redis.rpush('queue', 'job'), createKey('other', connections[other])]);
      const timeMs = Math.ceil(Date.now() / 1_000 + 0.1) * 1_000;
      await sleep(timeMs + 100 - Date.now());
      const later = await createKey('later');
      // The form takes the viewer's time.
      const createdBefore = new Date(timeMs + 9 * 3_600_000).toISOString().slice(0, 19).replace(/:00$/, '');
      await search({ 'ID prefix': 'sess:' });
      await click('Count all users');
      await see('702 users logged in');
      await page.getByLabel('Created before').fill(createdBefore);
      await search({}, db);
      await see('in the first 1,000 sessions');
      await click('Delete all matching');
      await page.getByRole('heading', { name: 'Delete 1,201 sessions?' }).waitFor();
      await confirm('Delete');
      await see('No matching sessions.');
      assert.deepEqual(
        [await keysWithoutMarkers(redis), (await keysWithoutMarkers(connections[other])).length],
        [['queue', later], 1],
      );
      assert.ok(audited.includes('delete-matching deleted=201 tool="dashboard"'));
    });
  }

  it('do not suspect the other keys of an application with login records', async () => {
    for (const user of ['ann', 'bob']) await client.store(`shop:login:d${secret()}`, '{}', { user });
    await client.store(`sess:${secret()}`, 1);
    await search({ User: 'ann' });
    await click('Log out everywhere');
    await confirm('Log out');
    await page.getByText(/^User .ann. is logged out/).waitFor();
    await see(/the user is logged out/);
    assert.doesNotMatch(await page.getByRole('main').innerText(), /login package|must match exactly/);

    await connections[5].set(`session:${secret()}`, 1);
    await page.goto(`http://${server.node.http}/#/sessions?user=bob`);
    await see('an application without a login package');
    await page.goto(`http://${server.node.http}/#/sessions?user=nobody`);
    await see('The name must match exactly');
  });

  it("do not doubt the logout of an application's only user", async () => {
    await client.store(`shop:login:d${secret()}`, '{}', { user: 'only' });
    await client.store(`sess:${secret()}`, 1);
    await search({ User: 'only' });
    await click('Log out everywhere');
    await confirm('Log out');
    await see(/the user is logged out/);
    assert.doesNotMatch(await page.getByRole('main').innerText(), /still be logged in|login package/);
  });

  it('count a transition record only once it has been used, and the users of the last five minutes', async () => {
    for (const user of ['ann', 'bob']) await client.store(`shop:login:t${secret()}`, '{}', { user });
    await client.store(`shop:login:d${secret()}`, '{}', { user: 'cy' });
    await search({ 'ID prefix': 'shop:' });
    await see('1 user logged in');
    await see('1 active in the last five minutes');
  });

  it('say that a prefix is not a pattern', async () => {
    await search({ 'ID prefix': 'sess:*' });
    await see(/A prefix is not a pattern/);
  });

  it('delete by the time that an address means, or refuse it', async () => {
    await connections[0].set('old:1', 1);
    const open = async (time: string) => {
      await page.goto(`http://${server.node.http}/#/sessions?db=0&createdBefore=${time}`);
      await page.reload();
    };
    for (const time of ['03/01/2099', '2099-02-31T00:00', 'Jan%205%202099']) {
      await open(time);
      await see('is not a time');
    }
    await open('20990103052901');
    await see(/counts as milliseconds since 1970, which is 2635/);
    assert.equal((await keysWithoutMarkers(connections[0])).length, 1);
    await open('2099-01-03');
    await click('Delete all matching');
    await page.locator('dialog').getByText('2099-01-02T15:00:00.000Z').waitFor();
    await confirm('Delete');
    await see('No matching sessions.');
  });

  it('fold pending and machine logins by agent and address, and end all that a row stands for', async () => {
    const logIn = async (agent: string, address: string, ...options: string[]): Promise<string> => {
      const [key, value] = [`shop:login:d${secret()}`, JSON.stringify({ agent, address })];
      await connections[5].call('SESSION.CREATE', key, '9', value, 'PX', 600_000, 'AGENT', agent, ...options);
      return key;
    };
    const script = () => logIn('curl/8.5.0', '192.0.2.7', 'PENDING');
    const spared = [
      await logIn(firefox, '192.0.2.7'),
      await logIn(firefox, '192.0.2.7'),
      await logIn(firefox, '192.0.2.7', 'PENDING'),
      await logIn('curl/8.5.0', '192.0.2.8', 'PENDING'),
      await logIn('curl/8.5.0', '192.0.2.7', 'MACHINE'),
      await logIn('curl/8.5.0', '192.0.2.7', 'MACHINE'),
    ];
    const returning = await script();
    for (let count = 1; count < 60; count += 1) await script();

    await search({ User: '9' });
    await see(/^66 sessions/);
    const badges = await devices().locator('.badge:not(.quiet)').allInnerTexts();
    assert.deepEqual(badges.sort(), ['2 machine logins', '60 pending logins', 'Pending login', 'Pending login']);
    assert.equal(await devices().count(), 6);
    await fitsPhone();
    // After the page was read, one of the row's logins becomes a device, and another joins the row.
    await connections[5].call('SESSION.CHECK', returning, '9');
    await script();
    await click('Log out curl/8.5.0 (60 pending logins)');
    await confirm('Log out');
    await page.getByText('61 logins ended.').waitFor();
    assert.deepEqual(await keysWithoutMarkers(connections[5]), spared.sort());
  });

  it('end one session, and not another whose ID begins alike', async () => {
    for (const id of ['s1', 's10']) await client.store(id, 1, { user: 'bob', tags: [`device:${id} device`] });
    await search({ User: 'bob' });
    await click('Log out s1 device');
    await confirm('Log out');
    await see(/^1 session /);
    assert.deepEqual(
      [await keysWithoutMarkers(connections[0]), audited],
      [['s10'], ['delete deleted=1 tool="dashboard"']],
    );
  });

  it("hide an import's tag, fit long names on a phone, and explain a link from another tab", async () => {
    const user = 'u'.repeat(300);
    await client.store(`sess:${secret()}`, 1, { user, tags: ['redis-import:1', 'w'.repeat(64)] });
    await search({ 'ID prefix': 'sess:' });
    await see('1 user logged in');
    assert.doesNotMatch(await page.getByRole('main').innerText(), /redis-import/);
    await fitsPhone();
    await using tab = await browser().newPage();
    await tab.goto(page.url());
    await tab.getByRole('heading', { name: 'This link works only in its own tab' }).waitFor();
    await page.getByRole('list', { name: 'Recently active users' }).getByRole('link').click();
    await devices().waitFor();
    await fitsPhone();
  });
});
