/** Replays the commands of Spring Session's indexed repository, which keeps one set of sessions per minute of expiry. */
import assert from 'node:assert/strict';
import type { Redis } from 'ioredis';
import { ClusterProcess } from '../../../e2e/src/cluster-process.ts';
import { addNode, redisOf } from '../../../e2e/src/large-data/samples.ts';
import { print } from '../../../e2e/src/proofs/telling.ts';
import { sleep } from '../../../e2e/src/waiting.ts';
import { quantile, timed } from './timing.ts';

type Command = readonly [name: string, ...args: (string | number | Buffer)[]];

const requestsPerSecond = 500;
const requestsMax = 10_000;
const ttlMs = 1_800_000;
const retentionMs = ttlMs + 300_000;

const idOf = (user: number): string => `00000000-0000-4000-8000-${String(user).padStart(12, '0')}`;
const sessionKey = (user: number): string => `spring:session:sessions:${idOf(user)}`;
const minuteKey = (minute: number): string => `spring:session:expirations:${minute}`;
const memberOf = (user: number): Buffer => serialized(`expires:${idOf(user)}`);

/** A Java-serialized string. */
function serialized(text: string): Buffer {
  return Buffer.concat([Buffer.from([0xac, 0xed, 0, 5, 0x74, text.length >> 8, text.length]), Buffer.from(text)]);
}

/** Only the final state of a login matters here, so it takes fewer commands than in Spring. */
function login(user: number): Command[] {
  const fields = ['creationTime', 'lastAccessedTime', 'maxInactiveInterval', 'sessionAttr:SPRING_SECURITY_CONTEXT'];
  return [
    ['HMSET', sessionKey(user), ...fields.flatMap((name, i) => [name, serialized('x'.repeat(i < 3 ? 75 : 700))])],
    ['PEXPIRE', sessionKey(user), retentionMs],
    ['SET', `spring:session:sessions:expires:${idOf(user)}`, '', 'PX', ttlMs],
    ['SADD', `spring:session:index:principal:${user}`, serialized(idOf(user))],
    ['SADD', minuteKey(0), memberOf(user)],
  ];
}

function visit(user: number): Command[] {
  const expiresKey = `spring:session:sessions:expires:${idOf(user)}`;
  return [
    ['HGETALL', sessionKey(user)],
    ['HMSET', sessionKey(user), 'lastAccessedTime', serialized(String(Date.now()).padEnd(75))],
    ['SREM', minuteKey(0), memberOf(user)],
    ['SADD', minuteKey(1), memberOf(user)],
    ['PEXPIRE', minuteKey(1), retentionMs],
    ['APPEND', expiresKey, ''],
    ['PEXPIRE', expiresKey, ttlMs],
    ['PEXPIRE', sessionKey(user), retentionMs],
  ];
}

/** Requests start on schedule, whether or not earlier ones have finished. Returns the median round trip. */
async function measure(
  label: string,
  clients: readonly Redis[],
  requests: number,
  commandsOf: (user: number) => Command[],
): Promise<number> {
  const samplesMs: number[] = [];
  const serve = async (user: number): Promise<void> => {
    const redis = clients[user % clients.length];
    assert.ok(redis);
    for (const [name, ...args] of commandsOf(user)) await timed(samplesMs, () => redis.callBuffer(name, ...args));
  };
  const errors: unknown[] = [];
  const running: Promise<unknown>[] = [];
  const startMs = performance.now();
  for (let user = 0; user < requests && errors.length === 0; user += 1) {
    const waitMs = startMs + (user * 1_000) / requestsPerSecond - performance.now();
    if (waitMs > 0) await sleep(waitMs);
    running.push(serve(user).catch((error) => errors.push(error)));
  }
  await Promise.all(running);
  assert.ifError(errors[0]);
  const rate = Math.round((requests * 1_000) / (performance.now() - startMs));
  const [medianMs, p99Ms] = [quantile(samplesMs, 0.5), quantile(samplesMs, 0.99)];
  print(`${label}: ${rate} requests/s; per round trip: median ${medianMs.toFixed(2)} ms, p99 ${p99Ms.toFixed(2)} ms`);
  return medianMs;
}

export async function proveSpringSession(users: number): Promise<boolean> {
  await using cluster = await ClusterProcess.start(0);
  const first = await addNode(cluster);
  // Like Lettuce, each application server shares one connection among its requests.
  using a = redisOf(first);
  using b = redisOf(await addNode(cluster));
  using c = redisOf(await addNode(cluster));
  for (let from = 0; from < users; from += 200) {
    const commands = Array.from({ length: Math.min(200, users - from) }, (_, i) => login(from + i)).flat();
    for (const [error] of (await a.pipeline(commands.map((command) => ['call', ...command])).exec()) ?? [])
      assert.ifError(error);
  }
  using listener = redisOf(first);
  await listener.subscribe('__keyevent@0__:del', '__keyevent@0__:expired');

  const requests = Math.min(users, requestsMax);
  const set = (user: number): Command => ['SET', `plain:${user}`, 'x'.repeat(82)];
  const sameRateMs = await measure('8 SETs per request', [a, b, c], requests / 2, (user) =>
    new Array(8).fill(set(user)),
  );
  const singleMs = await measure('1 SET per request', [a, b, c], requests / 4, (user) => [set(user)]);
  const springMs = await measure(`Spring, 8 commands per request, ${users} users`, [a, b, c], requests, visit);
  assert.deepEqual([await b.scard(minuteKey(0)), await c.scard(minuteKey(1))], [users - requests, requests]);
  print(`${(springMs / sameRateMs).toFixed(2)} times a SET at the same command rate (limit 5)`);
  print(`${(springMs / singleMs).toFixed(2)} times a SET at an eighth of that rate`);
  return springMs <= 5 * sameRateMs;
}
