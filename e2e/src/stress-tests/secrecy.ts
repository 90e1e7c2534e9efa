import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { cp, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Client } from '@holdfast/client';
import { addToCollections } from '../../../test-kit/src/sample-collections.ts';
import { inParallel } from '../../../test-kit/src/waiting.ts';
import { AcknowledgedWriter, assertStored } from '../acknowledged-writer.ts';
import { ClusterProcess, holdfast, succeed } from '../cluster-process.ts';
import { canGrep, grep } from '../grep.ts';
import { Pace } from '../pace.ts';
import { addNode, type RedisNode, redisOf } from '../redis-node.ts';
import { requires } from './criteria.ts';
import { print } from './output.ts';

/** Sessions that are searched for. */
const KNOWN = 200;
const WRITERS = 2;
const WRITES_IN_BETWEEN = 50;
const IN_FLIGHT = 256;
/** Of a session that is stored beside the known ones. */
const FILLING_BYTES = 4_000;
const external = fileURLToPath(new URL('../../../examples/engine-file/src/file-engine.js', import.meta.url));

/** A session of which every part can be told from anything else in a file. */
interface Known {
  readonly id: string;
  readonly user: string;
  readonly tag: string;
  readonly secret: string;
}

/**
 * Searches all that an encrypted cluster writes for what was stored in it: nodes of every backend, running, killed and
 * stopped, snapshots and a backup. Then rotates its key under load, and starts every node with the new key alone.
 * @param filling sessions stored beside the known ones: with too few there are no snapshots
 */
export async function proveSecrecy(filling: number): Promise<void> {
  requires(canGrep(), 'grep');
  const known = Array.from({ length: KNOWN }, () => ({
    id: word('id'),
    user: word('user'),
    tag: word('tag'),
    secret: word('value'),
  }));
  const search = async (where: string, ...paths: readonly string[]) => {
    for (const path of paths) assert.deepEqual(await searchFor(known, path), [], path);
    print(`nothing is readable in ${where}`);
  };
  await searchPlain(known);
  await using cluster = await ClusterProcess.start(0);
  const { directory } = cluster;
  const keyFile = join(directory, 'keys');
  const oldId = await makeKey('create', keyFile);
  const encrypted = ['--encryption-key-file', keyFile];
  const flags = ['--log-keep-size', '1M', ...encrypted];
  const first = await addNode(cluster, flags);
  await storeCollections(first, known);
  for (const backend of ['memory', external]) await cluster.add([...flags, '--backend', backend]);
  const directories = () => cluster.nodes.map(({ dataDirectory }) => dataDirectory);
  await using client = new Client({ nodes: cluster.addresses, timeoutMs: 60_000 });
  await store(client, known);
  await inParallel(filling, IN_FLIGHT, (i) => client.store(`f-${i}`, 'x'.repeat(FILLING_BYTES)));

  await using writer = new AcknowledgedWriter(cluster.addresses, 'w', new Pace()).start(WRITERS);
  const goOn = () => writer.acknowledge(WRITERS * WRITES_IN_BETWEEN);
  await goOn();
  // The log is trimmed by now: only a state can fill this one.
  await cluster.add(flags);
  const backup = join(directory, 'backup');
  await cluster.run('backup', 'create', backup, ...encrypted);
  // What is restored lies in places of its own for a while.
  await cluster.run('restore', backup, '--merge', '--yes', ...encrypted);
  await search('nodes that run', ...directories());
  await search('a snapshot', join(directory, 'n2', 'snapshots'));
  await search('a backup', backup);

  await first.stop();
  const oldCopy = join(directory, 'copy of n1');
  await cp(first.dataDirectory, oldCopy, { recursive: true });
  await first.start();
  await goOn();

  const oldKeys = await readFile(keyFile, 'utf8');
  const newId = await makeKey('add', keyFile);
  const rotated = await cluster.run('key', 'rotate', '--json');
  await goOn();
  await writer.stop();
  const { items } = JSON.parse(rotated) as { items: { node: string; inUse: string[] }[] };
  assert.deepEqual(
    items.map((item) => [item.node, item.inUse]).sort(),
    cluster.nodes.map(({ name }) => [name, [newId]]).sort(),
  );

  await Promise.all(cluster.nodes.map((one) => one.kill()));
  await search('nodes that were killed', ...directories());
  await writeFile(keyFile, `${oldKeysRemoved(await readFile(keyFile, 'utf8'))}\n`);
  await Promise.all(cluster.nodes.map((one) => one.start()));
  await assertStored(cluster.addresses, [...known.map(({ id }) => id), ...writer.ids]);
  for (const { id, secret } of known) assert.equal((await client.get<{ secret: string }>(id))?.data.secret, secret);
  print(`with the new key alone, every node has the ${writer.ids.length} sessions that were stored under load`);
  await Promise.all(cluster.nodes.map((one) => one.stop()));
  await search('nodes that were stopped', ...directories());

  const oldKeyFile = join(directory, 'old keys');
  await writeFile(oldKeyFile, oldKeys, { mode: 0o600 });
  const start = ['start', '--listen', '127.0.0.1:0', '--data'];
  for (const [what, args, keyId] of [
    ['an old directory by the new key', [...start, oldCopy, ...encrypted], oldId],
    ['an old backup by the new key', ['backup', 'verify', backup, ...encrypted], oldId],
    ['a new directory by the old key', [...start, first.dataDirectory, '--encryption-key-file', oldKeyFile], newId],
  ] as const) {
    const { code, stderr } = await holdfast(args);
    assert.ok(code === 2 && stderr.includes(`key ${keyId}`), `${what}: exit ${code}, ${stderr}`);
  }
}

