/** Deletes sessions in bulk while some of them get new IDs without a pause, and while new users log in. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { Client } from '@holdfast/client';
import { Redis } from 'ioredis';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { ProxyProcess } from '../proxy-process.ts';
import { print } from '../stress-tests/output.ts';

const PREFIX = 'shop:login:';
const USER = 'kiosk';
const DATABASE_5 = '\u00105:';
const MOVERS = 10;
const TTL_MS = 3_600_000;
const sparedCount = Number(process.argv[2] ?? 650_000);
assert.ok(Number.isSafeInteger(sparedCount) && sparedCount > MOVERS, `specify a number of keys above ${MOVERS}`);
const recordCount = Math.min(8_000, sparedCount);

await using cluster = await ClusterProcess.start(1);
await using proxy = await ProxyProcess.start(cluster.addresses);
await using client = new Client({ nodes: cluster.addresses, timeoutMs: 120_000 });
const connect = (): Redis => new Redis(`redis://${proxy.address}`);
const [app, operator] = [connect(), connect()];
const newKey = (): string => `${PREFIX}d${randomBytes(16).toString('hex').slice(1)}`;
const holdfast = (line: string): Promise<string> => cluster.run(...line.split(' '), '--timeout', '2m');

async function fill(count: number, idOf: (at: number) => string): Promise<string[]> {
  const ids = Array.from({ length: count }, (_, at) => idOf(at));
  for (let at = 0; at < count; at += 2_000)
    await Promise.all(ids.slice(at, at + 2_000).map((id) => client.store(id, '{}', { user: USER, ttlMs: TTL_MS })));
  return ids;
}

/** Resolves to the number of moves, once the session is gone. */
async function keepMoving(first: string, isNative: boolean, isOver: () => boolean): Promise<number> {
  let moves = 0;
  for (let id = first; !isOver(); moves += 1) {
    const next = newKey();
    if (!(await (isNative ? client.regenerate(id, next) : app.call('SESSION.RENAME', id, next, USER)))) break;
    id = next;
  }
  return moves;
}

/** Each new login is renamed once. */
async function keepLoggingIn(isOver: () => boolean): Promise<number> {
  let logins = 0;
  for (; !isOver(); logins += 1) {
    const key = newKey();
    await app.call('SESSION.CREATE', key, `new${logins}`, '{}', 'PX', TTL_MS);
    await app.call('SESSION.RENAME', key, newKey(), `new${logins}`);
  }
  return logins;
}

/** @param keptCount how many of the user's records the deletion must spare */
async function check(
  name: string,
  run: (time: string, kept: string) => Promise<unknown>,
  keptCount = 0,
): Promise<void> {
  const [kept = '', ...ids] = await fill(recordCount, newKey);
  await sleep(200);
  const time = new Date().toISOString();
  await sleep(200);
  let isOver = false;
  const movers = ids.slice(0, MOVERS).map((id, at) => keepMoving(id, at % 2 === 0, () => isOver));
  const newcomers = keepLoggingIn(() => isOver);
  const startMs = performance.now();
  const deleted = await run(time, kept).finally(() => {
    isOver = true;
  });
  const seconds = ((performance.now() - startMs) / 1_000).toFixed(1);
  const [logins, ...moves] = await Promise.all([newcomers, ...movers]);
  assert.equal(await client.count({ user: USER, prefix: PREFIX }), keptCount, `${name}: records that are left`);
  assert.equal(await client.count({ prefix: PREFIX }), keptCount + logins, `${name}: new logins`);
  assert.equal(Number(deleted), recordCount - keptCount, `${name}: the reported count`);
  print(`ok ${name}: ${seconds} s, beside ${moves.reduce((sum, each) => sum + each)} moves and ${logins} logins`);
  await client.deleteMatching({ prefix: PREFIX });
}

try {
  await check('by prefix and age', (time) => holdfast(`delete --prefix ${PREFIX} --created-before ${time}`));
  await check('by user', () => holdfast(`delete --user ${USER}`));
  await check('SESSION.DELUSER', () => operator.call('SESSION.DELUSER', USER, 'PREFIX', PREFIX));
  await fill(sparedCount, (at) => `${DATABASE_5}other:${at}`);
  print(`the user now has ${sparedCount} keys in database 5`);
  // The logins so far have written the transition's marker, which a deletion by age would count.
  await app.del(PREFIX.replace(/login:$/, 'transition'));
  await check('by age in database 0', (time) => holdfast(`delete --db 0 --created-before ${time}`));
  await check('by user in database 0', () => holdfast(`delete --db 0 --user ${USER}`));
  await check('SESSION.DELUSER with EXCEPT', (_, kept) => operator.call('SESSION.DELUSER', USER, 'EXCEPT', kept), 1);
  assert.equal(await client.count({ prefix: DATABASE_5 }), sparedCount);
} finally {
  for (const redis of [app, operator]) redis.disconnect();
}
