/** The scenarios that lose data, and get it back. */
import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { inParallel, sleep, until } from '../../../test-kit/src/waiting.ts';
import type { Store } from '../containers/load.ts';
import { block, replaced } from '../containers/page.ts';
import { Program } from '../program.ts';
import { seconds } from '../stress-tests/output.ts';
import { fill, withinMemoryLimit } from './backup-memory.ts';
import { rclone } from './programs.ts';
import { assertSecured, createCertificate } from './security.ts';
import { assertLogoutIsFinal, installWithToken, untilRefused } from './tokens.ts';
import type { Workspace } from './workspace.ts';

const SESSIONS = 200;
const credentials = { REGION: 'eu-west-1', ACCESS_KEY: 'access', SECRET_KEY: 'secret' };

export const BACKUP_CLAIM = JSON.stringify({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'holdfast-backups' },
  spec: { accessModes: ['ReadWriteMany'], resources: { requests: { storage: '1Gi' } } },
});

/** Restores a scheduled backup and a copy, each into a cluster that has never seen the session. */
export async function sharedVolume(user: Workspace): Promise<string> {
  await user.run(block('Install'));
  await user.holdfast('store scheduled 1');
  await user.apply(BACKUP_CLAIM);
  await user.run(block('Back up to a shared volume'));
  await user.assertRolledOut();
  const hasBackup = async () => /"time": ?"/.test(await user.holdfast('status --json'));
  await until('a backup has been taken', hasBackup, 120_000, 2_000);
  await user.holdfast('store copied 2');
  await user.run(block('Back up to a shared volume', 1));
  await user.run(block('Restore'));
  const chain = (await user.run('kubectl exec holdfast-0 -- ls /backups | grep -v lost+found')).trim();

  await user.run(block('Stop and uninstall', 2));
  await user.run(block('Stop and uninstall', 3));
  assert.equal((await user.belongings()).length, 1, 'only the claim of the backups is left');
  const values = '--set backup.enabled=true,backup.existingClaim=holdfast-backups';
  await user.run(replaced(block('Install'), '--set', `${values} --set`));
  await user.run(block('Restore').replace(/^chain=.*/, `chain=${chain}`));
  assert.equal((await user.holdfast('get scheduled')).trim(), '1');
  await user.run(block('Restore', 1));
  assert.equal((await user.holdfast('get copied')).trim(), '2');
  return 'a scheduled backup and a copy were restored into a new cluster';
}

/** Loses two of three encrypted volumes. */
export async function lostQuorum(user: Workspace): Promise<string> {
  const step = (index: number) => {
    const commands = block('Recover from a lost quorum', index)
      .replace('exec -it', 'exec')
      .replace('--end-logins', '--keep-logins --keep-tokens');
    const withKeys = commands.replace('recover --data', 'recover --encryption-key-file /etc/holdfast-keys/keys --data');
    return user.run(withKeys, { SURVIVOR: 'holdfast-2' });
  };
  await user.run(replaced(block('Install'), '--set ', '--set encryption.enabled=true,'));
  await using load = await user.startProxyLoad();
  {
    // With one node down first, the survivor has every acknowledged write.
    using _ = await user.holdDown('holdfast-0');
    await load.check();
    using __ = await user.holdDown('holdfast-1');
    for (const pod of ['holdfast-0', 'holdfast-1']) await user.run(replaced(block('Lose a host'), 'holdfast-2', pod));
  }
  const lostAt = performance.now();
  assert.notEqual((await user.attempt('kubectl exec holdfast-2 -- holdfast count')).code, 0, 'there is no quorum');
  await step(0);
  assert.match(await step(1), /^survivor\s+holdfast-2 /m);
  await step(2);
  await step(3);
  const took = seconds(performance.now() - lostAt);
  await user.assertRolledOut();
  await load.check({ mayFail: true });
  await user.assertSidecarNeverRestarted();
  const before = await user.podIds();
  await user.run(replaced(block('Upgrade'), ' --set image.tag="$TAG"', ''));
  assert.deepEqual(await user.podIds(), before, 'Helm still manages the release');
  return `three voters again after ${took}; since then: ${await load.check()}`;
}

/** Reads a session until it is disposed of, and counts the outcomes. */
function keepReading(
  store: Store,
  key: string,
): AsyncDisposable & { counts: Record<'found' | 'missing' | 'failed', number> } {
  const counts = { found: 0, missing: 0, failed: 0 };
  let isOver = false;
  const reading = (async () => {
    for (; !isOver; await sleep(200)) {
      const outcome = await store.get(key).then(
        (value) => (value === null ? 'missing' : 'found'),
        () => 'failed' as const,
      );
      counts[outcome] += 1;
    }
  })();
  const stop = async () => {
    isOver = true;
    await reading;
    store.close();
  };
  return { counts, [Symbol.asyncDispose]: stop };
}

/** Serves a bucket from the user's directory `served`. Its variables are those of the page. */
async function serveBucket(user: Workspace): Promise<AsyncDisposable & { variables: Record<string, string> }> {
  const served = join(user.directory, 'served');
  await mkdir(join(served, 'my-bucket'), { recursive: true });
  const serve = [
    rclone,
    'serve',
    's3',
    served,
    '--addr',
    `${user.cluster.ownAddress}:0`,
    '--auth-key',
    'access,secret',
  ];
  const server = new Program(serve, { env: { HOME: user.directory } });
  const [, ENDPOINT = ''] = await server.printed(/Starting s3 server.*(http:[^\]\s]+)\//, 60_000);
  return { variables: { ...credentials, ENDPOINT }, [Symbol.asyncDispose]: () => server.kill() };
}

