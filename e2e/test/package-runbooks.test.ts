/** Runs the commands of docs/operating/session-runbooks.md against an Express application with its login package. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { skip } from '../../test-kit/src/skip.ts';
import { useTemporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { sleep } from '../../test-kit/src/waiting.ts';
import { command } from '../src/cluster-process.ts';
import type { App } from '../src/logins/app.ts';
import { Browser } from '../src/logins/browser.ts';
import { expressVariants } from '../src/logins/frameworks/express.ts';
import { Servers } from '../src/logins/servers.ts';
import { Site } from '../src/logins/site.ts';
import { prepareWorkspace } from '../src/logins/workspace.ts';
import { runProgram } from '../src/program.ts';

const page = readFileSync(new URL('../../docs/operating/session-runbooks.md', import.meta.url), 'utf8');
const blocks = new Map([...page.matchAll(/```sh ([\w-]+)\n(.*?)```/gs)].map(([, name, code]) => [name, code]));

describe('the runbooks, with an application that has a login package', () => {
  let servers: Servers;
  let site: Site;
  let app: App;
  const directory = useTemporaryDirectory('suite', async () => {
    await site?.[Symbol.asyncDispose]();
    await servers?.[Symbol.asyncDispose]();
  });

  before(async function () {
    if (process.platform !== 'linux') skip(this, 'the proxies need further loopback addresses');
    const framework = expressVariants['Express with Passport'] ?? assert.fail();
    servers = await Servers.start(1);
    site = new Site(framework, await prepareWorkspace(framework, directory, 'path', {}), servers);
    app = await (await site.spawn(() => ({ PREFIX: 'shop:' }))).listening();
  });
  beforeEach(() => servers.store.redis.flushall());

  /** The application keeps its records in database 1, and its sessions in database 0. */
  async function run(script: string | undefined, values = { user: '', time: '' }) {
    const lines = (script ?? assert.fail('the page has no such block'))
      .replaceAll('--db 5', '--db 1')
      .replaceAll('--user 42', `--user ${values.user}`)
      .replaceAll('2026-11-23T12:00:00Z', values.time);
    const holdfast = `holdfast() { '${process.execPath}' '${command}' "$@" --timeout 1m; }`;
    const env = { ...process.env, HOLDFAST_NODE: servers.store.cluster.addresses.join() };
    const result = await runProgram(['sh', '-ec', `${holdfast}\n${lines}`], { env });
    assert.equal(result.code, 0, result.stderr);
    return result;
  }

  /** A busy host can make `doctor` warn of other things. */
  async function doctorsTips(): Promise<unknown[]> {
    return JSON.parse((await run('holdfast doctor --json || [ $? = 10 ]')).stdout).suggestions;
  }

  it('end a stolen account without a warning, and explain the logout', async () => {
    const [ann, bob] = [await app.register(), await app.register('bob')];
    const [thief, bystander] = [await app.addDevice(ann), await app.addDevice(bob)];
    const values = { user: ann.id, time: '' };
    assert.equal((await run(blocks.get('users'))).stdout, '2\n2\n');
    const { stdout, stderr } = await run(blocks.get('stolen'), values);
    assert.deepEqual([stdout.endsWith('\n1\n'), stderr], [true, '']);
    assert.deepEqual([await app.user(thief), await app.user(bystander)], [null, bob.name]);
    assert.match((await run(blocks.get('stolen-again'), values)).stderr, /^warning: .*already logged out.*\n$/);
    assert.match((await run(blocks.get('history'), values)).stdout, /\trevoked\t/);
  });

  it('end the logins from before a leak, and no later one', async () => {
    const account = await app.register();
    const old = [await app.addDevice(account), await app.logIn(account)];
    await sleep(100);
    const time = new Date().toISOString();
    await sleep(100);
    const later = await app.addDevice(account);
    const { stdout, stderr } = await run(blocks.get('leaked'), { user: '', time });
    assert.deepEqual([stdout, stderr], ['2\n2\n', '']);
    assert.deepEqual(await Promise.all([...old, later].map((each) => app.user(each))), [null, null, account.name]);
  });

  it('gets no warning from doctor, or from a deletion in all databases', async () => {
    const account = await app.register();
    await app.addDevice(account);
    await app.call(new Browser(), 'keep/milk');
    assert.deepEqual(await doctorsTips(), []);
    assert.equal((await run(`holdfast delete --user ${account.id}`)).stderr, '');
  });

  it('gets both warnings without the package', async () => {
    const bare = await site.withoutPackage();
    const account = await bare.register();
    await bare.logIn(account);
    assert.equal((await doctorsTips()).length, 1);
    assert.match((await run(`! holdfast delete --user ${account.id}`)).stderr, /some sessions have no user/);
  });
});
