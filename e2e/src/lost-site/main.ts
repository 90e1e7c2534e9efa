/**
 * Follows docs/operating/backup.md and lost-site.md, while applications and their proxy keep running.
 *   npm run prove -- lost-site [SESSIONS]
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { cp, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { inParallel, sleep, until } from '../../../test-kit/src/waiting.ts';
import { Application } from '../applications/application.ts';
import { onHosts } from '../applications/hosts.ts';
import { stacks } from '../applications/stacks.ts';
import { NodeProcess } from '../cluster-process.ts';
import { Program } from '../program.ts';
import { ProxyProcess } from '../proxy-process.ts';
import { requires } from '../stress-tests/criteria.ts';
import { print, seconds } from '../stress-tests/output.ts';
import { BackupHost, blocksIn, bucketSettings, rclone } from './backup-host.ts';
import { Users } from './users.ts';

const sessions = Number(process.argv[2] ?? 100_000);
const addresses = ['127.0.0.1:7400', '127.0.0.1:7401', '127.0.0.1:7402'];
const rootSecret = randomBytes(32).toString('hex');
const applications = ['Express on node-redis 6', 'Express on ioredis 6', 'Django'] as const;
const takeBackup = 'systemctl start holdfast-backup';
const [listChains, restore, createTokens, resumeBackups] = blocksIn('lost-site.md', 'On hosts', 'sh');
const asOperator = 'export HOLDFAST_TOKEN_FILE=/etc/holdfast/token\n';

/** Three nodes and the files of the host that takes the backups, all below one directory. */
class Site implements AsyncDisposable {
  readonly host: BackupHost;
  readonly #nodes: readonly NodeProcess[];

  private constructor(host: BackupHost) {
    this.host = host;
    this.#nodes = addresses.map((_, index) => new NodeProcess(`n${index}`, join(host.directory, `n${index}`), []));
  }

  static async install(directory: string): Promise<Site> {
    const site = new Site(await BackupHost.install(directory));
    const tokenFile = join(site.host.settings, 'token');
    await writeFile(tokenFile, rootSecret, { mode: 0o600 });
    await site.host.configure(bucketSettings('127.0.0.1:9000'));
    const flags = ['--join', addresses.join(), '--expect', '3', '--token-file', tokenFile];
    await Promise.all(
      site.#nodes.map((node, index) => node.start(['--name', node.name, '--listen', `${addresses[index]}`, ...flags])),
    );
    return site;
  }

