/** What the applications of the test connect to. */
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { Redis } from 'ioredis';
import { until } from '../../../test-kit/src/waiting.ts';
import { valkeyBin } from '../applications/install.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { Program } from '../program.ts';
import { ProxyProcess } from '../proxy-process.ts';

export interface Store extends AsyncDisposable {
  /** Two loopback addresses of the test's own, so that the recipes keep Redis's default port. */
  readonly hosts: readonly string[];
  readonly token: string;
}

function newHosts(): string[] {
  const network = `127.${randomInt(1, 255)}.${randomInt(256)}`;
  return [`${network}.1`, `${network}.2`];
}

export async function startValkey(): Promise<Store> {
  const [hosts, token] = [newHosts(), crypto.randomUUID()];
  const server = new Program([
    join(valkeyBin, 'valkey-server'),
    '--bind',
    ...hosts,
    '--requirepass',
    token,
    '--save',
    '',
  ]);
  await server.printed(/Ready to accept/, 60_000);
  return { hosts, token, [Symbol.asyncDispose]: () => server.kill() };
}

export function parsePolicy(line: string): { readonly pattern: string; readonly options: readonly string[] } {
  const [, pattern = '', options] =
    /^holdfast policy set '([^']+)'(?: (--touch-after \S+))?\n$/.exec(line) ??
    assert.fail(`not a policy line: ${line}`);
  return { pattern, options: options?.split(' ') ?? [] };
}

/** A cluster behind two proxies. */
export class Holdfast implements Store {
  readonly hosts = newHosts();
  readonly cluster: ClusterProcess;
  readonly client: Client;
  readonly redis: Redis;
  readonly token: string;
  readonly proxies: ProxyProcess[] = [];

  static async start(nodes: number): Promise<Holdfast> {
    const cluster = await ClusterProcess.start(nodes, ['--http', '127.0.0.1:0']);
    const store = new Holdfast(cluster, (await cluster.run('token', 'create', 'web', '--role', 'app')).trim());
    try {
      for (const host of store.hosts)
        store.proxies.push(await ProxyProcess.start(cluster.addresses, ['--redis', `${host}:6379`]));
    } catch (error) {
      await store[Symbol.asyncDispose]();
      throw error;
    }
    return store;
  }

  private constructor(cluster: ClusterProcess, token: string) {
    this.cluster = cluster;
    this.token = token;
    this.client = new Client({ nodes: cluster.addresses, timeoutMs: 30_000 });
    this.redis = new Redis({ host: this.hosts[0] ?? assert.fail(), password: token, lazyConnect: true });
  }

  /** Runs the manual's policy line. Disposing of the result removes the policy. */
  async setPolicy(line: string): Promise<AsyncDisposable & { readonly pattern: string }> {
    const { pattern, options } = parsePolicy(line);
    await this.cluster.run('policy', 'set', pattern, ...options);
    return {
      pattern,
      [Symbol.asyncDispose]: async () => void (await this.cluster.run('policy', 'remove', pattern, '--force')),
    };
  }

  /** The sum over all nodes and policies. */
  async skippedWrites(): Promise<number> {
    let total = 0;
    for (const node of this.cluster.nodes) {
      const metrics = await (await fetch(new URL('/metrics', await node.httpOrigin()))).text();
      for (const [, count] of metrics.matchAll(/^holdfast_policy_skipped_writes_total.* (\d+)$/gm))
        total += Number(count);
    }
    return total;
  }

  /** Resolves when the killed node has returned. */
  async killLeader(): Promise<void> {
    const leader = await until('a node leads', () => this.cluster.leader());
    await leader.kill();
    await until('another node leads', async () => ![undefined, leader].includes(await this.cluster.leader()));
    await leader.restart();
  }

  /** Runs `during` while only one node answers. */
  async withoutQuorum(during: () => Promise<unknown>): Promise<void> {
    const frozen = this.cluster.nodes.slice(1);
    for (const node of frozen) node.freeze();
    try {
      await during();
    } finally {
      for (const node of frozen) node.thaw();
    }
    await until('writes succeed', () => this.redis.set('probe', '').catch(() => undefined));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.redis.disconnect();
    await this.client[Symbol.asyncDispose]();
    await Promise.all([this.cluster[Symbol.asyncDispose](), ...this.proxies.map((proxy) => proxy.kill())]);
  }
}
