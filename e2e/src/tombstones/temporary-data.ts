/** A restore and a snapshot transfer on volumes that have little room for either. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { statfsSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Client } from '../../../packages/client/src/index.ts';
import { inParallel, sleep, until } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess, holdfast, type NodeProcess } from '../cluster-process.ts';
import { Mount, NodeDisks } from '../mounts.ts';
import { mebibytes, print } from '../stress-tests/output.ts';

const MIB = 1_048_576;
const KEYS_PER_BATCH = 200;
const ID_BYTES = 2_000;
const SESSION_BYTES = MIB / 4;
const CUTOFF = 'dropped the oldest tombstones';
const flags = ['--log-keep-size', '1M', '--disk-reserve', '8M', '--election-timeout', '3s'];
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { wait: { type: 'string', default: '70' } },
});
const cases = { restore: failedRestore, transfer: failedTransfer, limit: catchUpAtLimit };

/** Nodes with a volume each, and a client. */
async function start(nodes: number, volumeMib: number) {
  const disks = await NodeDisks.create((path) => Mount.tmpfs(path, volumeMib * MIB));
  const cluster = await ClusterProcess.start(0, [], disks.directory);
  const dispose = async (): Promise<void> => {
    await cluster[Symbol.asyncDispose]();
    await disks[Symbol.asyncDispose]();
  };
  try {
    for (let count = 0; count < nodes; count += 1) await cluster.add(flags);
  } catch (error) {
    await dispose();
    throw error;
  }
  const client = new Client({ nodes: cluster.addresses, timeoutMs: 60_000 });
  const ask = (...args: string[]) => holdfast([...args, '--node', cluster.addresses.join(), '--timeout', '30s']);
  return {
    cluster,
    client,
    disks,
    ask,
    doctor: async () => (await ask('doctor', '--json')).stdout,
    cutoffs: () => cluster.nodes.reduce((sum, { stderr }) => sum + stderr.split(CUTOFF).length - 1, 0),
    /** Leaves tombstones of about this size. Random IDs hardly compress. */
    async churn(sizeMib: number): Promise<void> {
      for (let sizeBytes = 0; sizeBytes < sizeMib * MIB; sizeBytes += KEYS_PER_BATCH * ID_BYTES) {
        const ids = Array.from({ length: KEYS_PER_BATCH }, () => randomBytes(0.75 * ID_BYTES).toString('base64'));
        await Promise.all(ids.map((id) => client.store(id, 1)));
        await client.execute({ type: 'delete', ids });
      }
    },
    async catchUp(node: NodeProcess): Promise<void> {
      await client.store('last', {});
      const { commitIndex } = await client.status();
      await until(`${node.name} catches up`, async () => {
        assert.ok(!node.hasEnded, node.stderr);
        const applied = (await client.status()).nodes.find(({ name }) => name === node.name)?.appliedIndex ?? 0;
        return applied >= commitIndex || undefined;
      });
    },
    [Symbol.asyncDispose]: () => client.close().finally(dispose),
  };
}

function freeBytesOf({ path }: Mount): number {
  const { bavail, bsize } = statfsSync(path);
  return bavail * bsize;
}

/** Outlasts the time for which a node postpones cutoffs after temporary data. */
function awaitCleanup(): Promise<void> {
  return sleep(1_000 * Number(values.wait));
}