export async function failedBackup(user: Workspace): Promise<string> {
  await using bucket = await serveBucket(user);
  await user.run(block('Install'));
  await user.run(block('Back up off site') + block('Back up off site', 1), {
    ...bucket.variables,
    SECRET_KEY: 'wrong',
  });
  await user.write('offsite.yaml', block('Back up off site', 2));
  const startMs = performance.now();
  const { code, stdout } = await user.attempt(block('Back up off site', 3));
  assert.notEqual(code, 0);
  // A wait that timed out would end the script before it prints the log.
  assert.match(stdout, /error: cannot list the remote storage/);
  return `the page's commands showed the cause and failed after ${seconds(performance.now() - startMs)}`;
}

/** Backs up to a bucket, and then deletes the release with its volumes and Secrets, while the application keeps running. */
export async function lostSite(user: Workspace, fillers: number): Promise<string> {
  await using bucket = await serveBucket(user);
  const manifests = async () => (await user.run('find served -name "*.manifest"')).split('\n').filter(Boolean);

  await installWithToken(user);
  const pods = await user.podIds();
  const store = (await user.deployApplication())(await user.tokenIn('web-holdfast'));
  const save = (from: number) =>
    inParallel(SESSIONS / 2, 8, (index) => store.set(`shop:${from + index}`, `readable-${from + index}`));
  await save(0);
  await fill(user, fillers);
  await using reader = keepReading(store, 'shop:0');
  await user.run(block('Back up off site') + block('Back up off site', 1), bucket.variables);
  await user.write('offsite.yaml', block('Back up off site', 2));
  const [log, backupMemory] = await withinMemoryLimit(user, 'offsite-backup', block('Back up off site', 3));
  assert.match(log, /^uploaded \w+\/0001\.manifest$/m);
  assert.deepEqual(await user.podIds(), pods, 'no node restarts');

  await user.holdfast("policy set 'shop:sess:*'");
  await user.holdfast('quota set --prefix shop: --max-sessions 50000000');
  // The second half reaches the bucket only through a run that the CronJob starts.
  await save(SESSIONS / 2);
  const sinceMs = Date.now();
  await user.run(replaced(block('Upgrade'), 'image.tag="$TAG"', "'offsiteBackup.schedule=* * * * *'"));
  const hasRun = async () => {
    const path = `/apis/batch/v1/namespaces/${user.namespace}/cronjobs/holdfast-offsite-backup`;
    const { status } = await user.api.get<{ status: Record<string, string> }>(path);
    const [scheduledMs, succeededMs] = [
      Date.parse(status.lastScheduleTime ?? ''),
      Date.parse(status.lastSuccessfulTime ?? ''),
    ];
    return succeededMs >= scheduledMs && succeededMs > sinceMs;
  };
  await until('a scheduled run has succeeded', hasRun, 240_000, 1_000);
  assert.ok(
    (await manifests()).some((path) => path.endsWith('/0002.manifest')),
    'it is incremental',
  );
  assert.equal((await user.attempt('grep -r readable- served')).code, 1, 'the bucket is encrypted');
  assert.equal(reader.counts.failed, 0);
  const count = Number(await user.holdfast('count'));
  assert.ok(count >= fillers + SESSIONS);
  await user.run(block('On Kubernetes'));

  await user.run(block('Stop and uninstall', 2));
  await user.run('kubectl delete pvc,secret --all');
  const old = await manifests();
  const lostAt = performance.now();
  await user.run(
    block('Back up off site', 1) + block('Declare tokens').replace(/.*generate.*\n/, ''),
    bucket.variables,
  );
  await createCertificate(user);
  await user.run(block('On Kubernetes', 1));
  await untilRefused(store);
  assert.equal(await user.run('kubectl get cronjob --output name'), '');
  const CHAIN = /(\w+Z) .*\n$/.exec(await user.run(block('On Kubernetes', 2)))?.[1] ?? '';
  const restore = block('On Kubernetes', 3)
    .replace(/\d{8}T\d{6}Z/, CHAIN)
    .replace('--end-logins', '--keep-logins');
  const [, restoreMemory] = await withinMemoryLimit(user, 'restore', restore);
  assert.equal(Number(await user.holdfast('count')), count);
  const { found } = reader.counts;
  await untilRefused(store);
  await user.run(block('On Kubernetes', 4));
  await until('the application reads its session again', async () => reader.counts.found > found, 60_000);
  const took = seconds(performance.now() - lostAt);
  await inParallel(SESSIONS, 8, async (index) => assert.equal(await store.get(`shop:${index}`), `readable-${index}`));
  assert.match(await user.holdfast('quota list'), /shop:/);
  await assertLogoutIsFinal(store);
  await assertSecured(user);

  await until(
    'the backups resume',
    async () => (await manifests()).some((path) => !path.includes(CHAIN)),
    240_000,
    2_000,
  );
  assert.deepEqual((await manifests()).filter((path) => path.includes(CHAIN)).sort(), old.sort());
  assert.equal(await user.run('kubectl get deployment --output name'), 'deployment.apps/web\n');
  await user.assertSidecarNeverRestarted();
  assert.equal(reader.counts.missing, 0, 'the application was told that a session is missing');
  return `${count} sessions served again after ${took}; the backup used ${backupMemory} and the restore ${restoreMemory}; ${reader.counts.failed} reads failed, and none found its session missing`;
}
