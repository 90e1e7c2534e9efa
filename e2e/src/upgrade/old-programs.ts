// npm run prove -- old-programs [--releases 0.1.0,0.10.0]
/** Programs of an older release meet this one in every way. Each gets a refusal that names the step. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { readdir, readFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { SERVED_VERSION } from '../../../packages/sessions/src/versions.ts';
import { unpackArchive } from '../../../test-kit/src/archive.ts';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { Wire } from '../../../test-kit/src/wire.ts';
import { ClusterProcess, command, holdfast, NodeProcess } from '../cluster-process.ts';
import { buildRelease, type Release, releases, TIMEOUT_MS } from '../old-data/releases.ts';
import { runProgram } from '../program.ts';
import { ProxyProcess } from '../proxy-process.ts';
import { print } from '../stress-tests/output.ts';

/** The first state machine version with proxies. */
const PROXY_VERSION = 6;
const FLAGS = ['--http', 'none'];
const oldPeer = /ended with exit 2.*older than 0\.11\.0.*Or stop all members/s;
const heldPeer = /ended with exit 2.*still at state machine version 9.*first finish the switch/s;
const oldNode = /runs a release older than 0\.11\.0: upgrade the nodes before/;
const oldClient = /serves no client, proxy or command older than 0\.11\.0: upgrade this one/;

const names = Object.keys(releases).filter((name) => name !== '0.1.0-early');
const { values } = parseArgs({ options: { releases: { type: 'string', default: names.join() } } });
for (const name of values.releases.split(',')) {
  await meet(await buildRelease(name));
  print(
    `${name}: every refusal names its step, the refused directory is unchanged, and a full stop upgrades the cluster`,
  );
}
print('holds');

/** The previous release is too old only while it holds its cluster at version 9. Its clients are never refused. */
async function meet(release: Release): Promise<void> {
  const isHeld = release.machineVersion === SERVED_VERSION;
  const [flags, refusal] = isHeld ? [[...FLAGS, '--hold-upgrade'], heldPeer] : [FLAGS, oldPeer];
  await using cluster = await ClusterProcess.start(0);
  if (isHeld) {
    const archive = new URL('../../../packages/backup/test/fixtures/tenth-release.json.br', import.meta.url);
    await unpackArchive(archive, cluster.directory);
    await rename(join(cluster.directory, 'plain'), join(cluster.directory, 'n1'));
  }
  const add = () => cluster.add(flags, [], release.command);
  const [n1, n2, n3] = [await add(), await add(), await add()];
  const through = ['--node', n1.address];
  await release.run('store', 'kept', '1', ...through);
  const members = JSON.parse(await release.run('members', '--json', ...through));

  await n3.stop();
  const before = await contentsOf(n3);
  await assert.rejects(n3.start(FLAGS), refusal);
  assert.deepEqual(await contentsOf(n3), before);
  await n2.stop();
  await assert.rejects(n3.start(FLAGS), refusal, 'a member without a quorum was not recognized');
  assert.deepEqual(await contentsOf(n3), before);
  await Promise.all([n2, n3].map((node) => node.start(flags, release.command)));
  await assert.rejects(startAnother(cluster, command, ['--join', n1.address]), refusal);
  await assert.rejects(
    startAnother(cluster, command, ['--expect', '2', '--join', `${n1.address},${n2.address}`]),
    refusal,
  );
  if (!isHeld) {
    assert.match((await holdfast(['get', 'kept', ...through])).stderr, oldNode);
    await assertProxyRefused(n1, command, oldNode);
  }

  await Promise.all([n1.stop(), n2.kill(), n3.stop()]);
  const ready = Promise.all([n1.start(FLAGS), n2.start(FLAGS)]);
  await until('the nodes wait', async () => [n1, n2].every(({ stderr }) => /waiting for n3/.test(stderr)), TIMEOUT_MS);
  const returned = n3.start(flags, release.command).then(
    () => assert.fail('the old member serves'),
    () => {},
  );
  // The first two releases have other protocol IDs, so they never get as far as a refusal.
  if (release.machineVersion > 3 && !isHeld) {
    const isLogged = async () =>
      [n1, n2].every(({ stderr }) => /refused member n3.*Start it with this release/.test(stderr));
    await until('the old member is refused', isLogged, TIMEOUT_MS);
  }
  if (isHeld) await until('the held member is refused', async () => /UPGRADE_REQUIRED/.test(n1.stderr), TIMEOUT_MS);
  await n3.kill();
  await returned;
  await Promise.all([ready, n3.start(FLAGS)]);
  assert.match(await cluster.run('get', 'kept'), /1/);

  await assert.rejects(
    startAnother(cluster, release.command, ['--join', n1.address]),
    /ended with exit 1.*too old to join/s,
  );
  assert.deepEqual(JSON.parse(await cluster.run('members', '--json')), members);
  if (isHeld) return;
  const { code, stderr } = await runProgram([process.execPath, release.command, 'get', 'kept', ...through]);
  assert.match(`${code} ${stderr}`, new RegExp(`^1 .*${oldClient.source}`));
  await using client = new release.Client({ nodes: [n1.address] });
  await assert.rejects(client.store('new', 1), { code: 'UPGRADE_REQUIRED', message: oldClient });
  if (release.machineVersion >= PROXY_VERSION) await assertProxyRefused(n1, release.command, oldClient);
}

/** Starts a node with an empty directory, and kills it if it becomes ready. */
async function startAnother(
  { directory }: ClusterProcess,
  executable: string,
  flags: readonly string[],
): Promise<void> {
  const port = await freePort();
  const node = new NodeProcess('other', join(directory, `other-${port}`), []);
  await node.start(['--listen', `127.0.0.1:${port}`, ...FLAGS, ...flags], executable).finally(() => node.kill());
}

async function assertProxyRefused({ address }: NodeProcess, executable: string, refusal: RegExp): Promise<void> {
  await using proxy = await ProxyProcess.start([address], [], [], executable);
  assert.match(await new Wire(proxy.port).send('GET kept\r\n', '\r\n'), refusal);
  await until('the proxy logs the refusal', async () => refusal.test(proxy.stderr), TIMEOUT_MS);
}

/** The hash of each file, except for those of the directory's lock. */
async function contentsOf({ dataDirectory }: NodeProcess): Promise<string[]> {
  const entries = await readdir(dataDirectory, { recursive: true, withFileTypes: true });
  const paths = entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name));
  const hashes = paths
    .filter((path) => !path.startsWith(join(dataDirectory, 'lock')))
    .map(async (path) => `${path} ${hash('sha256', await readFile(path))}`);
  return (await Promise.all(hashes)).sort();
}
