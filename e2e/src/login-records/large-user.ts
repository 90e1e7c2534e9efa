/**
 * How long other users' checks wait behind the commands of a user with very many login records. A connection's replies
 * keep their order, so that wait is as long as the command.
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import type { Redis } from 'ioredis';
import { storeCommand } from '../../../packages/protocol/src/index.ts';
import { encodeText } from '../../../packages/redis/src/values/index.ts';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { inParallel, sleep, until } from '../../../test-kit/src/waiting.ts';
import { NodeProcess } from '../cluster-process.ts';
import { cpuUsOf } from '../cpu.ts';
import { markdownTable } from '../markdown-table.ts';
import { redisOf } from '../redis-node.ts';
import { assertSpeed } from '../stress-tests/criteria.ts';
import { print } from '../stress-tests/output.ts';

const USER = 'kiosk';
const PREFIX = 'shop:login:';
/** The cluster's keys for each of the user's records. */
const KEYS_PER_RECORD = 6.5;
const STORES_PER_WRITE = 100;
const TTL_MS = 86_400_000;
const LIMIT = 5;
/** The last turn counts, so that the servers are warm. */
const TURNS = 3;

const hashOf = (number: number): string => createHash('sha256').update(String(number)).digest('hex').slice(0, 31);
const keyOf = (number: number): string => `${PREFIX}d${hashOf(number)}`;

/** Sends one command of the user, and returns its reply. */
type Send = (...words: (string | number)[]) => Promise<unknown>;

/** The longest wait of another user's check during a command, on the command's connection and on another. */
type Waits = readonly [sameMs: number, otherMs: number];

/** A busy host stretches the waits, so the node's CPU time for the command is measured too. */
type Figures = readonly [...Waits, cpuMs: number];

interface Run {
  readonly redis: Redis;
  readonly other: Redis;
  readonly records: number;
  /** Notes the waits under this name. */
  readonly step: (name: string) => Send;
}

export async function proveLargeUser(records: number): Promise<void> {
  await using scratch = await temporaryDirectory();
  const loaded = join(scratch.path, 'loaded');
  await withNode(loaded, (node) => load(node, records));
  let copies = 0;
  const measure = async (steps: (run: Run) => Promise<void>): Promise<Map<string, Figures>> => {
    const directory = join(scratch.path, `copy-${++copies}`);
    await cp(loaded, directory, { recursive: true });
    const figures = new Map<string, Figures>();
    await withNode(directory, async ({ pid = 0 }, redis, other) => {
      const cpuMs = (): number => (cpuUsOf([pid]) ?? Number.NaN) / 1_000;
      const step =
        (name: string): Send =>
        (...words) => {
          const startMs = cpuMs();
          return sendBesideChecks([redis, other], words, (waits) => figures.set(name, [...waits, cpuMs() - startMs]));
        };
      await steps({ redis, other, records, step });
    });
    return figures;
  };
  const figures = new Map([
    ...(await measure(listAndDelete)),
    ...(await measure(deleteOthersWhileRenamed)),
    ...(await measure((run) => logInUnderLimit(run, []))),
    ...(await measure((run) => logInUnderLimit(run, ['PENDING']))),
  ]);
  const rows = [...figures].map(([name, times]) => [name, ...times.map((ms) => `${ms.toFixed(0)} ms`)]);
  print(markdownTable([['longest wait of a check', 'on its connection', 'on another connection', 'CPU'], ...rows], 1));
  // A command that handles every record takes seconds, and later replies cannot pass its own.
  const [allMs = 0] = figures.get('list of all records') ?? [];
  for (const [name, [waitMs]] of figures)
    if (/another application|one device/.test(name)) assertSpeed(waitMs < allMs / 10, `too long a wait: ${name}`);
}

async function listAndDelete({ step, records }: Run): Promise<void> {
  const lengthOf = (rows: unknown): number => (rows as unknown[]).length;
  const list = (prefix: string) => ['SESSION.LIST', USER, 'PREFIX', prefix, 'WITHVALUES'];
  const end = (prefix: string) => ['SESSION.DELUSER', USER, 'PREFIX', prefix];
  for (let turn = 1; turn <= TURNS; turn += 1) {
    assert.equal(lengthOf(await step('list in another application')(...list('blog:login:'))), 0);
    assert.equal(await step('deletion in another application')(...end('blog:login:')), 0);
    assert.equal(await step('deletion of one device')(...end(keyOf(records - turn))), 1);
    assert.equal(lengthOf(await step('list of all records')(...list(PREFIX))), records - turn);
  }
  assert.equal(await step('deletion of all records')(...end(PREFIX)), records - TURNS);
}

