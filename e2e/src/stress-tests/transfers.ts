/** Interrupts state transfers and merges. The disk fault runner checks every reply, and compares the replicas. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { statSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { inParallel, sleep, until } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess, holdfast, type NodeProcess, succeed } from '../cluster-process.ts';
import type { Strike } from '../faults/fault.ts';
import { runFaults } from '../faults/rounds.ts';
import { damageTables } from '../faults/state-faults.ts';
import { segmentsOf } from '../log-trimming.ts';
import { canCutPower, Mount } from '../mounts.ts';
import { isSmoke, requires } from './criteria.ts';

const DISK_BYTES = 400 * 1_048_576;
const MERGED_SESSIONS = 60_000;
/** With the rate below, a transfer takes several seconds. */
const LARGE_SESSIONS = 100;
const FLAGS = ['--log-keep-size', '1M', '--disk-reserve', '12M', '--snapshot-rate', '3M'];
/** Why the receiver needs a transfer, and the folder that it has lost. Without its log, it joins as a new member. */
const causes = Object.entries({ join: 'log', 'catch-up': undefined, rebuild: 'engine' });
const interruptions = Object.entries<(at: Strike, sender: NodeProcess) => Promise<unknown>>({
  async "the receiver's disk is full"({ victim, nodes, mounts }) {
    await mounts[nodes.indexOf(victim)]?.fill(DISK_BYTES);
    await until('it notices', async () => /space|ENOSPC/.test(victim.stderr));
    await sleep(4_000);
    await mounts[nodes.indexOf(victim)]?.free();
  },
  'the sender is killed': (_at, sender) => sender.kill(),
  'the receiver is killed': ({ victim }) => victim.kill(),
  'the sender loses power': cutPower,
  'the receiver loses power': (at) => cutPower(at, at.victim),
  async "the sender's blocks are damaged"({ random }, sender) {
    const logged = sender.stderr.length;
    await damageTables(sender, random);
    await until('it notices', async () => sender.hasEnded || /damaged/.test(sender.stderr.slice(logged)));
  },
});

export async function proveTransfers(rounds: number): Promise<void> {
  requires(await canCutPower(), 'root, and ext4 on a loop device');
  await using scratch = await temporaryDirectory();
  const keyFile = join(scratch.path, 'keys');
  await writeFile(keyFile, randomBytes(32).toString('hex'), { mode: 0o600 });
  const encrypted = [...FLAGS, '--encryption-key-file', keyFile];
  for (const flags of isSmoke ? [encrypted] : [FLAGS, encrypted]) {
    const setting = { flags, mount: (path: string) => Mount.ext4(path, DISK_BYTES) };
    const transfer = { name: 'transfer', setting, strike: interruptTransfer };
    const merge = { name: 'merge', setting, strike: interruptMerge };
    await runFaults(setting, 1, [transfer, rounds], [merge, Math.floor(rounds / interruptions.length)]);
  }
}

async function interruptTransfer(at: Strike): Promise<string> {
  const { round, victim, nodes } = at;
  const [cause, lost] = causes[round % causes.length] ?? assert.fail();
  const [what, interrupt] = interruptions[Math.floor(round / causes.length) % interruptions.length] ?? assert.fail();
  const others = nodes.filter((node) => node !== victim);
  await victim.stop();
  await rm(join(victim.dataDirectory, 'snapshots'), { recursive: true });
  if (lost !== undefined) await rm(join(victim.dataDirectory, lost), { recursive: true });
  await using client = new Client({ nodes: others.map(({ address }) => address), timeoutMs: 60_000 });
  for (const { dataDirectory } of others) {
    const newest = (await segmentsOf(dataDirectory)).at(-1) ?? '';
    await until('the log no longer reaches the receiver', async () => {
      await inParallel(LARGE_SESSIONS, 8, (number) => client.store(`large-${number}`, randomBytes(100_000)));
      return !(await segmentsOf(dataDirectory)).includes(newest);
    });
  }
  // The leader is asked last.
  const { leader } = await client.status();
  const sender = others.find(({ name }) => name !== leader) ?? assert.fail();
  const started = victim.start().catch(() => {});
  await until('the transfer is under way', async () => receivedBytes(victim) > 1_048_576, 60_000, 20);
  await interrupt(at, cause === 'rebuild' ? await firstMember(client, others) : sender);
  await Promise.all([started, ...others.map(ensureRunning)]);
  await ensureRunning(victim);
  return `during a ${cause}, ${what}`;
}

/** A rebuild asks the members in the order of their IDs. */
async function firstMember(client: Client, nodes: readonly NodeProcess[]): Promise<NodeProcess> {
  const members = (await client.members()).toSorted((one, other) => one.nodeId - other.nodeId);
  return members.flatMap(({ name }) => nodes.filter((node) => node.name === name))[0] ?? assert.fail();
}

/** Kills one node in the first round, two in the second and all in the third. */
async function interruptMerge({ round, nodes, random }: Strike): Promise<string> {
  const prefix = `merged-${round}-`;
  await using source = await ClusterProcess.start(1);
  await using writer = new Client({ nodes: source.addresses, timeoutMs: 60_000 });
  await inParallel(MERGED_SESSIONS, 512, (number) => writer.store(`${prefix}${number}`, randomBytes(200)));
  await source.run('backup', 'create', join(source.directory, 'backup'));
  const addresses = nodes.map(({ address }) => address);
  const merge = ['restore', join(source.directory, 'backup'), '--merge', '--node', addresses.join()];
  const merging = holdfast(merge);
  assert.equal(await Promise.race([merging, sleep(1_000 + random.below(1_000))]), undefined, 'the merge has ended');
  const killed = nodes.slice(0, 1 + (round % nodes.length));
  await Promise.all(killed.map((node) => node.kill().then(() => node.start())));
  await using client = new Client({ nodes: addresses, timeoutMs: 60_000 });
  assert.ok([0, MERGED_SESSIONS].includes(await client.count({ prefix })), 'the merge is not atomic');
  if ((await merging).code !== 0) await succeed(...merge);
  assert.equal(await client.count({ prefix }), MERGED_SESSIONS);
  return `${killed.length} killed`;
}

async function cutPower({ nodes, mounts }: Strike, node: NodeProcess): Promise<void> {
  await mounts[nodes.indexOf(node)]?.cutPower();
  await node.kill();
  await mounts[nodes.indexOf(node)]?.restorePower();
}

async function ensureRunning(node: NodeProcess): Promise<void> {
  if (node.pid === undefined || node.hasEnded) await node.start();
}

function receivedBytes({ dataDirectory }: NodeProcess): number {
  return statSync(join(dataDirectory, 'snapshots', '1.partial'), { throwIfNoEntry: false })?.size ?? 0;
}
