// Uses the archive and the packages that `main.ts` has put into /srv of the Debian root in the first argument.
import assert from 'node:assert/strict';
import { readlink } from 'node:fs/promises';
import { Redis } from 'ioredis';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { Program } from '../program.ts';
import { DebianRoot, hosts } from './debian-root.ts';
import { installCertificate, newSecret, rotateAll } from './rotations.ts';

const WAIT_MS = 120_000;
const LOAD_CLIENTS = 8;
const RESTART_ROUNDS = 10;
const root = await DebianRoot.enter(process.argv[2] ?? assert.fail('no root'));
/** For a machine that is short of CPU time. Empty: the default. */
const electionTimeout = process.argv[3] ?? '';
const nodes = new Map<string, Program>();

const apt = (words: string): Promise<string> => root.shell(`DEBIAN_FRONTEND=noninteractive apt-get --yes ${words}`);
const holdfast = (words: string): Promise<string> =>
  root.shell(`holdfast ${words} --node n1:7400,n2:7400,n3:7400 --timeout 1m`, 'holdfast');
const chunks = async (): Promise<string[]> => (await root.shell('ls /usr/lib/holdfast/command')).split('\n');

async function runArchive(): Promise<void> {
  assert.equal(await root.shell('find / -xdev -type f \\( -name node -o -name nodejs \\)'), '');
  await root.shell('mkdir /tmp/archive && tar -xzf /srv/first/*.tar.gz -C /tmp/archive --strip-components=1', 'nobody');
  const command = '/tmp/archive/bin/holdfast';
  const dev = root.start([command, 'dev'], 'nobody');
  await dev.printed(/cluster ready.*holdfast status/s, WAIT_MS);
  await root.shell(`${command} store user:42 '{"a":1}'`, 'nobody');
  assert.equal(await root.shell(`${command} get user:42 --node 127.0.0.1:7402`, 'nobody'), '{"a":1}');
  await dev.stop();
  console.log('the archive runs holdfast dev as nobody, in a root without Node.js');
}

async function install(): Promise<void> {
  // As on a booted host, but it only records what it is asked.
  await root.shell(`mkdir -p /run/systemd/system
    printf '#!/bin/sh\\necho "$*" >> /srv/systemctl.log\\n' > /usr/bin/systemctl && chmod +x /usr/bin/systemctl`);
  await apt('install /srv/first/*.deb');
  assert.equal(await root.shell('stat -c "%a %U" /etc/holdfast/backup.env'), '600 root');
  await installCertificate(root, 'holdfast');
  await root.shell(`${newSecret('/srv/token')}
    holdfast key create /srv/keys && chown holdfast /srv/keys
    printf 'HOLDFAST_%s\\n' ENCRYPTION_KEY_FILE=/srv/keys HTTP_CERT=/srv/tls.pem HTTP_KEY=/srv/tls.pem >> /etc/holdfast/holdfast.env
    install -m 0400 -o holdfast /srv/token /etc/holdfast/token
    install -d -o holdfast /srv/backups /srv/manual
    printf 'HOLDFAST_BACKUP_DIR=/srv/backups\\nHOLDFAST_BACKUP_EVERY=10s\\n' >> /etc/holdfast/holdfast.env
    echo HOLDFAST_ELECTION_TIMEOUT=${electionTimeout} >> /etc/holdfast/holdfast.env
    echo '# edited' | tee -a /etc/holdfast/proxy.env /etc/holdfast/backup.env`);
  await Promise.all(hosts.map((host) => startNode(host)));
}

async function startNode(host: string, hostName = host): Promise<void> {
  const node = await root.startNode(host, hostName);
  nodes.set(host, node);
  await node.printed(/^ready /m, WAIT_MS);
}

/** Runs the manual's restart line on all hosts at once, and plays the part of systemd. */
async function restartAll(nameAtBoot?: string): Promise<void> {
  const drain = await root.documented('upgrading.md', /^holdfast drain .*(?= && systemctl restart holdfast$)/m);
  const down = new Set<string>();
  const restart = async (host: string): Promise<void> => {
    await root.shell(drain, 'root', host);
    assert.deepEqual([...down], [], `${host} was approved while another voter was down`);
    down.add(host);
    await nodes.get(host)?.stop();
    await startNode(host, nameAtBoot);
    down.delete(host);
  };
  await Promise.all(hosts.map(restart));
}

async function maintain(): Promise<void> {
  assert.match(await root.shell('holdfast status 2>&1 || echo exit $?', 'nobody'), /with sudo.*exit 7/s);
  await rotateAll(root);
  const members = await holdfast('members');
  await restartAll('localhost');
  assert.equal(await holdfast('members'), members);
  console.log('each node kept its name and address through a boot as localhost');
  for (let round = 1; round <= RESTART_ROUNDS; round++) {
    const beganMs = performance.now();
    await restartAll();
    console.log(`simultaneous restart ${round}: one voter at a time, ${Math.round(performance.now() - beganMs)} ms`);
  }
}

