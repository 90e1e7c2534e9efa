// Tier: release
/** The dashboard of real nodes, while they are killed one after the other. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { skip } from '../../test-kit/src/skip.ts';
import { sleep } from '../../test-kit/src/waiting.ts';
import { describeInBrowser } from '../src/browser.ts';
import { ClusterProcess, command, succeed } from '../src/cluster-process.ts';
import { offsiteScript } from '../src/lost-site/backup-host.ts';
import { runProgram } from '../src/program.ts';
import { ProxyProcess } from '../src/proxy-process.ts';

/** On a busy host, a node can be slower than its peers for a moment. That warning stays in the heading for a minute. */
const HEADING_TIMEOUT_MS = 150_000;

describeInBrowser('the dashboard of a cluster', (browser) => {
  let cluster: ClusterProcess;

  before(async () => {
    cluster = await ClusterProcess.start(3);
  });
  after(() => cluster?.[Symbol.asyncDispose]());

  it('counts the commands that come through a proxy, as the proxy does, and names the large ones', async () => {
    await using proxy = await ProxyProcess.start(cluster.addresses);
    await using page = await browser().newPage();
    await page.goto(cluster.nodes[0]?.dashboard ?? '');
    const rate = page.locator('section', { hasText: 'Redis commands per second' }).locator('strong');
    const redis = new Redis({ host: '127.0.0.1', port: proxy.port, retryStrategy: null });
    while (!/[1-9]/.test(`${await rate.textContent()}`) || !/ops_per_sec:[1-9]/.test(await redis.info('stats'))) {
      await redis.incr('counter');
      await sleep(100);
    }
    const large = 'x'.repeat(300_000);
    await redis.set('report', large);
    await redis.get('report');
    await redis.hset('reports', 'first', large);
    redis.disconnect();
    await page.getByRole('link', { name: 'Slow log' }).click();
    for (const name of ['SET', 'GET', 'HSET'])
      await page
        .getByRole('grid', { name: 'Large' })
        .getByRole('gridcell', { name: `${name} redis`, exact: true })
        .waitFor();
  });

  it('shows the failure of the real off-site job, and then its copy', async function () {
    if (!existsSync('/usr/bin/rclone')) skip(this, 'requires rclone');
    const home = join(cluster.directory, 'job');
    await mkdir(home);
    await writeFile(join(home, 'holdfast'), `#!/bin/sh\nexec '${process.execPath}' '${command}' "$@" --timeout 2m`, {
      mode: 0o755,
    });
    await succeed('key', 'create', join(home, 'keys'));
    const remote = join(home, 'remote');
    const runJob = () =>
      runProgram(['sh', offsiteScript], {
        env: {
          PATH: `${home}:/usr/bin:/bin`,
          HOME: home,
          TMPDIR: home,
          HOLDFAST_NODE: cluster.addresses.join(),
          BACKUP_DIR: join(home, 'local'),
          BACKUP_KEY_FILE: join(home, 'keys'),
          BACKUP_REMOTE: remote,
        },
      });
    await using page = await browser().newPage();
    await page.goto(new URL('#/backups', cluster.nodes[1]?.dashboard).href);
    await page.getByText('No off-site job has reported.').waitFor();
    await runJob();
    await page.getByText(/^No copy was reported\. The last run failed: BACKUP_REMOTE must be/).waitFor();
    await mkdir(remote);
    const { code, stderr } = await runJob();
    assert.equal(code, 0, stderr);
    await page.getByText(/^The last copy is \d+ (s|min) old\.$/).waitFor();
  });

  it('shows the remaining nodes, also without a quorum and when its own node has died', async () => {
    const [n1, n2, n3] = cluster.nodes;
    const appToken = (await cluster.run('token', 'create', 'shop', '--role', 'app')).trim();
    const page = await browser().newPage();
    const heading = (name: string) =>
      page
        .getByRole('heading', { level: 1, name })
        .waitFor({ timeout: HEADING_TIMEOUT_MS })
        .catch(async () => assert.fail(`the heading is not "${name}":\n${await page.locator('body').innerText()}`));
    await page.goto(n1?.dashboard ?? '');
    await heading('Healthy: tolerates 1 node failure');
    // The same page, reported by another node.
    await page.getByRole('link', { name: 'n2' }).click();
    await page.getByText('reported by n2').waitFor();

    await n1?.kill();
    await heading('Available, but one more failure loses the quorum');
    await page.getByText(/^n1 \(.+\) has been down for/).waitFor();
    await n3?.kill();
    await heading('No quorum: reads and writes are unavailable');
    await page.getByRole('row', { name: /^n3 .+ down/ }).waitFor();
    await using unverified = await browser().newPage({ extraHTTPHeaders: { authorization: `Bearer ${appToken}` } });
    await unverified.goto(n2?.dashboard ?? '');
    await unverified.getByRole('heading', { level: 1, name: 'This node cannot reach a quorum' }).waitFor();

    await n2?.kill();
    await heading('n2 is not responding');
    await page.getByText(/The data below is \d+ s old/).waitFor();
    await page.getByRole('button', { name: `Copy: holdfast status --node ${n1?.address},${n3?.address}` }).waitFor();
    await page.close();
  });
});
