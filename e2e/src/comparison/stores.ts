/** Holdfast, Valkey with Sentinel, and etcd, each on the three hosts of a site. The last two get their best case. */
import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { Redis, type RedisOptions } from 'ioredis';
import { until } from '../../../test-kit/src/waiting.ts';
import { buildEtcdClient, EtcdClient } from '../etcd/client.ts';
import * as etcd from '../etcd/members.ts';
import type { Site, SiteHost } from '../networks/site.ts';
import { Program } from '../program.ts';
import { ProxyProcess } from '../proxy-process.ts';
import { addressOf, leaderOf, overviewOf } from '../slow-nodes/holdfast-site.ts';
import type { Route } from '../slow-nodes/scheduled-load.ts';
import { CALLERS, etcdSpeed, redisSpeed, routeSpeed, type SpeedClient } from './speed.ts';

interface Leader {
  readonly host: SiteHost;
  readonly pid: number;
}

export interface Store extends AsyncDisposable {
  /** Waits until all three servers are healthy. */
  leader(): Promise<Leader>;
  /** A client for a fault of this leader. Its `read` resolves to the value, or to null. */
  connect(leader: Leader, attemptMs: number): Route;
  /** By the title of their column. */
  speedClients(leader: Leader): Record<string, () => Promise<SpeedClient>>;
}

/** As Holdfast's election timeout. Sentinel's default is 30 s. */
const DOWN_AFTER_MS = 500;

/** Uses its connections in turn. */
function redisRoute(options: RedisOptions, connections = 1): Route {
  const clients = Array.from({ length: connections }, () => new Redis(options).on('error', () => {}));
  let sent = 0;
  const next = (): Redis => clients[sent++ % connections] ?? assert.fail();
  return {
    name: 'redis',
    write: (key, value) => next().set(key, value),
    read: (key) => next().get(key),
    async [Symbol.asyncDispose]() {
      for (const client of clients) client.disconnect();
    },
  };
}

function nativeRoute(address: string, token: string): Route {
  const client = new Client({ nodes: [address], token });
  return {
    name: 'native',
    write: (key, value) => client.store(key, value),
    read: (key) => client.get(key),
    [Symbol.asyncDispose]: () => client.close(),
  };
}

async function killAll(programs: readonly Program[]): Promise<void> {
  await Promise.all(programs.map((program) => program.kill()));
}

export async function startHoldfast(valkeyBin: string, site: Site): Promise<Store> {
  await site.start();
  const nodes = site.hosts.map(addressOf);
  const password = (
    await site.holdfast('token', 'create', 'web', '--role', 'app', '--node', nodes.join())
  ).stdout.trim();
  const proxy = await ProxyProcess.start(nodes);
  const options = { host: '127.0.0.1', port: proxy.port, password };
  const benchmark = [join(valkeyBin, 'valkey-benchmark'), '-p', `${proxy.port}`, '-a', password];
  return {
    async leader() {
      await until('all nodes follow one leader', async () => {
        const roles = (await overviewOf(site)).nodes.map(({ role }) => role);
        return roles.sort().join() === 'follower,follower,leader';
      });
      const host = await leaderOf(site);
      return { host, pid: host.node.pid ?? assert.fail() };
    },
    connect: () => redisRoute(options),
    speedClients: ({ host }) => ({
      'Holdfast, proxy': () => redisSpeed(redisRoute(options, CALLERS), benchmark),
      'Holdfast, native client': () => routeSpeed(nativeRoute(addressOf(host), password)),
    }),
    [Symbol.asyncDispose]: () => proxy.kill(),
  };
}

