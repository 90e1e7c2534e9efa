/** The off-site job with a real node and S3 on loopback, as a Debian host runs it and as the chart does. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { cp, mkdir, readdir, symlink, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { nameOf } from '../../packages/backup/src/series-names.ts';
import { freePort } from '../../test-kit/src/free-port.ts';
import { skip } from '../../test-kit/src/skip.ts';
import { useTemporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { ClusterProcess, command, succeed } from '../src/cluster-process.ts';
import { bucketSettings, offsiteScript, rclone } from '../src/lost-site/backup-host.ts';
import { StrictBucket } from '../src/lost-site/strict-bucket.ts';
import { type CommandResult, Program, runProgram } from '../src/program.ts';

const [debianRclone, busybox] = ['/usr/bin/rclone', '/bin/busybox'];
const daysAgo = (days: number): string => nameOf(Date.now() - days * 86_400_000);

describe('off-site backups in a bucket', function () {
  this.timeout(600_000);
  const directory = useTemporaryDirectory();
  const [bin, local, served] = [join(directory, 'bin'), join(directory, 'local'), join(directory, 'served')];
  const [settings, keys] = [join(directory, 'backup.env'), join(directory, 'keys')];
  const bucket = join(served, 'my-bucket/holdfast');
  let cluster: ClusterProcess;

  before(async function () {
    if (![rclone, debianRclone, busybox].every(existsSync)) skip(this, 'requires both rclones and busybox');
    cluster = await ClusterProcess.start(1);
  });
  after(() => cluster?.[Symbol.asyncDispose]());

  async function install(isChart: boolean, endpoint: string): Promise<void> {
    for (const path of [bin, join(served, 'my-bucket')]) await mkdir(path, { recursive: true });
    if (isChart) await runProgram([busybox, '--install', '-s', bin]);
    await symlink(isChart ? rclone : debianRclone, join(bin, 'rclone'));
    await writeFile(join(bin, 'holdfast'), `#!/bin/sh\nexec '${process.execPath}' '${command}' "$@" --timeout 2m`, {
      mode: 0o755,
    });
    await succeed('key', 'create', keys);
    const own = `BACKUP_DIR=${local}\nBACKUP_KEY_FILE=${keys}\nHOLDFAST_NODE=${cluster.addresses}\n`;
    await writeFile(settings, bucketSettings(endpoint) + own);
  }

  /** Nothing is inherited, so that rclone finds no other configuration, credentials or proxy. */
  function script(words: string, variables: NodeJS.ProcessEnv = {}): Promise<CommandResult> {
    const env = { PATH: `${bin}:/usr/bin:/bin`, HOME: directory, TMPDIR: directory, BACKUP_SETTINGS: settings };
    const once = { RCLONE_RETRIES: '1', RCLONE_LOW_LEVEL_RETRIES: '1' };
    return runProgram(['sh', offsiteScript, ...words.split(' ').filter(Boolean)], {
      env: { ...env, ...once, ...variables },
    });
  }

  async function expectExit(code: number, result: Promise<CommandResult>): Promise<string> {
    const { code: actual, stdout, stderr } = await result;
    assert.equal(actual, code, stdout + stderr);
    return stdout + stderr;
  }

  async function job(isChart: boolean, variables: NodeJS.ProcessEnv = {}): Promise<CommandResult> {
    if (!isChart) return script('', variables);
    for (const stage of ['take', 'copy']) await expectExit(0, script(`stage ${stage}`, variables));
    return script('stage report 3h', variables);
  }

  async function backupsCheck(client: Client): Promise<string> {
    const { checks } = (await client.execute<'overview'>({ type: 'overview' })).overview;
    const { summary, findings } = checks?.find(({ name }) => name === 'backups') ?? assert.fail();
    return [summary, ...findings.map(({ code, text }) => `${code}: ${text}`)].join('\n');
  }

  for (const [isChart, isStrict] of [
    [false, false],
    [false, true],
    [true, false],
    [true, true],
  ] as const) {
    const setup = `${isChart ? "the chart's" : "Debian's"} rclone and ${isStrict ? 'a strict bucket' : 'rclone serve s3'}`;

    it(`are reported, repaired, expired, listed and restored with ${setup}`, async () => {
      const address = `127.0.0.1:${await freePort()}`;
      using strict = new StrictBucket(address, join(served, 'my-bucket'));
      await install(isChart, isStrict ? await strict.listen() : address);
      // The cache expires before the next client has started. With 0, the server can spin and stall requests for minutes.
      const flags = ['--addr', address, '--auth-key', 'ACCESS_KEY,SECRET_KEY', '--dir-cache-time', '10ms'];
      await using server = new Program([rclone, 'serve', 's3', served, ...flags], { env: { HOME: directory } });
      await server.printed(/Starting s3 server/);
      await using client = new Client({ nodes: cluster.addresses, timeoutMs: 60_000 });
      await client.execute({ type: 'backup-report', copyAgeMs: null, problem: null, staleAfterMs: null });
      await client.store('s1', setup);

      await expectExit(1, job(isChart, isStrict ? { RCLONE_S3_REGION: '' } : { RCLONE_S3_SECRET_ACCESS_KEY: 'wrong' }));
      assert.match(
        await backupsCheck(client),
        /^no scheduled backup reported\noffsite-backup-failed: .*region and credentials/,
      );

      const [chain = ''] = await readdir(local);
      const [expired, needed] = [daysAgo(50), daysAgo(40)];
      for (const name of [expired, needed, chain])
        await cp(join(local, chain), join(bucket, name), { recursive: true });
      await truncate(join(bucket, chain, '0001.data'), 10);
      strict.refused.length = 0;
      await expectExit(0, job(isChart));
      assert.match(await backupsCheck(client), /^last off-site copy \d+ \w+ ago$/);

      const { clusterId } = await client.execute<'status'>({ type: 'status' });
      const rows = (await expectExit(0, script('list')))
        .trim()
        .split('\n')
        .slice(1)
        .map((row) => row.split(/ +/));
      assert.deepEqual(
        rows.map(([name, , ...rest]) => [name, ...rest]),
        [needed, chain].map((name) => [name, '1', clusterId]),
      );
      assert.ok(Math.abs(Date.parse(rows[1]?.[1] ?? '') - Date.now()) < 600_000, `${rows}`);
      await client.store('s1', 'changed');
      await expectExit(0, script(`restore ${chain} --replace --yes`));
      assert.equal((await client.get('s1'))?.data, setup);
      assert.deepEqual(strict.refused, []);
      if (!isStrict) return;

      strict.denied = /^HEAD .*manifest$/;
      assert.match(await expectExit(1, script('copy')), /cannot read \w+\/0002.manifest/);
      assert.ok(existsSync(join(local, chain)));
    });
  }
});
