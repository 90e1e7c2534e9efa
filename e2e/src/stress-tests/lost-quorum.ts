/** Two of three disks are destroyed under load, and the documented commands bring the cluster back. */
import assert from 'node:assert/strict';
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { AcknowledgedWriter, assertStored } from '../acknowledged-writer.ts';
import { commandFailure } from '../backup-commands.ts';
import { ClusterProcess, succeed } from '../cluster-process.ts';
import { Pace } from '../pace.ts';
import { isSmoke } from './criteria.ts';
import { print } from './output.ts';

const WRITERS = 16;

/** @param writes before the loss, and again after the recovery */
export async function proveLostQuorum(writes: number): Promise<void> {
  if (!isSmoke) print(`plain: ${await lostQuorum(false, writes)}`);
  print(`encrypted: ${await lostQuorum(true, writes)}`);
}

/** @returns a summary */
async function lostQuorum(isEncrypted: boolean, writes: number): Promise<string> {
  await using cluster = await ClusterProcess.start(0);
  const inCluster = (name: string) => join(cluster.directory, name);
  const keys = isEncrypted ? ['--encryption-key-file', inCluster('keys')] : [];
  if (isEncrypted) await succeed('key', 'create', inCluster('keys'));
  const [leader, other, survivor] = [await cluster.add(keys), await cluster.add(keys), await cluster.add(keys)];
  await using client = new Client({ nodes: cluster.addresses, timeoutMs: 120_000 });
  await using load = new AcknowledgedWriter(cluster.addresses, 's', new Pace()).start(WRITERS);
  const watch = client.watch({ id: 'watched' });
  await watch.begin();
  const watchEnd = watch.next().catch((error: { code: string }) => error.code);
  await load.acknowledge(writes);
  await succeed('backup', 'create', inCluster('chain'), '--node', survivor.address, ...keys);
  // A linearizable read shows what the survivor has at least.
  const replicated = load.ids;
  await assertStored([survivor.address], replicated.slice(-1));

  await Promise.all([leader.kill(), other.kill()]);
  await rm(leader.dataDirectory, { recursive: true });
  await rename(other.dataDirectory, inCluster('found-later'));
  await survivor.kill();
  const offline = ['--data', survivor.dataDirectory, ...keys, '--json'];
  const backup = JSON.parse(await succeed('backup', 'create', inCluster('export'), ...offline)) as { sessions: number };
  const report = JSON.parse(await succeed('recover', '--yes', ...offline)) as Record<
    'sessions' | 'lastRevision' | 'revision',
    number
  >;
  assert.equal(backup.sessions, report.sessions);
  const before = new Map(load.revisions);

  await survivor.start(keys);
  const added = [(await cluster.add(keys)).address, (await cluster.add(keys)).address];
  await load.acknowledge(writes);
  assert.equal(await watchEnd, 'COMPACTED');
  const { revision } = await client.store('watched', 1);
  await using resumed = client.watch({ id: 'watched', fromRevision: revision });
  assert.equal((await resumed.next()).value?.revision, revision);
  const incremental = ['backup', 'create', inCluster('chain'), '--incremental', '--node', survivor.address, ...keys];
  assert.equal((await commandFailure([...incremental, '--timeout', '2m'])).code, 'BACKUP_GAP');
  await rename(inCluster('found-later'), other.dataDirectory);
  await assert.rejects(other.start(keys), /recovered without this node/);
  await succeed('check', '--node', survivor.address);

  // The new nodes are a quorum by themselves.
  await survivor.kill();
  await load.acknowledge(2 * WRITERS);
  await load.stop();
  assert.equal(new Set(load.revisions.values()).size, load.revisions.size, 'a revision was used twice');
  const lost = new Set([...before].filter(([, at]) => at > report.lastRevision).map(([id]) => id));
  assert.deepEqual(
    replicated.filter((id) => lost.has(id)),
    [],
  );
  const expected = load.ids.filter((id) => !lost.has(id));
  await assertStored(added, expected);
  return `${before.size} writes before the loss, ${lost.size} of them not in the survivor's log; all ${expected.length} others are on both new nodes`;
}