  /** Loses every disk. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#nodes.map((node) => node.kill()));
    await rm(this.host.directory, { recursive: true, force: true });
  }
}

async function filesIn(bucket: string): Promise<string[]> {
  return (await readdir(bucket, { recursive: true })).filter((name) => /\.(data|manifest)$/.test(name)).sort();
}

/** Kills the job and rclone in the middle of a data file. */
async function interruptUpload(host: BackupHost, bucket: string): Promise<void> {
  const manifests = async (): Promise<string[]> => (await filesIn(bucket)).filter((name) => name.endsWith('manifest'));
  const before = await manifests();
  const job = host.start(`RCLONE_BWLIMIT=16k ${takeBackup}`);
  await job.printed(/^bytes\s/m);
  await sleep(5_000);
  process.kill(-(job.pid ?? assert.fail()), 'SIGKILL');
  assert.equal(await job.ended(), 'SIGKILL', job.output);
  assert.deepEqual(await manifests(), before);
}

/** Takes backups under load, of which the last two fail. Returns the number of sessions that are certainly in the bucket. */
async function backUpUnderLoad(host: BackupHost, bucket: string, token: string): Promise<number> {
  await using client = new Client({ nodes: addresses, token, timeoutMs: 60_000 });
  let written = 0;
  const store = (index: number): Promise<unknown> =>
    client.store(`shop:${index}`, `${index} readable ${randomBytes(250).toString('hex')}`, { ttlMs: 3_600_000 });
  const storeMore = async (count: number): Promise<void> => {
    await inParallel(count, 128, (index) => store(written + index));
    written += count;
  };
  await storeMore(sessions);
  let isLoaded = true;
  const load = (async () => {
    for (; isLoaded; await sleep(100)) await storeMore(10);
  })();
  for (const block of blocksIn('backup.md', 'Back up off site', 'sh')) await host.run(block);
  let backedUp = 0;
  for (let run = 0; run < 3; run += 1) {
    backedUp = written;
    await host.run(takeBackup);
  }
  assert.equal((await filesIn(bucket)).length, 8);
  for (const name of await filesIn(bucket)) assert.ok(!(await readFile(join(bucket, name))).includes('readable'), name);
  isLoaded = false;
  await load;

  await storeMore(2_000);
  await interruptUpload(host, bucket);
  await rm(host.backups, { recursive: true });
  await interruptUpload(host, bucket);
  return backedUp;
}

async function assertRestored(token: string, count: number): Promise<void> {
  await using client = new Client({ nodes: addresses, token, timeoutMs: 60_000 });
  await inParallel(count, 256, async (index) => {
    assert.match(`${(await client.get(`shop:${index}`))?.data}`, new RegExp(`^${index} readable `));
  });
}

async function prove(directory: string): Promise<void> {
  const [served, vault] = [join(directory, 'served'), join(directory, 'vault')];
  const bucket = join(served, 'my-bucket');
  for (const path of [bucket, vault]) await mkdir(path, { recursive: true });
  const serve = [rclone, 'serve', 's3', served, '--addr', '127.0.0.1:9000', '--auth-key', 'ACCESS_KEY,SECRET_KEY'];
  await using server = new Program(serve, { env: { HOME: directory } });
  await server.printed(/Starting s3 server/);
  // These applications choose their own key prefixes, so the token covers the whole database.
  const declare = (block = ''): string =>
    block.replace('--prefix shop:', '--db 0').replace('shop-a.token', `${vault}/$&`);

  await using lost = await Site.install(join(directory, 'lost'));
  await lost.host.run(`umask 077; holdfast token generate shop-a > ${vault}/shop-a.token`);
  await lost.host.run(`${asOperator}holdfast quota set --db 0 --max-sessions 50000000\n${declare(createTokens)}`);
  const token = (await readFile(join(vault, 'shop-a.token'), 'utf8')).trim();
  await using _proxy = await ProxyProcess.start(addresses, ['--redis', '127.0.0.1:6379']);
  const crowds = new Map<string, Users>();
  for (const name of applications) {
    const setting = { directory, replacements: { TOKEN: token }, lifetimeS: 3_600 };
    crowds.set(name, await Users.logIn((await Application.start(stacks[name], 'proxy', setting)).site));
  }
  const backedUp = await backUpUnderLoad(lost.host, bucket, token);
  await cp(join(lost.host.settings, 'backup.keys'), join(vault, 'backup.keys'));
  const chains = await filesIn(bucket);
  await lost[Symbol.asyncDispose]();
  // Long enough for every request in progress to fail, and for the libraries to notice.
  await sleep(15_000);

  const startMs = performance.now();
  const tell = (what: string): void => print(`${seconds(performance.now() - startMs).padStart(8)}  ${what}`);
  await using site = await Site.install(join(directory, 'new'));
  await cp(join(vault, 'backup.keys'), join(site.host.settings, 'backup.keys'));
  tell('the new nodes serve');
  const listing = await site.host.run(`${listChains}`);
  const chain = /(\w+Z) .*\n$/.exec(listing)?.[1] ?? assert.fail(listing);
  const restored = await site.host.run(`${restore}`.replace(/\d{8}T\d{6}Z/, `${chain} --keep-logins`));
  const commands = `${listChains}${restore}`.trim().split(/[\n;|&]+/);
  assert.ok(commands.length <= 3, `the page needs ${commands.length} commands`);
  print(listing.trimEnd());
  tell(
    `${/^restored\s+(\d+)/m.exec(restored)?.[1]} sessions are downloaded and restored, with ${commands.length} commands`,
  );
  assert.match(await site.host.run(`${asOperator}holdfast quota list`), /50000000/);
  await site.host.run(asOperator + declare(createTokens));
  tell('the token is created');
  await until(
    'all users are served',
    async () => [...crowds.values()].every((users) => users.allServedSince(startMs)),
    90_000,
  );
  tell('every user is served again');
  for (const [name, { failed, loggedOut }] of crowds) {
    print(`${name}: ${failed} requests failed, ${loggedOut} found no session`);
    assert.equal(loggedOut, 0, name);
  }
  await assertRestored(token, backedUp);
  await site.host.run(`${resumeBackups}`);
  const resumed = await filesIn(bucket);
  assert.ok(resumed.length === chains.length + 2 && chains.every((name) => resumed.includes(name)), `${resumed}`);
  await site[Symbol.asyncDispose]();

  await using empty = await Site.install(join(directory, 'empty'));
  await empty.host.run(asOperator + declare(createTokens));
  await until('the wrong order shows', async () => [...crowds.values()].every((users) => users.loggedOut > 0), 90_000);
  print('control: a token that is created before the restore logs the users of every application out');
  for (const users of crowds.values()) await users[Symbol.asyncDispose]();
}

requires(process.getuid?.() === 0 && existsSync(rclone), 'root, and rclone from .ci/install-programs');
requires(Number.isInteger(sessions) && sessions > 0, 'a positive number of sessions');
await onHosts(['node', 'python'], async ({ directory }) => {
  await prove(directory);
  return true;
});
