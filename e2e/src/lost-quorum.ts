/** Two of three disks are destroyed under load, and the documented commands bring the cluster back. */
import assert from 'node:assert/strict';
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { missingSessions } from './acknowledged-writer.ts';
import { ClusterProcess, holdfast } from './cluster-process.ts';
import { sleep } from './waiting.ts';

interface Scenario {
  readonly isEncrypted: boolean;
  /** Before the loss, and again after the recovery. */
  readonly writes: number;
}

const WRITERS = 16;
const PATIENCE_MS = 60_000;

/** @returns a summary @throws {AssertionError} */
export async function lostQuorum({ isEncrypted, writes }: Scenario): Promise<string> {
  await using cluster = await ClusterProcess.start(0);
  const inCluster = (name: string) => join(cluster.directory, name);
  const keys = isEncrypted ? ['--encryption-key-file', inCluster('keys')] : [];
  if (isEncrypted) await run('key', 'create', inCluster('keys'));
  const [leader, other, survivor] = [await cluster.add(keys), await cluster.add(keys), await cluster.add(keys)];
  await using client = new Client({ nodes: cluster.addresses });
  await using load = new Load(client);
  const watch = client.watch({ id: 'watched' });
  await watch.begin();
  const watchEnd = watch.next().catch((error: { code: string }) => error.code);
  await load.acknowledge(writes);
  await run('backup', 'create', inCluster('chain'), '--node', survivor.address, ...keys);
  // A linearizable read shows what the survivor has at least.
  const replicated = [...load.revisions.keys()];
  assert.deepEqual(await missingSessions(survivor.address, replicated.slice(-1)), []);

  await Promise.all([leader.kill(), other.kill()]);
  await rm(leader.dataDirectory, { recursive: true });
  await rename(other.dataDirectory, inCluster('found-later'));
  await survivor.kill();
  const offline = ['--data', survivor.dataDirectory, ...keys, '--json'];
  const backup = JSON.parse(await run('backup', 'create', inCluster('export'), ...offline)) as { sessions: number };
  const report = JSON.parse(await run('recover', '--yes', ...offline)) as Record<
    'sessions' | 'lastRevision' | 'revision',
    number
  >;
  assert.equal(backup.sessions, report.sessions);
  const before = new Map(load.revisions);

  await survivor.start(keys);
  const added = [await cluster.add(keys), await cluster.add(keys)];
  await load.acknowledge(writes);
  assert.equal(await watchEnd, 'COMPACTED');
  const { revision } = await client.store('watched', 1);
  await using resumed = client.watch({ id: 'watched', fromRevision: revision });
  assert.equal((await resumed.next()).value?.revision, revision);
  const increment = await holdfast([
    'backup',
    'create',
    inCluster('chain'),
    '--incremental',
    '--json',
    '--node',
    survivor.address,
    ...keys,
  ]);
  assert.match(increment.stderr, /BACKUP_GAP/);
  await rename(inCluster('found-later'), other.dataDirectory);
  await assert.rejects(other.start(keys), /recovered without this node/);
  await run('check', '--node', survivor.address);

  // The new nodes are a quorum by themselves.
  await survivor.kill();
  await load.acknowledge(2 * WRITERS);
  await load[Symbol.asyncDispose]();
  assert.equal(new Set(load.revisions.values()).size, load.revisions.size, 'a revision was used twice');
  const lost = new Set([...before].filter(([, at]) => at > report.lastRevision).map(([id]) => id));
  assert.deepEqual(
    replicated.filter((id) => lost.has(id)),
    [],
  );
  const expected = [...load.revisions.keys()].filter((id) => !lost.has(id));
  for (const { address } of added) assert.deepEqual(await missingSessions(address, expected), []);
  return `${before.size} writes before the loss, ${lost.size} of them not in the survivor's log; all ${expected.length} others are on both new nodes`;
}

async function run(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await holdfast(args);
  assert.equal(code, 0, `holdfast ${args.join(' ')}: ${stderr}`);
  return stdout;
}

/** Stores new sessions through one client, whatever fails. */
class Load implements AsyncDisposable {
  /** Of acknowledged writes, by session id. */
  readonly revisions = new Map<string, number>();
  readonly #writers: Promise<void>[];
  #isStopped = false;

  constructor(client: Client) {
    this.#writers = Array.from({ length: WRITERS }, async (_, writer) => {
      for (let serial = 0; !this.#isStopped; serial += 1) {
        const id = `s-${writer}-${serial}`;
        const stored = await client.store(id, { serial }).catch(() => undefined);
        if (stored !== undefined) this.revisions.set(id, stored.revision);
        await sleep(5);
      }
    });
  }

  async acknowledge(count: number): Promise<void> {
    const target = this.revisions.size + count;
    const untilMs = performance.now() + PATIENCE_MS;
    while (this.revisions.size < target) {
      assert.ok(performance.now() < untilMs, 'the application cannot write');
      await sleep(10);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#writers);
  }
}
