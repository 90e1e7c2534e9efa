/** Policies that would do harm in silence: on an application that reuses IDs, and on a job queue. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { cache, install } from '../applications/install.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { Program } from '../program.ts';
import { ProxyProcess } from '../proxy-process.ts';
import { print } from '../stress-tests/output.ts';
import { adviceIn, paste, policyFindings } from './operator.ts';
import { logIn, type Shop, startShop, whileLoggingIn } from './shop.ts';

const LOGIN_GAP_MS = 20_000;
const ORDINARY_MS = 40_000;
const SLOW_REQUEST_MS = 35_000;

export async function proveWrongPolicies(jobs: number): Promise<void> {
  await install(['node']);
  await using cluster = await ClusterProcess.start(3);
  await using proxy = await ProxyProcess.start(cluster.addresses);
  await using shop = await startShop(proxy.port);
  await paste(cluster, "holdfast policy set 'sess:*' --touch-after 1%");
  await logOutBesideRequests(cluster, shop);
  await adoptDeadId(cluster, shop);
  await paste(cluster, "holdfast policy set '*' && holdfast policy remove 'sess:*'");
  await whileLoggingIn(shop, () => coverQueue(cluster, proxy, jobs));
}

function policyLines({ nodes }: ClusterProcess): string[] {
  return nodes.flatMap(({ stderr }) => stderr.split('\n').filter((line) => line.includes('The policy for')));
}

async function logOutBesideRequests(cluster: ClusterProcess, shop: Shop): Promise<void> {
  const logOutDuring = async (pausesMs: readonly number[]): Promise<void> => {
    const browser = await logIn(shop, 'ann');
    const requests = pausesMs.map((pauseMs) => browser.get(`/visit/${pauseMs}`));
    await sleep(100);
    await browser.get('/logout');
    await Promise.all(requests);
    assert.equal((await browser.get('/user')).body, null);
  };
  const busyMs = [200, 300, 400, 1_000];
  const withUpload = logOutDuring([...busyMs, SLOW_REQUEST_MS]);
  let logouts = 1;
  for (const endMs = performance.now() + ORDINARY_MS; performance.now() < endMs; logouts += 1)
    await logOutDuring(busyMs);
  await withUpload;
  const [{ droppedTotal }] = JSON.parse(await paste(cluster, 'holdfast policy list --json')).items;
  assert.ok(droppedTotal >= logouts, `only ${droppedTotal} writes were dropped`);
  assert.deepEqual([await policyFindings(cluster), policyLines(cluster)], [[], []]);
  print(`${logouts} logouts beside busy requests: ${droppedTotal} writes were dropped, without a warning`);
}

async function adoptDeadId(cluster: ClusterProcess, shop: Shop): Promise<void> {
  const browser = await logIn(shop, 'bob');
  const [{ id }] = JSON.parse(await paste(cluster, 'holdfast list --user bob --json')).items;
  await paste(cluster, `holdfast delete '${id}'`);
  const tryLogin = async (): Promise<unknown> => {
    assert.equal((await browser.get('/adopting-login/bob')).status, 200);
    return (await browser.get('/user')).body;
  };
  for (const pauseMs of [0, LOGIN_GAP_MS, LOGIN_GAP_MS]) {
    await sleep(pauseMs);
    assert.equal(await tryLogin(), null);
  }
  await until('every node logs it', async () => policyLines(cluster).length === cluster.nodes.length, 30_000);
  const [finding] = await policyFindings(cluster);
  const remedy = finding?.command ?? assert.fail('doctor names no remedy');
  for (const line of policyLines(cluster)) assert.ok(line.includes(remedy) && !line.includes(id), line);
  print(`after three failed logins, doctor says: ${finding?.text} ${remedy}\nthe log says: ${policyLines(cluster)[0]}`);
  await whileLoggingIn(shop, () => paste(cluster, remedy));
  assert.deepEqual([await tryLogin(), await policyFindings(cluster)], ['bob', []]);
  print('after that remedy, the user logs in, and doctor no longer warns');
}

async function coverQueue(cluster: ClusterProcess, proxy: ProxyProcess, jobs: number): Promise<void> {
  await using queue = new Program([process.execPath, join(cache, 'policy-queue.mjs'), `${proxy.port}`, `${jobs}`]);
  const numbersAfter = (word: string): string[] =>
    [...queue.stdout.matchAll(new RegExp(`^${word} (\\d+)`, 'gm'))].map(([, number = '']) => number);
  const lost = (): string[] => numbersAfter('added').filter((job) => !numbersAfter('ran').includes(job));
  await queue.printed(/^round over$/m, 120_000);
  const [added, refused] = [numbersAfter('added').length, numbersAfter('refused').length];
  print(`BullMQ under *: ${added} jobs were acknowledged, ${refused} refused, and ${lost().length} have not run`);
  assert.match(queue.stdout, /^refused \d+ .*stays deleted under the policy "\*"/m);
  assert.match(await paste(cluster, "holdfast policy set '*'"), /lists, sets, sorted sets or streams match/);

  await paste(cluster, adviceIn(await paste(cluster, "holdfast policy set 'sess:*'"), /"\*" overlaps/));
  queue.child.stdin.write('\n');
  await queue.until(() => numbersAfter('added').length === added + jobs && lost().length === 0, 120_000);
  print(`with the narrower pattern, ${jobs} more were acknowledged, and every acknowledged job has run`);
}
