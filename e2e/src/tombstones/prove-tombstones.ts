/** One node gets more deletions than its memory could index, while users log in. Then it restarts and merges backups. */
import assert from 'node:assert/strict';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '../../../packages/client/src/index.ts';
import { problemOf, timeouts } from '../../../packages/protocol/src/index.ts';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess, type NodeProcess } from '../cluster-process.ts';
import { cpuUsOf } from '../cpu.ts';
import { memoryOf } from '../memory-of.ts';
import { isSmoke } from '../stress-tests/criteria.ts';
import { mebibytes, print, seconds } from '../stress-tests/output.ts';
import { Flood } from './flood.ts';

const steps = 10;
const users = 100;
/** A shorter run ends before the node's bounded buffers and caches have filled. */
const steadyKeysMin = 3_000_000;
const growthMax = 1.15;

export async function proveTombstones(keys: number): Promise<void> {
  const port = await freePort();
  const memory = keys < 10_000_000 && !isSmoke ? '384M' : '1G';
  await using cluster = await ClusterProcess.start(0);
  const node = await cluster.add(['--max-memory', memory, '--redis', `127.0.0.1:${port}`]);
  const client = new Client({ nodes: node.address, timeoutMs: 120_000 });
  const ids = Array.from({ length: users }, (_, i) => `sess:${i}`);
  const [oldest, newest] = [join(cluster.directory, 'oldest'), join(cluster.directory, 'newest')];
  const logOut = (count: number) => Promise.all(ids.splice(0, count).map((id) => client.delete(id)));
  const merge = async (backup: string, logouts: number): Promise<void> => {
    const { restored, skippedDeleted } = JSON.parse(
      await cluster.run('restore', backup, '--merge', '--keep-logins', '--json'),
    );
    assert.deepEqual({ restored, skippedDeleted }, { restored: 0, skippedDeleted: logouts });
    assert.equal(await client.count({ prefix: 'sess:' }), ids.length);
  };
  const report = async (what: string, work: () => Promise<unknown>): Promise<void> => {
    const startMs = performance.now();
    const peakBytes = Math.max(...(await sampleMemory(node, work())));
    print(`${what}: ${seconds(performance.now() - startMs)}, memory up to ${mebibytes(peakBytes)}`);
  };
  try {
    await Promise.all(ids.map((id) => client.store(id, {}, { user: id })));
    await cluster.run('backup', 'create', oldest);
    await logOut(50);
    print(`one node with --max-memory ${memory}`);
    const problems = await floodBesideLogins(node, client, new Flood(port), keys);

    await node.kill();
    const killedMs = performance.now();
    await node.restart();
    await client.store('login:after the restart', {});
    print(`restart after a kill: ${seconds(performance.now() - killedMs)}, memory ${mebibytes(usedBytesOf(node))}`);
    await report('full backup', () => cluster.run('backup', 'create', newest));
    print(`the backup takes ${mebibytes(sizeBelow(newest))}`);
    await logOut(10);
    await report('merge of that backup, which undoes none of 10 logouts', () => merge(newest, 10));
    await report('merge of the backup from before the flood, which undoes none of 60', () => merge(oldest, 60));
    await cluster.run('restore', oldest, '--merge', '--include-deleted');
    assert.equal(await client.count({ prefix: 'sess:' }), users, 'only the tombstones have held these sessions back');
    assert.ok(Number((await client.stats()).backendStats.tombstones) >= keys, 'tombstones were lost');
    assert.equal(await client.count({ prefix: 'job:' }), 0);
    assert.deepEqual(problems, []);
  } finally {
    await client.close();
  }
}

/** @returns the criteria that were not met */
async function floodBesideLogins(node: NodeProcess, client: Client, flood: Flood, keys: number): Promise<string[]> {
  const failures: string[] = [];
  const medians: number[] = [];
  const loginsMs: number[] = [];
  const logIn = async (): Promise<void> => {
    const [id, startMs] = [`login:${loginsMs.length}`, performance.now()];
    await client.store(id, {}, { user: id }).catch((error) => failures.push(`${id}: ${problemOf(error)}`));
    loginsMs.push(performance.now() - startMs);
  };
  const printRow = (...cells: unknown[]) => print(cells.map((cell) => `${cell}`.padStart(15)).join(''));
  printRow(
    'deleted keys',
    'median memory',
    'peak memory',
    'of tombstones',
    'engine on disk',
    'all on disk',
    'CPU',
    'slowest login',
  );
  for (let step = 1; step <= steps; step += 1) {
    const earlierLogins = loginsMs.length;
    const samples = await sampleMemory(node, flood.runUntil((keys * step) / steps), logIn);
    const median = samples.sort((left, right) => left - right)[samples.length >> 1] as number;
    medians.push(median);
    const memory = [median, Math.max(...samples), Number((await client.stats()).backendStats.tombstoneMemoryBytes)];
    const disk = [join(node.dataDirectory, 'engine'), node.dataDirectory].map(sizeBelow);
    const timesMs = [(cpuUsOf([node.pid ?? 0]) ?? 0) / 1_000, Math.max(...loginsMs.slice(earlierLogins))];
    printRow(flood.keys, ...[...memory, ...disk].map(mebibytes), ...timesMs.map((ms) => seconds(ms)));
  }
  const slowestMs = Math.max(...loginsMs);
  print(`${loginsMs.length} logins, of which ${failures.length} failed; the slowest took ${seconds(slowestMs)}`);
  print(`${flood.errors.length} batches of the flood were sent again ${flood.errors[0] ?? ''}`);
  const growth = (medians.at(-1) as number) / Math.max(...medians.slice(0, steps / 2));
  print(`memory in the last tenth: ${Math.round(100 * growth)}% of the highest tenth of the first half`);
  return [
    ...failures.slice(0, 3),
    ...(!isSmoke && slowestMs > timeouts.requestMs ? ['a login took longer than the default timeout'] : []),
    ...flood.errors.filter((error) => error.startsWith('OOM')).slice(0, 1),
    ...(keys >= steadyKeysMin && growth > growthMax ? ['the memory has not levelled off'] : []),
  ];
}

/** Samples at least once, and until the work has ended. */
async function sampleMemory(node: NodeProcess, work: Promise<unknown>, between = async () => {}): Promise<number[]> {
  const ended = Promise.allSettled([work]).then(() => true);
  const samples: number[] = [];
  do {
    await between();
    samples.push(usedBytesOf(node));
  } while (!(await Promise.race([ended, sleep(200)])));
  await work;
  return samples;
}

/** What `--max-memory` limits. */
function usedBytesOf({ pid = 0 }: NodeProcess): number {
  return memoryOf(pid, 'RssAnon');
}

/** A running node may delete files meanwhile. */
function sizeBelow(directory: string): number {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  return names.reduce((sum, name) => sum + (statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0), 0);
}