function word(what: string): string {
  return `${what}-${randomBytes(12).toString('hex')}`;
}

/** @returns the id of the key */
async function makeKey(verb: 'create' | 'add', file: string): Promise<string> {
  const { keyId } = JSON.parse(await succeed('key', verb, file, '--json')) as { keyId: string };
  return keyId;
}

/** The newest key of a key file. */
function oldKeysRemoved(text: string): string {
  return text.trim().split('\n').at(-1) ?? '';
}

/** Every one by a command of its own; some leave their data in tombstones, events and kept replies as well. */
async function store(client: Client, known: readonly Known[]): Promise<void> {
  const storeAll = (sessions: readonly Known[]) =>
    Promise.all(
      sessions.map(({ id, user, tag, secret }, i) =>
        client.store(id, { secret, filling: 'x'.repeat(20 * i) }, { user, tags: [tag] }),
      ),
    );
  await storeAll(known);
  const [deleted, taken, patched] = [known.slice(0, 20), known.slice(20, 40), known.slice(40, 60)];
  await Promise.all(deleted.map(({ id }) => client.delete(id)));
  await Promise.all(taken.map(({ id }) => client.take(id)));
  await storeAll([...deleted, ...taken]);
  await Promise.all(patched.map(({ id, secret }) => client.patch(id, { set: { again: secret } })));
}

/** The values again, as members of collections that fit in one record and of those that need pages. */
async function storeCollections(node: RedisNode, known: readonly Known[]): Promise<void> {
  using redis = redisOf(node);
  const members = known.map(({ secret }) => secret);
  await addToCollections(redis, 'small:', members.slice(0, 3));
  await addToCollections(redis, 'large:', [...members, members.join()]);
}

/** In a node that does not encrypt, the search finds every ID, user, tag and value. */
async function searchPlain(known: readonly Known[]): Promise<void> {
  await using cluster = await ClusterProcess.start(1, ['--compression', 'none']);
  await using client = new Client({ nodes: cluster.addresses, timeoutMs: 60_000 });
  await store(client, known);
  assert.equal((await searchFor(known, cluster.directory)).length, 4 * KNOWN);
}

/** The parts of known sessions that the files below `path` hold. */
async function searchFor(known: readonly Known[], path: string): Promise<string[]> {
  const entries = await readdir(path, { recursive: true, withFileTypes: true });
  assert.ok(
    entries.some((entry) => entry.isFile()),
    `${path} has no files`,
  );
  return grep(known.flatMap(Object.values), path);
}
