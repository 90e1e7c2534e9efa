/** The writes that follow a check's reply race with deletions, through three proxies, while the leader is killed. */
import assert from 'node:assert/strict';
import { randomBytes, randomInt } from 'node:crypto';
import type { Redis } from 'ioredis';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { redisOf } from '../redis-node.ts';
import { startProxies } from '../redis-route.ts';
import { print } from '../stress-tests/output.ts';

const RACES_AT_ONCE = 10;
const WAVES_PER_KILL = 3;
const KEPT_LOGINS = 20;
/** Short enough for a run to outlast it, and long enough for a check to reply before its write. */
const TTL_MS = 40_000;
/** A check is due once it would move the expiry by 1%. */
const DUE_AFTER_MS = TTL_MS / 100;
const RUN_MS_MIN = TTL_MS + 5_000;
const ADDRESS_INTERVAL_MS = 60_000;
const PATIENCE_MS = 120_000;
const USER = 'ann';

type Send = (name: string, ...words: (string | number)[]) => Promise<unknown>;

const newKey = (): string => `shop:login:d${randomBytes(16).toString('hex').slice(1)}`;
const anyAddress = (): string => `2001:db8::${randomInt(1, 0x10000).toString(16)}`;

export async function proveCheckRaces(races: number): Promise<void> {
  await using cluster = await ClusterProcess.start(3);
  await using proxies = await startProxies(cluster.addresses, true);
  const connections = proxies.map(({ port }) => redisOf({ redisPort: port }).on('error', () => {}));
  using _connections = { [Symbol.dispose]: () => connections.map((redis) => redis.disconnect()) };
  const send = senderThrough(connections);
  const startMs = performance.now();
  const kept = await Promise.all(Array.from({ length: KEPT_LOGINS }, () => logIn(send)));
  let [isOver, kills] = [false, 0];
  const users = Promise.allSettled(kept.map((key) => keepUsing(send, key, () => isOver)));
  const ended: string[] = [];
  // A record keeps only three addresses, so they are collected after each wave.
  const seen = new Map(kept.map((key) => [key, new Set<string>()]));
  try {
    for (let wave = 0; ended.length < races || performance.now() - startMs < RUN_MS_MIN; wave += 1) {
      const leader =
        wave % WAVES_PER_KILL === 1 ? await until('a leader', () => cluster.leader(), PATIENCE_MS) : undefined;
      const keys = await Promise.all(Array.from({ length: RACES_AT_ONCE }, () => logIn(send)));
      await sleep(DUE_AFTER_MS);
      await Promise.all([...keys.map((key) => race(send, key)), sleep(randomInt(10)).then(() => leader?.kill())]);
      ended.push(...keys);
      if (leader !== undefined) kills += 1;
      await leader?.start();
      const rows = (await send('SESSION.LIST', USER, 'WITHADDRESSES')) as [string, number, number, string[]][];
      for (const [key, , , addresses] of rows) for (const address of addresses) seen.get(key)?.add(address);
    }
  } finally {
    isOver = true;
  }
  for (const outcome of await users) if (outcome.status === 'rejected') throw outcome.reason;
  for (const key of ended) assert.equal(await send('EXISTS', key), 0, 'an ended login has returned');
  const tookMs = performance.now() - startMs;
  const written = [...seen.values()].map(({ size }) => size - 1);
  const writesMax = 1 + Math.floor(tookMs / ADDRESS_INTERVAL_MS);
  assert.ok(Math.min(...written) >= 1 && Math.max(...written) <= writesMax, `the addresses added: ${written}`);
  print(`${ended.length} races of a due check from a new address with a deletion, and ${kills} killed leaders`);
  print(`${KEPT_LOGINS} logins with a TTL of ${TTL_MS / 1_000} s stayed in use for ${Math.round(tookMs / 1_000)} s`);
  print(`each of their checks had a new address, and each got at most ${Math.max(...written)} of them`);
}

/** Repeats a command through any proxy until it gets a reply. */
function senderThrough(connections: readonly Redis[]): Send {
  return async (name, ...words) => {
    const attempt = () =>
      (connections[randomInt(connections.length)] as Redis).call(name, ...words).then(
        (reply) => ({ reply }),
        () => undefined,
      );
    return (await until('the command succeeds', attempt, PATIENCE_MS)).reply;
  };
}

async function logIn(send: Send): Promise<string> {
  const key = newKey();
  await send('SESSION.CREATE', key, USER, '{}', 'PX', TTL_MS, 'ADDRESS', '192.0.2.1');
  return key;
}

async function keepUsing(send: Send, key: string, isOver: () => boolean): Promise<void> {
  while (!isOver()) {
    assert.equal(await send('SESSION.CHECK', key, USER, 'ADDRESS', anyAddress()), 1, 'a login in use has expired');
    await sleep(randomInt(2 * DUE_AFTER_MS));
  }
}

async function race(send: Send, key: string): Promise<void> {
  const check = (): Promise<unknown> => send('SESSION.CHECK', key, USER, 'ADDRESS', anyAddress());
  await Promise.all([check(), check(), sleep(randomInt(8)).then(() => send('SESSION.END', key, 'REASON', 'logout'))]);
  await sleep(20);
  assert.equal(await check(), 0, 'an ended login has returned');
}
