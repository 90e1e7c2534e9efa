/** Cookieless requests create sessions through both followers, while real users keep theirs and new ones log in. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { Redis } from 'ioredis';
import { Client } from '../../../packages/client/src/index.ts';
import { problemOf, type QuotaInfo } from '../../../packages/protocol/src/index.ts';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { SecuredCluster } from '../access/secured-cluster.ts';
import { memoryOf } from '../memory-of.ts';
import { assertSpeed, isSmoke } from './criteria.ts';
import { mebibytes, print, seconds } from './output.ts';

const users = isSmoke ? 100 : 1_000;
const botsPerProtocol = 128;
const ttlSeconds = 86_400;
const padding = 'x'.repeat(200);

/** How an application keeps sessions. Only the native client can name their user. */
interface Application {
  create(id: string, value: string, user?: string): Promise<unknown>;
  read(id: string): Promise<unknown>;
}

interface Login {
  readonly application: Application;
  readonly id: string;
  readonly user: string;
}

export async function proveBotFlood(bots: number): Promise<void> {
  await using cluster = await SecuredCluster.create();
  for (let i = 0; i < 3; i += 1) await cluster.add();
  const sessionsMax = Math.max(20 * users, Math.floor(bots / 10));
  const quotaFlags = ['--max-sessions', `${sessionsMax}`, '--evict-after', '1s'];
  const token = await cluster.createToken('shop', '--prefix', 'shop:', ...quotaFlags);
  const { leader } = JSON.parse(await cluster.run('status', '--json')) as { leader: string };
  const [first, second] = cluster.nodes.filter(({ process }) => process.name !== leader);
  if (first === undefined || second === undefined) throw new Error('the cluster has no two followers');
  const admin = new Client({ nodes: first.process.address, token: cluster.root, timeoutMs: 60_000 });
  const clients = [0, 1].map(
    () => new Client({ nodes: first.process.address, token, timeoutMs: 60_000, leaderWrites: false }),
  );
  const connections = [0, 1].map(() => new Redis({ host: '127.0.0.1', port: second.redisPort, password: token }));
  const [floodPaths, userPaths] = [0, 1].map((i) => [native(clients[i] as Client), redis(connections[i] as Redis)]) as [
    Application[],
    Application[],
  ];
  const quota = async () => (await admin.execute<'list-quotas'>({ type: 'list-quotas' })).items[0] as QuotaInfo;
  try {
    const logins: Login[] = [];
    const logIn = async (number: number): Promise<void> => {
      const login = { application: userPaths[number % 2] as Application, id: newId(), user: `user${number}` };
      await login.application.create(login.id, login.user, login.user);
      // The redirect after a login. For Redis, nothing else tells a user from a bot.
      if (number % 2 === 1) await login.application.read(login.id);
      logins.push(login);
    };
    await Promise.all(Array.from({ length: users }, (_, number) => logIn(number)));

    const startedMs = performance.now();
    const flood = { sent: 0, refused: 0, isOver: false };
    const failures: string[] = [];
    let [peakSessions, slowestMs] = [0, 0];
    const visit = async (): Promise<void> => {
      for (let number = users; !flood.isOver; number += 1) {
        const fromMs = performance.now();
        await logIn(number).catch((error) => failures.push(`login ${number}: ${problemOf(error)}`));
        slowestMs = Math.max(slowestMs, performance.now() - fromMs);
        await admin.store(`blog:${number}`, {}).catch((error) => failures.push(`other scope: ${problemOf(error)}`));
        peakSessions = Math.max(peakSessions, (await quota()).sessions);
        await sleep(20);
      }
    };
    const bot = async (application: Application): Promise<void> => {
      while (flood.sent < bots && !flood.isOver) {
        flood.sent += 1;
        await application.create(newId(), padding).catch((error) => {
          if (/exceeds the quota/.test(problemOf(error))) flood.refused += 1;
          else failures.push(`bot: ${problemOf(error)}`);
        });
      }
    };
    const crowd = floodPaths.flatMap((path) => Array.from({ length: botsPerProtocol }, () => bot(path)));
    const flooding = Promise.all(crowd).finally(() => {
      flood.isOver = true;
    });
    await Promise.all([flooding, visit()]);
    const tookMs = performance.now() - startedMs;

    await until('eviction has caught up', async () => (await quota()).sessions <= sessionsMax);
    await until(
      'the usage equals a count',
      async () => (await admin.count({ prefix: 'shop:' })) === (await quota()).sessions,
    );
    const kept = await Promise.all(
      logins.map(async ({ application, id, user }) => (await application.read(id)) === user),
    );
    const lost = logins.filter((_, index) => !kept[index]);
    const { sessions, evictedTotal } = await quota();
    const memory = cluster.nodes.map(({ process }) => memoryOf(process.pid ?? 0));
    print(`${bots} bot sessions in ${seconds(tookMs)}: ${evictedTotal} evicted, ${flood.refused} refused`);
    print(`quota ${sessionsMax}: at most ${peakSessions} sessions, ${sessions} at the end`);
    print(
      `${users} users and ${logins.length - users} new logins (slowest ${seconds(slowestMs)}): ${lost.length} lost`,
    );
    print(`${failures.length} failed requests; memory of the nodes: ${memory.map(mebibytes).join(', ')}`);
    for (const failure of failures.slice(0, 5)) print(`  ${failure}`);
    await cluster.run('check');
    assert.ok(evictedTotal > 0 && lost.every(({ application }) => application !== userPaths[0]));
    // A Redis user counts as a bot until its read is replicated, and eviction has to keep pace with the flood.
    assertSpeed(lost.length === 0 && failures.length === 0, 'sessions were lost, or requests failed');
    assertSpeed(peakSessions <= 1.2 * sessionsMax, 'the quota was exceeded');
    if (failures.length === 0) assert.equal(bots - flood.refused + logins.length - evictedTotal, sessions);
  } finally {
    for (const connection of connections) connection.disconnect();
    await Promise.all([admin, ...clients].map((client) => client.close()));
  }
}

function newId(): string {
  return `shop:${randomBytes(16).toString('hex')}`;
}

function native(client: Client): Application {
  return {
    create: (id, value, user) => client.store(id, value, { ttlMs: 1_000 * ttlSeconds, ...(user && { user }) }),
    read: async (id) => (await client.get(id))?.data,
  };
}

function redis(connection: Redis): Application {
  return { create: (id, value) => connection.set(id, value, 'EX', ttlSeconds), read: (id) => connection.get(id) };
}
