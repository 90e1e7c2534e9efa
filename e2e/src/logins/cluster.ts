import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { Redis } from 'ioredis';
import { freePort } from '../../../bench/src/free-port.ts';
import { SecuredCluster } from '../access/secured-cluster.ts';
import type { NodeProcess } from '../cluster-process.ts';
import { Program } from '../program.ts';
import { until } from '../waiting.ts';
import { haproxyConfiguration, type Replacements } from './settings.ts';

/** Three nodes that require tokens, with Sentinel ports and HAProxy. */
export class BalancedCluster implements AsyncDisposable {
  readonly #cluster: SecuredCluster;
  readonly #sentinelPorts: number[] = [];
  #haproxy: Program | undefined;
  #admin: Client | undefined;
  /** For the placeholders of the documentation. */
  replacements: Replacements = {};

  private constructor(cluster: SecuredCluster) {
    this.#cluster = cluster;
  }

  static async start(): Promise<BalancedCluster> {
    const cluster = new BalancedCluster(await SecuredCluster.create());
    try {
      await cluster.#start();
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
    return cluster;
  }

  get directory(): string {
    return this.#cluster.directory;
  }

  get nodes(): readonly NodeProcess[] {
    return this.#cluster.processes.nodes;
  }

  /** What HAProxy has logged about its servers, such as `n1 DOWN`. */
  get haproxyEvents(): string[] {
    const lines = this.#haproxy?.stdout.matchAll(/Server holdfast\/(\w+) is (\w+)/g) ?? [];
    return [...lines].map(([, name, state]) => `${name} ${state}`);
  }

  /** Drains a node, and resolves when no Sentinel names it. */
  async drain(node: NodeProcess): Promise<void> {
    await until(`${node.name} is drained`, async () => (await this.#cluster.attempt('drain', node.name)).code === 0);
    await until(`${node.name} is not the master`, async () => (await this.master()) !== node);
  }

  /** The node that all Sentinels name, once they agree. */
  master(): Promise<NodeProcess> {
    const look = async (): Promise<NodeProcess | undefined> => {
      const ask = (port: number) => this.#call(port, 'SENTINEL', 'get-master-addr-by-name', 'mymaster');
      const answers = await Promise.all(this.#sentinelPorts.map(ask));
      return this.#cluster.nodes.find(({ redisPort }) => answers.every((text) => text === `127.0.0.1,${redisPort}`))
        ?.process;
    };
    return until('the Sentinels agree', look, 60_000);
  }

  /** Makes `node` the Raft leader and the Sentinels' master. */
  async promote(node: NodeProcess): Promise<void> {
    const admin = this.#admin ?? assert.fail();
    const members = await admin.members();
    const others = members.filter(({ name }) => name !== node.name);
    for (const { nodeId } of others) await admin.execute({ type: 'drain', nodeId, forMs: 60_000 });
    await until(`${node.name} is the master`, async () => (await this.master()) === node, 60_000);
    for (const { nodeId } of others) await admin.execute({ type: 'drain', nodeId, forMs: 0 });
    const to = members.find(({ name }) => name === node.name)?.nodeId ?? assert.fail();
    const leads = async (): Promise<boolean> => {
      if ((await admin.status()).leader === node.name) return true;
      await admin.execute({ type: 'step-down', to }).catch(() => {});
      return false;
    };
    await until(`${node.name} leads`, leads, 60_000);
  }

  async roleOf(node: NodeProcess): Promise<string> {
    const role = (await this.#admin?.status())?.leader === node.name ? 'leader' : 'follower';
    return (await this.master()) === node ? `${role} and master` : role;
  }

  /** Until all nodes are ready, and HAProxy uses them. */
  async settle(): Promise<void> {
    for (const { process, redisPort } of this.#cluster.nodes) {
      const isUsed = async (): Promise<boolean> =>
        (await this.#call(redisPort, 'INFO', 'health')).includes(':ready') &&
        (this.haproxyEvents.findLast((event) => event.startsWith(process.name)) ?? 'UP').endsWith('UP');
      await until(`HAProxy uses ${process.name}`, isUsed, 60_000);
    }
  }

  async deleteSessions(): Promise<void> {
    assert.equal(await this.#call(this.#cluster.last.redisPort, 'FLUSHALL'), 'OK');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#admin?.close();
    await this.#haproxy?.kill();
    await this.#cluster[Symbol.asyncDispose]();
  }

  async #start(): Promise<void> {
    const cluster = this.#cluster;
    const addresses: Record<string, string> = {};
    for (const name of ['n1', 'n2', 'n3']) {
      const port = await freePort();
      this.#sentinelPorts.push(port);
      await cluster.add(['--auth', 'always', '--redis-sentinel', `127.0.0.1:${port}`]);
      addresses[`${name}:6379`] = `127.0.0.1:${cluster.last.redisPort}`;
      addresses[`${name}:26379`] = `127.0.0.1:${port}`;
    }
    this.#admin = new Client({ nodes: cluster.processes.addresses, token: cluster.root, timeoutMs: 30_000 });
    const balanced = `127.0.0.1:${await freePort()}`;
    this.replacements = { ...addresses, 'haproxy:6379': balanced, TOKEN: await cluster.createToken('web') };
    const file = join(this.directory, 'haproxy.cfg');
    await writeFile(file, haproxyConfiguration({ '127.0.0.1:6379': balanced, ...addresses }));
    const token = (await cluster.run('token', 'create', 'haproxy', '--role', 'monitor')).trim();
    this.#haproxy = new Program(['haproxy', '-f', file], { env: { ...process.env, HOLDFAST_MONITOR_TOKEN: token } });
    const port = Number(balanced.split(':')[1]);
    await this.#haproxy.until(async () => (await this.#call(port, 'PING')) === 'PONG', 60_000, 100);
  }

  /** The reply or the error, as text. */
  async #call(port: number, command: string, ...args: string[]): Promise<string> {
    const options = { password: this.#cluster.root, enableReadyCheck: false, retryStrategy: () => null };
    const redis = new Redis(port, '127.0.0.1', options).on('error', () => {});
    const reply = await redis.call(command, ...args).catch((error: unknown) => error);
    redis.disconnect();
    return String(reply);
  }
}
