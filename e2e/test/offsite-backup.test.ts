/** deploy/holdfast-offsite-backup, with a directory as the remote storage. offsite-bucket.test.ts has a real node and S3. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { chmod, chown, mkdir, readdir, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { nameOf } from '../../packages/backup/src/series-names.ts';
import { hasPromtool } from '../../test-kit/src/promtool.ts';
import { Scrapes } from '../../test-kit/src/scrapes.ts';
import { skip } from '../../test-kit/src/skip.ts';
import { useTemporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { offsiteScript, rclone } from '../src/lost-site/backup-host.ts';
import { type CommandResult, runProgram } from '../src/program.ts';

describe('the off-site backup job', () => {
  const directory = useTemporaryDirectory();
  const [local, remote, bin] = [join(directory, 'local copy'), join(directory, 'remote'), join(directory, 'bin')];
  const settings = join(directory, 'backup.env');
  const nowMs = Date.now();
  const daysAgo = (days: number): string => nameOf(nowMs - days * 86_400_000);

  beforeEach(async function () {
    if (!existsSync(rclone)) skip(this, 'requires rclone');
    for (const path of [local, remote, bin]) await mkdir(path, { recursive: true });
    const failing = `case "$1 $*" in copyto*"\${REFUSED:-nothing}" | "\${REFUSED:-nothing} "*) exit 5 ;; esac\nexec '${rclone}' "$@"`;
    await writeFile(join(bin, 'rclone'), `#!/bin/sh\n${failing}\n`, { mode: 0o755 });
    // It fails every report, as with nodes that are too old for one.
    const holdfast = `[ "$2" != report ] || { printf '%s\\n' "$*"; exit 2; }\nexit "$CREATE_STATUS"`;
    await writeFile(join(bin, 'holdfast'), `#!/bin/sh\n${holdfast}\n`, { mode: 0o755 });
  });

  function run(words: readonly string[], variables: NodeJS.ProcessEnv = {}): Promise<CommandResult> {
    const env = { PATH: `${bin}:/usr/bin:/bin`, HOME: directory, BACKUP_DIR: local, BACKUP_REMOTE: remote };
    return runProgram(['sh', offsiteScript, ...words], {
      env: { ...env, TMPDIR: directory, BACKUP_SETTINGS: settings, CREATE_STATUS: '0', ...variables },
    });
  }

  /** Runs the job with the copy of its settings file that systemd provides. */
  async function runWithCopy(lines: string, variables: NodeJS.ProcessEnv = {}): Promise<CommandResult> {
    await writeFile(join(directory, 'checked-settings'), lines);
    return run([], { ...variables, CREDENTIALS_DIRECTORY: directory });
  }

  async function addChain(
    parent: string,
    name: string,
    files = ['0001.data', '0001.manifest'],
    logTimeMs = nowMs,
  ): Promise<void> {
    await mkdir(join(parent, name), { recursive: true });
    const manifest = JSON.stringify(
      { logTimeMs, bytes: 4, sha256: createHash('sha256').update('data').digest('hex') },
      null,
      2,
    );
    for (const file of files) await writeFile(join(parent, name, file), file.endsWith('manifest') ? manifest : 'data');
  }

  it("reads the same whatever rclone's settings for output are", async () => {
    const chain = daysAgo(0);
    await addChain(local, chain);
    await run(['copy']);
    const settings = 'PROGRESS=true LOG_FILE=/dev/stdout DUMP=filters OFFSET=1 DISCARD=true ABSOLUTE=true CSV=true';
    for (const [name, value] of settings.split(' ').map((setting) => setting.split('='))) {
      const { code, stdout, stderr } = await run(['copy'], { [`RCLONE_${name}`]: value, RCLONE_VERBOSE: '2' });
      assert.deepEqual([code, stdout], [0, ''], `${name}: ${stderr}`);
    }
  });

  it("does not let rclone's filters hide files, or a dry run pass for a copy", async () => {
    const chain = daysAgo(0);
    await addChain(local, chain);
    const dry = await run(['copy'], { RCLONE_DRY_RUN: 'true' });
    assert.deepEqual([dry.code, dry.stdout], [2, '']);
    assert.match(dry.stderr, /RCLONE_DRY_RUN/);
    const { code, stderr } = await run(['copy'], { RCLONE_MIN_SIZE: '10B', RCLONE_DRY_RUN: 'false' });
    assert.equal(code, 0, stderr);
    assert.match(stderr, /RCLONE_MIN_SIZE.*no old chain is removed/);
    assert.deepEqual(await readdir(join(remote, chain)), ['0001.data', '0001.manifest']);
  });

  it('uploads complete parts in order, stops at the first failure, and continues there', async () => {
    const [chain, links] = [
      daysAgo(0),
      ['0001', '0002', '0003'].flatMap((part) => [`${part}.data`, `${part}.manifest`]),
    ];
    await addChain(local, chain, [...links, '0004.data', 'LOCK']);
    assert.equal((await run(['copy'], { REFUSED: '0002.data' })).code, 5);
    assert.deepEqual(await readdir(join(remote, chain)), links.slice(0, 2));
    await writeFile(join(remote, chain, '0002.data'), 'cut');
    const { stdout } = await run(['copy']);
    assert.equal(
      stdout,
      links
        .slice(2)
        .map((file) => `uploaded ${chain}/${file}\n`)
        .join(''),
    );
    assert.deepEqual(await readdir(join(remote, chain)), links);
  });

  it('never replaces an uploaded part, and copies no chain but the current one', async () => {
    const [old, current, ahead] = [daysAgo(1), daysAgo(0), daysAgo(-1)];
    for (const chain of [old, current, ahead]) await addChain(local, chain);
    await addChain(remote, current);
    await writeFile(join(local, current, '0001.data'), 'damaged here');
    const { code, stdout } = await run(['copy']);
    assert.deepEqual([code, stdout, await readdir(remote)], [0, '', [current]]);
  });

  it('uploads a part again if the bucket has lost its data', async () => {
    const chain = daysAgo(0);
    await addChain(local, chain);
    await addChain(remote, chain, ['0001.manifest']);
    assert.equal((await run(['copy'])).code, 0);
    assert.deepEqual(await readdir(join(remote, chain)), ['0001.data', '0001.manifest']);
  });

  it('gives up a chain that differs from its remote copy, and refuses an unencrypted one', async () => {
    const chain = daysAgo(0);
    await addChain(remote, chain);
    await addChain(local, chain, ['0001.data', '0002.data', '0002.manifest']);
    await writeFile(join(local, chain, '0001.manifest'), 'holdfast backup 1 HASH -\n{}');
    assert.match((await run(['copy'])).stderr, /is not encrypted/);
    await writeFile(join(local, chain, '0001.manifest'), '0001.Manifest');
    assert.match((await run(['copy'])).stderr, /differs from its remote copy/);
    assert.deepEqual(await readdir(local), [`${chain}.diverged`]);
    assert.deepEqual(await readdir(join(remote, chain)), ['0001.data', '0001.manifest']);
  });

  it('removes only chains that have a complete successor of enough age, and none after a failure', async () => {
    const [needed, unfinished, current] = [daysAgo(70), daysAgo(40), daysAgo(0)];
    for (const chain of [daysAgo(90), daysAgo(80), needed, 'other']) await addChain(remote, chain);
    await addChain(remote, unfinished, ['0001.data']);
    const before = await readdir(remote);
    assert.match((await run(['copy'])).stderr, /there is no backup below/);
    await addChain(local, current);
    assert.equal((await run(['copy'], { REFUSED: '0001.data' })).code, 5);
    assert.deepEqual(await readdir(remote), before);
    assert.doesNotMatch((await run(['copy'], { BACKUP_KEEP_DAYS: '0' })).stdout, /removed/);
    assert.equal((await run(['copy'])).code, 0);
    assert.deepEqual(await readdir(remote), [needed, unfinished, current, 'other']);
  });

  it('does not count a truncated full backup as a successor', async () => {
    const [intact, current] = [daysAgo(70), daysAgo(0)];
    const truncated = [
      [daysAgo(60), '0001.manifest', 0],
      [daysAgo(50), '0001.manifest', 60],
      [daysAgo(40), '0001.data', 2],
    ] as const;
    for (const chain of [daysAgo(80), intact]) await addChain(remote, chain);
    for (const [chain, file, size] of truncated) {
      await addChain(remote, chain);
      await truncate(join(remote, chain, file), size);
    }
    await addChain(local, current);
    const unreadable = await run(['copy'], { REFUSED: 'cat' });
    assert.deepEqual([unreadable.code, (await readdir(remote)).length], [0, 6]);
    assert.match(unreadable.stderr, /is incomplete or unreadable/);
    assert.equal((await run(['copy'])).code, 0);
    assert.deepEqual(await readdir(remote), [intact, ...truncated.map(([chain]) => chain), current]);
  });

  it("removes no chain early if the host's clock is ahead of the cluster's", async () => {
    const chains = [daysAgo(410), daysAgo(380), daysAgo(370), daysAgo(366)];
    for (const chain of [daysAgo(420), ...chains]) await addChain(remote, chain);
    await addChain(local, daysAgo(0), undefined, nowMs - 365 * 86_400_000);
    assert.equal((await run(['copy'])).code, 0);
    assert.deepEqual(await readdir(remote), [...chains, daysAgo(0)]);
  });

  it('repairs a truncated file, but only from an intact one', async () => {
    const chain = daysAgo(0);
    for (const parent of [local, remote]) await addChain(parent, chain);
    for (const [file, size] of [
      ['0001.manifest', 0],
      ['0001.manifest', 20],
      ['0001.data', 2],
    ] as const) {
      await truncate(join(remote, chain, file), size);
      assert.match((await run(['copy'])).stderr, /is uploaded again/);
      assert.deepEqual(await readFile(join(remote, chain, file)), await readFile(join(local, chain, file)));
    }
    await truncate(join(remote, chain, '0001.manifest'));
    await writeFile(join(local, chain, '0001.data'), 'dat?');
    assert.match((await run(['copy'])).stderr, /damaged both here and/);
    assert.equal(await readFile(join(remote, chain, '0001.data'), 'utf8'), 'data');
  });

  it('records and reports the copy even if an old chain cannot be removed', async () => {
    for (const days of [50, 40]) await addChain(remote, daysAgo(days));
    await addChain(local, daysAgo(0));
    const { code, stdout } = await run([], { REFUSED: 'delete' });
    assert.equal(code, 1);
    assert.match(stdout, /report --copied=\d+s --failed=the backup was copied, but .* --stale-after=3h/);
    assert.match(await readFile(join(local, 'offsite.prom'), 'utf8'), /timestamp_seconds \d{10}/);
  });

  it('reports a wrong setting, and a failed backup from the last stage', async () => {
    assert.match((await run([], { BACKUP_STALE_HOURS: '3h' })).stdout, /report --failed=BACKUP_STALE_HOURS is not/);
    await addChain(local, daysAgo(0));
    for (const stage of ['take', 'copy']) assert.equal((await run(['stage', stage], { CREATE_STATUS: '6' })).code, 0);
    const { code, stdout } = await run(['stage', 'report', '2h']);
    assert.deepEqual([code, stdout], [6, 'backup report --failed=no backup could be taken --stale-after=2h\n']);
    assert.deepEqual(await readdir(remote), []);
  });

  it('reads its settings as systemd does, and warns of a comment in a value', async () => {
    for (const [written, value] of [
      ['/none  # production \r', '/none  # production'],
      [' "/a \\"b\\" \\c " ', '/a "b" \\c '],
      ["'/a\\b\nc'", '/a\\b\nc'],
      ["/it's$(echo x)&`y`\\\nz\\ ", "/it's$(echo x)&`y`z "],
    ] as const) {
      await writeFile(settings, `BACKUP_REMOTE=/earlier\n BACKUP_REMOTE =${written}\n#BACKUP_REMOTE=/comment`);
      const { stderr } = await run(['list'], { BACKUP_REMOTE: undefined });
      assert.ok(stderr.endsWith(`and create ${value}\n`), stderr);
      assert.equal(stderr.includes('warning: the # in BACKUP_REMOTE'), value.includes('#'));
    }
  });

  it('downloads only a chain that exists, into an empty directory, and lists no backup as an error', async () => {
    assert.match((await run(['list'])).stderr, /error: the remote storage has no backup/);
    const chain = daysAgo(0);
    await addChain(remote, chain);
    assert.match((await run(['list'])).stdout, /Z +unreadable/);
    for (const words of [
      ['', local],
      ['..', local],
      [chain, ''],
      [chain, bin],
    ])
      assert.equal((await run(['download', ...words])).code, 2, `${words}`);
    assert.match((await run(['restore'])).stderr, /name the chain/);
    assert.equal((await run(['download', chain, local])).code, 0);
    assert.deepEqual(await readdir(local), ['0001.data', '0001.manifest']);
  });

  it("gives its files the directory's owner when root runs it, even if it fails", async function () {
    if (process.getuid?.() !== 0) skip(this, 'requires root');
    await chown(local, 1_234, 1_234);
    await addChain(local, daysAgo(0));
    await run([], { CREATE_STATUS: '6' });
    for (const name of await readdir(local, { recursive: true }))
      assert.equal((await stat(join(local, name))).uid, 1_234, name);
  });

  it('reports a misspelled setting, and still copies the backup', async () => {
    await addChain(local, daysAgo(0));
    const { code, stdout } = await run([], { BACKUP_KEEP_DAY: '365' });
    assert.equal(code, 0);
    assert.match(stdout, /--copied=.* --failed=.*BACKUP_KEEP_DAY is not a known setting/);
  });

  /** Adds a current chain, and an old one that the default settings remove. Returns the old one's path. */
  async function addExpiredChain(): Promise<string> {
    for (const days of [50, 40, 0]) await addChain(remote, daysAgo(days));
    await addChain(local, daysAgo(0));
    return join(remote, daysAgo(50));
  }

  for (const [lines, cause] of [
    ['\ufeff# comment\r\n\r\n; comment\r\n  BACKUP_KEEP_DAYS = "0" \r', undefined],
    ['# comment\r\nexport BACKUP_KEEP_DAYS=0', 'line 2 of the settings file begins with export'],
    ['\ufeffBACKUP_KEEP_DAYS=0', 'byte order mark'],
    ['BACKUP_KEEP_DAYS: 0', 'NAME=VALUE'],
    ['backup_keep_days=0', 'unknown name backup_keep_days'],
    ['BACKUP_KEEP_DAY=0', 'BACKUP_KEEP_DAY is not a known setting'],
    ['BACKUP_KEEP_DAYS=', 'empty'],
    ['BACKUP_KEEP_DAYS=0\nBACKUP_KEEP_DAYS=30', 'a second time'],
    ['PASSWORD=secret\\\nBACKUP_KEEP_DAYS=0', 'inside its value'],
    ['PASSWORD="secret\nBACKUP_KEEP_DAYS=0', 'not closed'],
  ] as const) {
    it(`removes no chain with the settings ${JSON.stringify(lines)}`, async () => {
      const expired = await addExpiredChain();
      await writeFile(settings, `BACKUP_REMOTE=${remote}\n`.replace(cause === 'not closed' ? /$/ : /^/, `${lines}\n`));
      const { code, stdout, stderr } = await run([], { BACKUP_REMOTE: undefined });
      assert.deepEqual([code, existsSync(expired)], [0, true], stderr);
      assert.match(stdout, new RegExp(`--copied=\\d+s ${cause ? `--failed=.*${cause}` : '--stale-after'}`));
      assert.doesNotMatch(stdout + stderr, /secret/);
    });
  }

  it('checks the settings file that systemd has read, and the variables of a pod', async () => {
    const expired = await addExpiredChain();
    for (const lines of ['\nexport BACKUP_KEEP_DAYS=0', '# comment \\\nBACKUP_KEEP_DAYS=0'])
      assert.match((await runWithCopy(lines)).stdout, /--failed=.*line 2/);
    await run(['stage', 'take']);
    await run(['stage', 'copy'], { BACKUP_KEEP_DAY: '0' });
    assert.match((await run(['stage', 'report', '2h'])).stdout, /--failed=.*BACKUP_KEEP_DAY is not/);
    assert.ok(existsSync(expired));
    assert.doesNotMatch((await runWithCopy(`BACKUP_REMOTE=${remote}`)).stdout, /--failed/);
    assert.ok(!existsSync(expired));
  });

  it('removes no chain by default if its unit has read settings that it cannot check', async () => {
    const expired = await addExpiredChain();
    const unit = { STATE_DIRECTORY: '/var/lib/holdfast-backups' };
    for (const { stdout } of [await run([], unit), await runWithCopy('\n', unit)])
      assert.match(stdout, /--failed=.*BACKUP_KEEP_DAYS is not set/);
    assert.ok(existsSync(expired));
    assert.match((await run([], { ...unit, BACKUP_KEEP_DAYS: '30' })).stdout, /^removed/m);
    await addExpiredChain();
    assert.match((await runWithCopy(`BACKUP_REMOTE=${remote}`, unit)).stdout, /^removed/m);
  });

  it("refuses its unit's temporary directories, and reports a copy that stays on the host's volume", async () => {
    const unit = { STATE_DIRECTORY: local, BACKUP_KEEP_DAYS: '0' };
    for (const BACKUP_REMOTE of ['/tmp', '/var/tmp/'])
      assert.match((await run([], { ...unit, BACKUP_REMOTE })).stderr, /error: BACKUP_REMOTE is a temporary/);
    await addChain(local, daysAgo(0));
    const { code, stdout } = await run([], unit);
    assert.equal(code, 0);
    assert.match(stdout, /--copied=.* --failed=.*same volume/);
  });

  it("points to the server's root if a remote without a path has no backup", async () => {
    await writeFile(join(bin, 'rclone'), '#!/bin/sh\n');
    assert.match((await run(['list'], { BACKUP_REMOTE: 'box:' })).stderr, /add a slash/);
    assert.doesNotMatch((await run(['list'], { BACKUP_REMOTE: 'box:/' })).stderr, /add a slash/);
  });

  it('works at the root of a volume, whose lost+found it cannot read', async function () {
    if (process.getuid?.() === 0) {
      const limited = 'setpriv --bounding-set=-dac_override,-dac_read_search';
      if ((await runProgram(['sh', '-c', `${limited} true`])).code !== 0) skip(this, 'requires setpriv');
      await writeFile(join(bin, 'rclone'), `#!/bin/sh\nexec ${limited} '${rclone}' "$@"\n`);
    }
    const drill = join(directory, 'drill');
    const unreadable = [local, remote, drill].map((root) => join(root, 'lost+found'));
    await mkdir(drill);
    for (const path of unreadable) await mkdir(path, { mode: 0 });
    await addChain(local, daysAgo(0));
    const results = [await run(['copy']), await run(['download', daysAgo(0), drill])];
    for (const path of unreadable) await chmod(path, 0o700);
    for (const { code, stderr } of results) assert.equal(code, 0, stderr);
    assert.deepEqual(await readdir(drill), ['0001.data', '0001.manifest', 'lost+found']);
  });

  it("passes rclone's remotes and connection strings on with their meaning", async () => {
    await writeFile(join(bin, 'rclone'), '#!/bin/sh\nfor last; do :; done\necho "$last" >&2\n');
    for (const [name, suffix] of [
      ['box:', ''],
      ['box:/', ''],
      ['box:backups', '/'],
      [':sftp,host=box:', ''],
      [":s3,endpoint='http://localhost:9000':bucket", '/'],
      [':webdav,url="http://localhost":', ''],
    ] as const)
      assert.equal((await run(['list'], { BACKUP_REMOTE: name })).stderr.split('\n')[0], name + suffix);
  });

  it('refuses wrong settings', async () => {
    await addChain(local, daysAgo(0));
    for (const [name, value] of [
      ['BACKUP_REMOTE', ''],
      ['BACKUP_REMOTE', 'my-bucket/holdfast'],
      ['BACKUP_REMOTE', 's3://my-bucket'],
      ['BACKUP_REMOTE', join(directory, 'not mounted')],
      ['BACKUP_REMOTE', local],
      ['BACKUP_KEEP_DAYS', '30d'],
      ['BACKUP_KEEP_DAYS', '-1'],
      ['BACKUP_STALE_HOURS', '1.5'],
    ] as const) {
      const { code, stderr } = await run(['copy'], { [name]: value });
      assert.ok(code === 2 && stderr.startsWith(`error: ${name} `), `${value}: ${stderr}`);
    }
  });

  it('raises the alert if it has never succeeded, or not for three hours', async function () {
    if (!hasPromtool()) skip(this, 'requires promtool');
    const metrics = join(local, 'offsite.prom');
    /** The rules' clock starts at 0, so a success is moved to the end of its first hour. */
    const assertFiring = async (hours: number, isFiring: boolean): Promise<void> => {
      const page = (await readFile(metrics, 'utf8')).replace(/ \d{10}$/m, ' 3600');
      const scrapes = new Scrapes(300);
      for (let scrape = 0; scrape <= hours * 12; scrape += 1) scrapes.add({ n1: page }, () => 'node');
      const offsite = isFiring ? [['HoldfastOffsiteBackupOld', { instance: 'n1' }] as const] : [];
      assert.equal(scrapes.difference([['HoldfastAbsent'], ...offsite]), undefined);
    };
    await addChain(local, daysAgo(0));
    assert.equal((await run([], { CREATE_STATUS: '6' })).code, 6);
    await assertFiring(3.5, true);
    assert.equal((await run([], { CREATE_STATUS: '0' })).code, 0);
    await rm(join(remote, daysAgo(0)), { recursive: true });
    const recorded = await readFile(metrics, 'utf8');
    assert.equal((await run([], { CREATE_STATUS: '0', REFUSED: '0001.manifest' })).code, 5);
    assert.equal(await readFile(metrics, 'utf8'), recorded);
    await assertFiring(3.5, false);
    await assertFiring(4.5, true);
  });
});