/** A thief renames one record without a pause, while the user ends all devices but one. */
async function deleteOthersWhileRenamed({ redis, other, records, step }: Run): Promise<void> {
  let renames = 0;
  const stolenKey = (): string => keyOf(renames === 0 ? records - 1 : -2 - renames);
  const rename = async (): Promise<void> => {
    while ((await other.call('SESSION.RENAME', stolenKey(), keyOf(-3 - renames), USER)) === 1 && !isDeleted)
      renames += 1;
  };
  let isDeleted = false;
  const renaming = rename();
  const deleted = await step('deletion with EXCEPT')(
    'SESSION.DELUSER',
    USER,
    'PREFIX',
    PREFIX,
    'EXCEPT',
    keyOf(0),
  ).finally(() => {
    isDeleted = true;
  });
  await renaming;
  assert.deepEqual([deleted, await keysOf(redis)], [records - 1, [keyOf(0)]]);
  assert.ok(renames > 0, 'the record was never renamed');
  print(`a deletion with EXCEPT has found a record that was renamed ${renames} times`);
}

/** The user's oldest records are the devices in use. */
async function logInUnderLimit({ redis, records, step }: Run, options: readonly string[]): Promise<void> {
  const inUse = Array.from({ length: LIMIT - 1 }, (_, number) => keyOf(number));
  for (const key of inUse) assert.equal(await redis.call('SESSION.CHECK', key, USER), 1);
  const [key, name] = [keyOf(-1), ['login with LIMIT', ...options].join(' and ')];
  await step(name)('SESSION.CREATE', key, USER, '{}', 'PX', TTL_MS, 'LIMIT', LIMIT, 'PREFIX', `${PREFIX}d`, ...options);
  assert.equal(await step(`${name}, first check`)('SESSION.CHECK', key, USER), 1);
  const startMs = performance.now();
  // The surplus is evicted after the reply. The record that was stored last is among the last to go.
  await until('the surplus is evicted', async () => (await redis.exists(keyOf(records - 1))) === 0);
  await until('the limit holds', async () => (await keysOf(redis)).length <= LIMIT);
  print(`${name}: the surplus was evicted within ${((performance.now() - startMs) / 1_000).toFixed(1)} s`);
  assert.deepEqual(await keysOf(redis), [...inUse, key].sort());
}

async function keysOf(redis: Redis): Promise<string[]> {
  return ((await redis.call('SESSION.LIST', USER, 'PREFIX', PREFIX)) as [string][]).map(([key]) => key).sort();
}

/** Sends a command on the first connection, and checks another user's login on both until it has replied. */
async function sendBesideChecks(
  [redis, other]: readonly [Redis, Redis],
  [name, ...words]: Parameters<Send>,
  note: (waits: Waits) => void,
): Promise<unknown> {
  let isDone = false;
  const replying = redis.call(String(name), ...words).finally(() => {
    isDone = true;
  });
  const longestWaitOn = async (connection: Redis): Promise<number> => {
    let longestMs = 0;
    do {
      const startMs = performance.now();
      assert.equal(await connection.call('SESSION.CHECK', keyOf(-2), 'ann'), 1);
      longestMs = Math.max(longestMs, performance.now() - startMs);
      await sleep(5);
    } while (!isDone);
    return longestMs;
  };
  const [reply, ...waits] = await Promise.all([replying, longestWaitOn(redis), longestWaitOn(other)]);
  note(waits);
  return reply;
}

/** The other keys are sessions, and other users' login records under the same prefix. */
async function load(node: NodeProcess, records: number): Promise<void> {
  await using client = new Client({ nodes: [node.address], timeoutMs: 120_000 });
  const data = encodeText(Buffer.from(JSON.stringify({ agent: 'curl/8.5.0', address: '192.0.2.7' })));
  const record = (number: number, user: string) =>
    storeCommand(keyOf(number), data, { user, ttlMs: TTL_MS, tags: ['device:curl/8.5.0'] });
  const storeOf = (number: number) => {
    if (number < records) return record(number, USER);
    if (number % 2 === 0) return record(number, `user-${number}`);
    return storeCommand(`shop:sess:${hashOf(number)}`, data, { ttlMs: TTL_MS });
  };
  await client.execute(record(-2, 'ann'));
  await inParallel(Math.ceil((KEYS_PER_RECORD * records) / STORES_PER_WRITE), 8, async (write) => {
    const thenDo = Array.from({ length: STORES_PER_WRITE }, (_, at) => storeOf(write * STORES_PER_WRITE + at));
    await client.execute({ type: 'txn', guards: [], thenDo, elseDo: [] });
  });
}

async function withNode(
  directory: string,
  use: (node: NodeProcess, redis: Redis, other: Redis) => Promise<void>,
): Promise<void> {
  const redisPort = await freePort();
  const node = new NodeProcess('n1', directory, ['--name', 'n1', '--redis', `127.0.0.1:${redisPort}`]);
  try {
    await node.start();
    using redis = redisOf({ redisPort });
    using other = redisOf({ redisPort });
    await Promise.all([redis.ping(), other.ping()]);
    await use(node, redis, other);
  } finally {
    await node.stop();
  }
}
