/** The dashboard in a real browser, drawn from documents that a real cluster seldom tells. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { RequestError } from '@holdfast/protocol';
import type { AxeResults } from 'axe-core';
import type { Browser, Page } from 'playwright-core';
import { describeInBrowser } from '../../../../e2e/src/browser.ts';
import { nodeOf, overviewOf, silentNode, slowEntryOf, trafficOf } from './documents.ts';
import { StubServer, type StubSession } from './stub-server.ts';

const markup = '"><img src=x onerror="document.title=1"><script>document.title=1</script>&amp;';
const axe = readFile(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

function sessionOf(id: string, user: string | null): StubSession {
  const time = new Date().toISOString();
  const times = { createdAt: time, lastAccessedAt: time, expiresAt: null, ttlMs: null, lifetimeMs: null };
  return {
    id,
    data: { [id]: id },
    metadata: { ...times, sizeBytes: 421, accessCount: 1, revision: 3, user, tags: [id, `device:${id}`] },
  };
}

function endingOf(text: string): object {
  const time = new Date().toISOString();
  return {
    endedAt: time,
    cause: text,
    description: text,
    device: text,
    addresses: [text],
    db: 5,
    application: text,
    createdAt: time,
    lastAccessedAt: time,
  };
}

describeInBrowser('the dashboard', (browser: () => Browser) => {
  let port: StubServer;
  let page: Page;

  beforeEach(async () => {
    port = await StubServer.open(overviewOf());
    page = await browser().newPage();
  });
  afterEach(async () => {
    await page.close();
    await port[Symbol.asyncDispose]();
  });

  const open = (address = '') => page.goto(`${port.origin}/${address}`);
  const heading = (name: string) => page.getByRole('heading', { level: 1, name }).waitFor();

  it('shows user input as text everywhere', async () => {
    const finding = { code: 'node-down', level: 'bad', text: markup, command: markup } as const;
    port.overview = overviewOf({
      toldBy: markup,
      leader: markup,
      verdict: { level: 'bad', title: markup, findings: [finding] },
      nodes: [nodeOf(markup, { version: markup, address: markup, http: markup, redis: markup, backupProblem: markup })],
      happened: [{ atMs: 0, kind: markup, text: markup, detail: markup }],
      checks: [{ name: markup, level: 'notice', summary: markup, findings: [{ ...finding, level: 'notice' }] }],
      writeParts: [{ name: markup, medianMs: 1 }],
      ...trafficOf(markup),
    });
    port.slowLog = [slowEntryOf(markup)];
    port.sessions = [sessionOf(markup, markup)];
    port.endings = [endingOf(markup)];
    for (const address of [
      '',
      '#/sessions',
      `#/sessions?${new URLSearchParams({ user: markup })}`,
      `#/sessions/${encodeURIComponent(markup)}`,
      '#/slowlog',
      '#/backups',
      '#/events',
    ]) {
      await open(address);
      await page.getByText(markup).first().waitFor();
      if (address.includes('user=')) await page.getByRole('grid', { name: 'Ended sessions' }).waitFor();
      if (address.startsWith('#/sessions/')) await page.getByRole('button', { name: 'Show data' }).click();
      assert.equal(await page.locator('img, #page script').count(), 0, address);
      assert.notEqual(await page.title(), '1', address);
    }
  });

  it('links to the other nodes, and marks unknown metrics', async () => {
    const nodes = [nodeOf('n1'), nodeOf('n2', { http: '0.0.0.0:8402' }), silentNode('n3')];
    port.overview = overviewOf({ nodes, leader: null, writeParts: [] });
    await open();
    await heading('Healthy');
    assert.equal(await page.getByRole('link', { name: 'n2' }).getAttribute('href'), 'http://127.0.0.1:8402/');
    const cells = await page.getByRole('row', { name: /n3/ }).getByRole('gridcell').allInnerTexts();
    assert.match(cells[1] ?? '', /^down\s+for 4\d s$/);
    assert.deepEqual(new Set(cells.slice(2).map((cell) => cell.replace(/\s+/g, ' '))), new Set(['– unknown']));
  });

  it('shows the share of lease reads only for the nodes that report one', async () => {
    const nodes = [nodeOf('n1', { leaseReadShare: 0.98 }), nodeOf('n2', { leaseReadShare: 0 }), nodeOf('n3')];
    port.overview = overviewOf({ nodes });
    await open();
    await heading('Healthy');
    const cells = await page.getByRole('grid', { name: 'Nodes' }).locator('[data-name="Reads/s"]').allInnerTexts();
    assert.deepEqual(
      cells.map((cell) => /\S+ by lease/.exec(cell)?.[0]),
      ['98% by lease', '0% by lease', undefined],
    );
  });

  it('has no link to the loopback address of another host', async () => {
    const on = (name: string, http: string) => nodeOf(name, { address: `${name}.example:7400`, http });
    port.overview = overviewOf({
      nodes: [on('n1', '127.0.0.1:8400'), on('n2', '127.0.0.1:8400'), on('n3', '[::]:8400')],
    });
    await open();
    assert.equal(await page.getByRole('link', { name: 'n3' }).getAttribute('href'), 'http://n3.example:8400/');
    assert.equal(await page.getByRole('link', { name: 'n2' }).count(), 0);
  });

  it("shows the verdict, the nodes and the latest events on a laptop's first screen, and marks elections", async () => {
    const finding = { code: 'node-down', level: 'warning', text: 'n3 is down', command: 'holdfast slowlog' } as const;
    const eventAt = (minutes: number) => ({
      atMs: Date.now() - minutes * 60_000,
      kind: 'leader',
      text: `election ${minutes}`,
      detail: null,
    });
    port.overview = overviewOf({
      verdict: { level: 'warning', title: 'A node is down', findings: [finding, finding] },
      nodes: [nodeOf('n1'), nodeOf('n2'), silentNode('n3')],
      happened: [1, 2, 3, 7, 30].map(eventAt),
    });
    await page.setViewportSize({ width: 1_366, height: 768 });
    await open();
    const suggestion = page.getByText('holdfast slowlog --node 127.0.0.1:7401,127.0.0.1:7402');
    for (const part of [suggestion, page.getByRole('grid', { name: 'Nodes' }), page.getByText('2 earlier events')]) {
      const { y, height } = (await part.boundingBox()) ?? assert.fail();
      assert.ok(y + height <= 768, `${part} ends at ${y + height}`);
    }
    assert.equal(await page.getByRole('slider', { name: 'Sessions' }).locator('.election').count(), 4);
  });

  it('says since when its node has seen events, and links to a node that has seen earlier ones', async () => {
    const restarted = nodeOf('n1', { startedAtMs: Date.now() - 120_000 });
    port.overview = overviewOf({ nodes: [restarted, nodeOf('n2', { http: '127.0.0.1:8402' }), silentNode('n3')] });
    for (const address of ['#/', '#/backups']) {
      await open(address);
      const note = page.getByText(
        /^Seen by n1 since it started 2 min.* ago\. For earlier events, open the dashboard of n2/,
      );
      assert.equal(await note.getByRole('link').getAttribute('href'), `http://127.0.0.1:8402/${address}`);
    }
    port.overview = { ...port.overview, toldBy: 'n2' };
    await page.getByText(/^Seen by n2 since it started [^.]+ ago\.$/).waitFor();
  });

  it('shows the age of the off-site copy, and why the last run failed', async () => {
    const copiedAtMs = overviewOf().atMs - 4 * 3_600_000;
    port.overview = overviewOf({ offsiteBackup: { copiedAtMs, problem: '<b>no</b>', staleAfterMs: 3_600_000 } });
    await open('#/backups');
    await page.getByText(/The last copy is 4 h.* old. The next is overdue. The last run failed: <b>no/).waitFor();
  });

  it('shows every warning about backups, and says when there is no schedule', async () => {
    const findings = ['backup-damaged', 'backup-stalled', 'backup-old'].map(
      (code) => ({ code, level: 'warning', text: `A ${code} finding.`, command: null }) as const,
    );
    port.overview = overviewOf({ checks: [{ name: 'backups', level: 'warning', summary: '', findings }] });
    await open('#/backups');
    for (const { text } of findings) await page.getByText(text).waitFor();
    await page.getByRole('row', { name: /^n1 every 1 h 12 min ago/ }).waitFor();
    port.overview = overviewOf({ nodes: [nodeOf('n1', { backupEveryMs: null })] });
    await page.getByText('No running node takes scheduled backups.').waitFor();
    assert.equal(await page.getByRole('grid').count(), 0);
  });

  it('can be used by keyboard alone', async () => {
    port.sessions = [sessionOf('s1', 'ann'), sessionOf('s2', 'bob')];
    await open();
    await heading('Healthy');
    const press = async (...keys: readonly string[]) => {
      for (const key of keys) await page.keyboard.press(key);
    };
    const hint = page.getByRole('tooltip');
    // Exact values, one Tab away from each other's tables.
    await page.getByRole('gridcell', { name: '127.0.0.1:7401' }).focus();
    await press('ArrowRight', 'ArrowRight', 'ArrowRight');
    assert.equal(await hint.textContent(), '0.612 ms');
    await page.getByRole('banner').hover();
    assert.ok(await hint.isVisible(), 'a pointer that lies elsewhere does not hide it');
    await press('Escape');
    assert.equal(await hint.isVisible(), false);
    await page.getByRole('slider', { name: 'Sessions' }).focus();
    await press('Home');
    // Just after midnight that was on another day, which is then named.
    await page.getByText(/^12\d,\d{3} at (.+ )?\d\d:\d\d:\d\d$/).waitFor();
    // Another page, a search, and a logout with its confirmation.
    await page.getByRole('link', { name: 'Sessions', exact: true }).focus();
    await press('Enter');
    await heading('Sessions');
    await press('Tab');
    await page.keyboard.type('ann');
    await press('Enter');
    await page.getByText(/^1 session · last used/).waitFor();
    await press('Tab', 'Tab');
    assert.equal(await page.locator(':focus').innerText(), 'Log out everywhere');
    await press('Enter', 'Escape', 'Enter', 'Enter');
    assert.equal(port.sessions.length, 2, 'neither Escape nor the first button does it');
    await press('Enter', 'Tab', 'Enter');
    await page.getByText('User “ann” is logged out: 1 session deleted.').waitFor();
    assert.deepEqual(
      port.sessions.map(({ id }) => id),
      ['s2'],
    );
    await page.goBack();
    await page.getByRole('link', { name: 's2' }).first().waitFor();
    assert.equal(await page.getByLabel('User', { exact: true }).inputValue(), '', 'the search is that of the address');
  });

  it('does not say that a logout has failed when nobody knows', async () => {
    port.sessions = [sessionOf('s1', 'ann')];
    await open('#/sessions?user=ann');
    await page.getByRole('button', { name: 'Log out everywhere' }).click();
    await port[Symbol.asyncDispose]();
    await page.getByRole('button', { name: 'Log out', exact: true }).click();
    assert.match(
      `${await page.getByText(/ann.*logged out/).textContent()}`,
      /^User “ann” may or may not be logged out/,
    );
  });

  it('fills its charts with the minutes that a young node has seen', async () => {
    const sessions = Array.from({ length: 120 }, (_, at) => (at < 95 ? null : at));
    port.overview = overviewOf({ history: { ...overviewOf().history, sessions } });
    await open();
    await page.getByRole('slider', { name: 'Sessions, last 2 min' }).waitFor();
    await page.getByRole('slider', { name: 'Reads per second, last 10 min' }).waitFor();
    await page.getByRole('button', { name: '5 min' }).click();
    await page.getByRole('slider', { name: 'Reads per second, last 5 min' }).waitFor();
  });

  it('folds the checks that passed into one line', async () => {
    const passed = ['quorum', 'fsync'].map((name) => ({ name, level: 'good' as const, summary: 'fine', findings: [] }));
    port.overview = overviewOf({ checks: [...passed, ...(overviewOf().checks ?? [])] });
    await open();
    await page.getByText('No node takes scheduled backups.').waitFor();
    assert.equal(await page.getByText('fsync', { exact: true }).last().isVisible(), false);
    await page.getByText('2 checks passed').click();
    await page.getByText('fsync', { exact: true }).last().waitFor();
  });

  it('shows latency history with axes, Redis traffic and health notices', async () => {
    const history = { ...overviewOf().history, writeP99Ms: [3, 37, 4], redisCommandsPerSecond: [0, 300, 0] };
    const nodes = [nodeOf('n1', { redis: '10.0.0.1:6379', redisClients: 50, redisCommandsPerSecond: 0 })];
    port.overview = overviewOf({ history, nodes });
    await open();
    const latency = page.getByRole('slider', { name: 'Write latency' });
    await latency.getByText('Peak 37 ms').waitFor();
    assert.deepEqual(await latency.locator('.axis.y span').allInnerTexts(), ['40 ms', '20 ms', '0 ms']);
    assert.match((await latency.locator('.axis.x span').allTextContents()).join(' '), /\d:\d\d:\d\d.+\d:\d\d:\d\d$/s);
    await page.getByRole('slider', { name: 'Redis commands' }).getByText('Peak 300').waitFor();
    await page.getByText('10.0.0.1:6379, 50 connections').waitFor();
    await page.getByText('No node takes scheduled backups.').waitFor();
  });

  it('shows the proxies of each node, and tells none from unknown', async () => {
    port.overview = overviewOf({ nodes: [nodeOf('n1', { proxies: 12 }), nodeOf('n2', { proxies: 0 }), nodeOf('n3')] });
    await open();
    const table = page.getByRole('grid', { name: 'Nodes' });
    await table.waitFor();
    const column = (await table.locator('thead th').allTextContents()).indexOf('Proxies') + 1;
    const counts = await table.locator(`tbody tr > :nth-child(${column})`).allInnerTexts();
    assert.match(counts.join(' '), /^12 0 \D+$/);
  });

  it('leads from a token to its slow requests, and from a large key to a search by size', async () => {
    port.overview = overviewOf(trafficOf('web'));
    port.slowLog = [slowEntryOf('report')];
    await open();
    await page.getByRole('grid', { name: 'Traffic by token' }).getByRole('link', { name: 'web' }).click();
    await page.getByText('busy node 90 ms').waitFor();
    assert.equal(await page.getByLabel('Token').inputValue(), 'web');
    const search = page.waitForRequest(/v1\/sessions/);
    await page.getByRole('link', { name: 'report…' }).click();
    assert.equal(
      (await search).headers()['holdfast-query'],
      `db=0&prefix=report&sizeBytesMin=${155 * 1_024}&limit=1000`,
    );
    await page.getByLabel('Minimum size').fill('big');
    await page.keyboard.press('Enter');
    await page.getByText('"big" is not a size').waitFor();
  });

  it('shows that the node is starting, and then shows the cluster', async () => {
    port.overview = new RequestError({ code: 'NOT_READY', problem: 'this node reads its log' });
    await open();
    await heading('This node is starting');
    await page.getByText('this node reads its log').waitFor();
    port.overview = overviewOf();
    await heading('Healthy');
  });

  it('has no axe violations on any page in either theme', async () => {
    const finding = { code: 'node-down', level: 'warning', text: 'n3 is down', command: 'holdfast status' } as const;
    const verdict = { level: 'warning', title: 'Works, but a node is down', findings: [finding] } as const;
    port.overview = overviewOf({
      verdict,
      nodes: [nodeOf('n1', { disk: 'low' }), silentNode('n3')],
      ...trafficOf('web'),
    });
    port.slowLog = [slowEntryOf('s1')];
    port.sessions = [sessionOf('s1', 'ann')];
    port.endings = [endingOf('expired')];
    const ofSessions = ['#/sessions', '#/sessions?tag=s1', '#/sessions?user=ann', '#/sessions/s1'];
    for (const address of ['', ...ofSessions, '#/slowlog', '#/backups', '#/events']) {
      await page.emulateMedia({ colorScheme: 'light' });
      await open(address);
      await page
        .getByText(/^(s1|n3)$/)
        .first()
        .waitFor();
      if (address.includes('user=')) await page.getByRole('grid', { name: 'Ended sessions' }).waitFor();
      await page.evaluate(await axe);
      assert.deepEqual(await faults('axe.run()'), [], address);
      // Themes differ in their colours alone.
      await page.emulateMedia({ colorScheme: 'dark' });
      assert.deepEqual(await faults("axe.run({ runOnly: ['color-contrast'] })"), [], `${address} in the dark`);
    }
  });

  async function faults(run: string): Promise<readonly string[]> {
    const { violations, passes } = (await page.evaluate(run)) as AxeResults;
    assert.ok(passes.some(({ id }) => id === 'color-contrast'));
    return violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html).join(' ')}`);
  }
});