/** Clients that neither reconnect nor retry. @returns a function that stops them, and counts their requests */
function startLoad(connect: () => Redis): () => Promise<number> {
  let isRunning = true;
  const clients = Array.from({ length: LOAD_CLIENTS }, async (_, index) => {
    const redis = connect();
    let count = 0;
    while (isRunning) {
      assert.equal(await redis.incr(`counter:${index}`), ++count);
      assert.equal(await redis.get(`counter:${index}`), `${count}`);
      await sleep(10);
    }
    return 2 * count;
  });
  // Until then, a failed request is an unhandled rejection, which ends this process.
  return async () => {
    isRunning = false;
    return (await Promise.all(clients)).reduce((sum, count) => sum + count);
  };
}

async function checkOldProcesses(redis: Redis, processes: readonly Program[]): Promise<void> {
  for (const { pid } of processes) assert.match(await readlink(`/proc/${pid}/exe`), /holdfast\/node.* \(deleted\)$/);
  assert.equal(await redis.eval("return redis.call('SET', KEYS[1], ARGV[1]).ok", 1, 'script', 'ran'), 'OK');
  const backups = (): Promise<string> => root.shell("find /srv/backups -name '*.manifest' | wc -l");
  const before = Number(await backups());
  await until('two scheduled backups', async () => Number(await backups()) >= before + 2, WAIT_MS, 1_000);
}

async function upgrade(redis: Redis, proxy: Program): Promise<void> {
  const settings = await root.shell('cat /etc/holdfast/*.env');
  const before = await chunks();
  await apt('install /srv/next/*.deb');
  const kept = (await chunks()).filter((name) => before.includes(name));
  assert.deepEqual(kept, ['main.js', 'node-thread-main.js']);
  assert.equal(await root.shell('cat /etc/holdfast/*.env'), settings);
  await checkOldProcesses(redis, [...nodes.values(), proxy]);
  await holdfast('backup create /srv/manual/backup --encryption-key-file /srv/keys');
  await root.shell('holdfast backup verify /srv/manual/backup --encryption-key-file /srv/keys', 'holdfast');
  console.log(`the upgrade deleted ${before.length - kept.length} chunks; scripts and backups work before the restart`);

  await restartAll();
  const { version } = JSON.parse(await root.shell('holdfast version --json'));
  const isUpgraded = async (): Promise<boolean> => (await holdfast('status')).split(version).length > hosts.length;
  await until(`all nodes run ${version}`, isUpgraded, WAIT_MS, 1_000);
  await holdfast('check');
  console.log(`after a rolling restart, all nodes run ${version} and agree`);
}

async function purge(redis: Redis, proxy: Program): Promise<void> {
  await apt('purge holdfast');
  await checkOldProcesses(redis, [...nodes.values(), proxy]);
  await root.shell('test ! -e /usr/lib/holdfast && cmp /srv/token /etc/holdfast/token && id holdfast');
  assert.equal(await root.shell('ls /etc/holdfast'), 'backup.env\ntoken');
  assert.deepEqual(new Set((await root.shell('cat /srv/systemctl.log')).split('\n')), new Set(['daemon-reload']));
  assert.equal(await root.shell("find /etc/systemd -name 'holdfast*'"), '');
  console.log('after a purge, the processes still serve; no unit was ever enabled, started or stopped');
}

process.on('exit', (code) => {
  if (code !== 0) for (const { output } of Program.running) console.error(output);
});

await runArchive();
await install();
const password = await holdfast('token create web --role app');
const proxy = await root.startProxy();
await proxy.printed(/Listening/, WAIT_MS);
const connect = (): Redis => new Redis({ host: '127.0.0.1', password, retryStrategy: null });
const redis = connect();
await redis.set('before', 'the upgrade');
console.log('three nodes and a proxy, which shares its host with n1, serve from the units and the shipped settings');

const stopLoad = startLoad(connect);
await upgrade(redis, proxy);
await maintain();
await purge(redis, proxy);
console.log(`${await stopLoad()} requests, of which none failed`);

await Promise.all([...nodes.values()].map((node) => node.stop()));
await apt('install /srv/next/*.deb');
await root.shell('echo HOLDFAST_ENCRYPTION_KEY_FILE=/srv/keys >> /etc/holdfast/holdfast.env');
await Promise.all(hosts.map((host) => startNode(host)));
assert.match(await holdfast('get before'), /the upgrade/);
console.log('a new installation finds the data\nholds');
// The other processes end with the namespace.
process.exit(0);