/** The primary fsyncs every write, and replicates it asynchronously. */
export async function startValkey(bin: string, { hosts }: Site): Promise<Store> {
  const [servers, sentinels]: [Program[], Program[]] = [[], []];
  const primary = `${hosts[0]?.ip[4]} 6379`;
  for (const [at, { inside, node }] of hosts.entries()) {
    const cwd = node.dataDirectory;
    await mkdir(cwd, { recursive: true });
    const server = `save ""\nappendonly yes\nappendfsync always\nrepl-diskless-sync-delay 0\n${at === 0 ? '' : `replicaof ${primary}`}`;
    const sentinel = `sentinel monitor main ${primary} 2\nsentinel down-after-milliseconds main ${DOWN_AFTER_MS}
      sentinel failover-timeout main 5000`;
    await writeFile(join(cwd, 'server.conf'), `protected-mode no\n${server}`);
    await writeFile(join(cwd, 'sentinel.conf'), `protected-mode no\n${sentinel}`);
    servers.push(new Program([...inside, join(bin, 'valkey-server'), 'server.conf'], { cwd }));
    sentinels.push(new Program([...inside, join(bin, 'valkey-sentinel'), 'sentinel.conf'], { cwd }));
  }
  const info = async ({ ip }: SiteHost, port: number): Promise<string> => {
    const client = new Redis({ host: ip[4], port, retryStrategy: null, enableReadyCheck: false }).on('error', () => {});
    return await client
      .info()
      .catch(() => '')
      .finally(() => client.disconnect());
  };
  return {
    leader: () =>
      until('the Sentinels agree on a primary with two replicas', async () => {
        const infos = await Promise.all(hosts.map((host) => info(host, 6379)));
        const at = infos.findIndex((text) => text.match(/state=online/g)?.length === 2);
        const [host, pid] = [hosts[at], servers[at]?.pid];
        if (host === undefined || pid === undefined) return false;
        const views = await Promise.all(hosts.map((other) => info(other, 26379)));
        const agreed = `status=ok,address=${host.ip[4]}:6379,slaves=2,sentinels=3`;
        return views.every((view) => view.includes(agreed)) && { host, pid };
      }),
    // The client asks only the other hosts' Sentinels, and switches as soon as one announces a new primary.
    connect: ({ host }) =>
      redisRoute({
        name: 'main',
        sentinels: hosts.filter((other) => other !== host).map(({ ip }) => ({ host: ip[4], port: 26379 })),
        failoverDetector: true,
        disconnectTimeout: 1,
        retryStrategy: () => 10,
        maxRetriesPerRequest: null,
      }),
    speedClients: ({ host: { ip } }) => ({
      Valkey: () => redisSpeed(redisRoute({ host: ip[4] }, CALLERS), [join(bin, 'valkey-benchmark'), '-h', ip[4]]),
    }),
    [Symbol.asyncDispose]: () => killAll([...servers, ...sentinels]),
  };
}

/** With its default settings. In a fault, the client uses a member that survives, so it needs no failure detection. */
export async function startEtcd(program: string, { hosts }: Site): Promise<Store> {
  const goClient = await buildEtcdClient();
  const clients = hosts.map(({ ip }) => `http://${ip[4]}:2379`);
  const peers = hosts.map(({ ip }) => `http://${ip[4]}:2380`);
  const members = hosts.map(({ inside, node }, at) =>
    etcd.startMember([...inside, program], node.dataDirectory, at, clients, peers),
  );
  return {
    async leader() {
      const at = await until('etcd has a leader', () => etcd.leaderOf(clients));
      return { host: hosts[at] ?? assert.fail(), pid: members[at]?.pid ?? assert.fail() };
    },
    connect({ host }, attemptMs) {
      const follower = clients[(hosts.indexOf(host) + 1) % clients.length] ?? '';
      return Object.assign(new EtcdClient(goClient, follower, attemptMs), { name: 'follower' });
    },
    speedClients: ({ host }) => ({
      etcd: () => etcdSpeed(new EtcdClient(goClient, clients[hosts.indexOf(host)] ?? '')),
    }),
    [Symbol.asyncDispose]: () => killAll(members),
  };
}
