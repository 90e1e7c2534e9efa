/** Moves a BullMQ backlog, a stream with pending entries and HyperLogLogs from Valkey into a cluster and back. */
import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { addToStream, numbered, readStream } from '../../../test-kit/src/sample-collections.ts';
import { ClusterProcess, command, holdfast } from '../cluster-process.ts';
import { Program } from '../program.ts';
import { addThreeNodes, redisOf } from '../redis-node.ts';
import { print } from '../stress-tests/output.ts';
import { install, start, startValkey } from './check-programs.ts';

/** Adds some jobs, a tenth of them with a priority, and then runs some. Prints the number of each job that it runs. */
const bullmq = `
const { Queue, Worker } = require('bullmq');
const [port, added, taken] = process.argv.slice(1).map(Number);
const connection = { host: '127.0.0.1', port };
(async () => {
  const queue = new Queue('mail', { connection });
  for (let n = 0; n < added; n++) await queue.add('send', { n }, { priority: n % 10 === 0 ? 1 : 0 });
  const worker = new Worker('mail', null, { connection });
  for (let left = taken; left > 0; left--) {
    const job = await worker.getNextJob('token', { block: false });
    if (!job) break;
    console.log(job.data.n);
    await job.moveToCompleted('sent', 'token', false);
  }
  await Promise.all([worker.close(), queue.close()]);
})();`;

const visitors = [1, 100, 1_500, 100_000];
const counters = visitors.map((count) => `visitors:${count}`);

export async function proveQueueRoundTrip(size: number): Promise<void> {
  await install();
  await using server = await startValkey();
  const valkey = new Redis(server.port, '127.0.0.1');
  using _ = { [Symbol.dispose]: () => valkey.disconnect() };
  await using cluster = await ClusterProcess.start(0);
  const [, follower] = await addThreeNodes(cluster);
  using ours = redisOf(follower);
  const args = [`valkey://127.0.0.1:${server.port}`, '--node', cluster.addresses.join(','), '--timeout', '60s'];

  const [jobs, orders]: [string[], string[]] = [[], []];
  const work = async (where: string, redis: Redis, count: number): Promise<void> => {
    const [ran, acknowledged] = [await runJobs(redis, 0, count), await acknowledge(redis, count)];
    print(`${where}: ran ${ran.length} jobs, and claimed and acknowledged ${acknowledged.length} pending entries`);
    assert.ok(ran.length > 0 && acknowledged.length > 0);
    jobs.push(...ran);
    orders.push(...acknowledged);
  };
  const compare = async (): Promise<void> => {
    for (const key of ['orders', 'bull:mail:events'])
      assert.deepEqual(await readStream(ours, key), await readStream(valkey, key));
    assert.deepEqual(await countsOf(ours), await countsOf(valkey));
    print(`both servers have the same streams, and the counts ${(await countsOf(ours)).join(', ')}`);
  };

  await runJobs(valkey, size, 0);
  await addToStream(valkey, 'orders', ['acknowledged', ...numbered('', size), 'unread']);
  for (const count of visitors) await valkey.call('PFADD', [`visitors:${count}`, ...numbered(`${count}:`, count)]);
  const part = Math.ceil(size / 4);
  await migrate(['import', ...args], () => work('Valkey, during the import', valkey, part));
  await compare();

  await work('Holdfast', ours, part);
  for (const key of counters) await ours.pfadd(key, ...numbered('later', 500));
  assert.match((await holdfast(['export', ...args, '--replace'])).stderr, /left unchanged.*--replace-streams/s);
  await addToStream(ours, 'trimmed', numbered('', 3));
  await ours.xtrim('trimmed', 'MAXLEN', 0);
  const flags = ['--replace', '--replace-streams'];
  const report = await migrate(['export', ...args, ...flags], () => work('Holdfast, during the export', ours, part));
  assert.match(report, /pending IDs of deleted entries dropped: 1 \(trimmed\)/);
  await compare();

  await work('Valkey again', valkey, size);
  const all = numbered('', size).sort();
  assert.deepEqual([jobs.sort(), orders.sort()], [all, all]);
  assert.equal(await valkey.zcard('bull:mail:completed'), size);
  print(`each of ${size} jobs and ${size} pending entries was handled exactly once`);
}

/** Follows changes during `action`, and then cuts over. @returns the report */
async function migrate(args: readonly string[], action: () => Promise<void>): Promise<string> {
  await using program = new Program([process.execPath, command, ...args, '--follow', '--strict']);
  await program.printed(/following:/);
  await action();
  await program.stop();
  print(`${args[0]}:\n${program.output.trimEnd().replace(/^/gm, '  ')}`);
  assert.equal(await program.ended(), 'exit 0');
  return program.output;
}

async function runJobs({ options }: Redis, added: number, taken: number): Promise<string[]> {
  await using program = start(process.execPath, '-e', bullmq, ...[options.port, added, taken].map(String));
  await program.succeeded();
  return program.stdout.match(/^\d+$/gm) ?? [];
}

/** @returns the values of the entries */
async function acknowledge(redis: Redis, count: number): Promise<string[]> {
  const reply = await redis.xautoclaim('orders', 'workers', 'successor', 0, 0, 'COUNT', count);
  const entries = reply[1] as [id: string, fields: string[]][];
  assert.equal(await redis.xack('orders', 'workers', ...entries.map(([id]) => id)), entries.length);
  return entries.map(([, fields]) => fields.at(-1) ?? '');
}

/** Of each HyperLogLog, and of their union. With a second key, no server uses or stores a cached count. */
function countsOf(redis: Redis): Promise<number[]> {
  return Promise.all([...counters.map((key) => redis.pfcount(key, 'none')), redis.pfcount(counters)]);
}