async function failedRestore(): Promise<void> {
  await using test = await start(1, 560);
  const { cluster, client, disks } = test;
  const [volume, backup] = [disks.mounts[0] as Mount, join(disks.directory, 'backup')];
  await inParallel((90 * MIB) / SESSION_BYTES, 16, (i) => client.store(`s:${i}`, randomBytes(SESSION_BYTES)));
  await client.store('ann', {}, { user: 'ann' });
  await cluster.run('backup', 'create', backup);
  await client.delete('ann');
  await test.churn(20);
  // A restart flushes the changes. With those and their log, the smaller volume could be full before the restore begins.
  await cluster.nodes[0]?.stop();
  await cluster.nodes[0]?.start();
  // A scarce disk makes the node give up the log that it keeps for the next backup.
  const sizeBytes = 560 * MIB - freeBytesOf(volume) + 16 * MIB;
  await volume.resize(sizeBytes);
  await until('the log is freed', async () => sizeBytes - freeBytesOf(volume) < 180 * MIB);
  await volume.resize(210 * MIB);
  await sleep(1_000);
  await client.store('before', {});
  print(`before the restore, ${mebibytes(freeBytesOf(volume))} are free`);
  const failed = await test.ask('restore', backup, '--replace', '--yes');
  print(`the first restore: ${failed.stderr.trim().split('\n').slice(-2).join(' ')}`);
  assert.match(failed.stderr, /free disk space/);
  await awaitCleanup();
  assert.equal(test.cutoffs(), 0, 'a restore that failed has dropped tombstones');
  await client.store('bob', {});
  await volume.resize(1_024 * MIB);
  assert.equal(JSON.parse(await cluster.run('restore', backup, '--replace', '--yes', '--json')).skippedDeleted, 1);
  assert.equal(await client.count({ prefix: 'ann' }), 0);
  print('no tombstone was dropped, and Ann stays logged out after the second restore');
}

async function failedTransfer(): Promise<void> {
  await using test = await start(3, 400);
  const [follower, volume] = [test.cluster.nodes[2] as NodeProcess, test.disks.mounts[2] as Mount];
  await test.churn(20);
  // A restart frees the log and the engine's garbage, which would otherwise make room for the snapshot.
  await follower.stop();
  await follower.start();
  await test.catchUp(follower);
  await follower.stop();
  await test.churn(22);
  await volume.resize(400 * MIB - freeBytesOf(volume) + 16 * MIB);
  // It is ready only once it has caught up.
  const started = follower.start();
  started.catch(() => {});
  await until('a transfer fails', async () => follower.stderr.includes('failed to fetch a snapshot'));
  await until('doctor names the follower', async () => (await test.doctor()).includes('node-stuck') || undefined);
  const { stdout } = await test.ask('doctor');
  print(stdout);
  assert.doesNotMatch(stdout, /tolerates 1/);
  await volume.resize(400 * MIB);
  await started;
  await test.catchUp(follower);
  await until('the snapshot file is removed', async () => freeBytesOf(volume) > 310 * MIB || undefined);
  await until('doctor counts the follower', async () => (await test.doctor()).includes('tolerates 1') || undefined);
  await awaitCleanup();
  assert.equal(test.cutoffs(), 0, 'a snapshot transfer has dropped tombstones');
  print('the follower has caught up with more space, and no tombstone was dropped');
}

async function catchUpAtLimit(): Promise<void> {
  await using test = await start(3, 180);
  const follower = test.cluster.nodes[2] as NodeProcess;
  const storedMib = async () => Number((await test.client.stats()).backendStats.tombstoneStoredBytes) / MIB;
  let limitMib = 0;
  while (test.cutoffs() === 0) {
    limitMib = Math.max(limitMib, await storedMib());
    await test.churn(2);
  }
  print(`the first cutoff came at ${mebibytes(limitMib * MIB)} of tombstones`);
  await until('the space is freed', async () => (await storedMib()) < 0.75 * limitMib || undefined);
  while ((await storedMib()) < limitMib - 12) await test.churn(1);
  await follower.stop();
  await test.churn(6);
  // These writes can cause a cutoff of their own, which comes only after the nodes have flushed them.
  await awaitCleanup();
  const cutoffs = test.cluster.nodes[0]?.stderr.split(CUTOFF).length;
  await follower.start();
  await test.catchUp(follower);
  assert.doesNotMatch(follower.stderr, /failed to fetch a snapshot/);
  await awaitCleanup();
  assert.equal(test.cluster.nodes[0]?.stderr.split(CUTOFF).length, cutoffs, 'its return has dropped tombstones');
  print(`a follower has caught up with ${mebibytes((await storedMib()) * MIB)} of tombstones`);
}

for (const name of positionals.length > 0 ? positionals : Object.keys(cases)) {
  assert.ok(name in cases, `the cases are ${Object.keys(cases).join(', ')}`);
  await cases[name as keyof typeof cases]();
}
