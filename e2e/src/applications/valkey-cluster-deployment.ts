import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { until } from '../../../test-kit/src/waiting.ts';
import { Program } from '../program.ts';
import { Deployment } from './deployment.ts';
import type { Host } from './hosts.ts';
import { PATH } from './install.ts';

const ports = [6379, 6380];

/**
 * The control for cluster mode: three shards, each with a replica on another host. It fsyncs every write, and detects a
 * failure in 2 s. The seed address leads to any running server, as a provider's configuration endpoint does.
 */
export class ValkeyClusterDeployment extends Deployment {
  readonly servers = ports.flatMap((port) => this.hosts.map(({ address }) => `${address}:${port}`));

  get url(): string {
    return `redis://:${this.password}@${this.servers[0]}`;
  }

  async open(): Promise<void> {
    const { password, servers } = this;
    for (const host of this.hosts) this.start(host);
    for (const server of servers)
      await until(`${server} runs`, async () => (await this.call(server, 'PING')) === 'PONG');
    const create = ['--cluster', 'create', ...servers, '--cluster-replicas', '1', '--cluster-yes'];
    await new Program(['valkey-cli', '-a', password, ...create], { env: { PATH } }).succeeded();
    await this.settle();
    // The statistics then show only what applications send.
    for (const server of servers) await this.call(server, 'CONFIG', 'RESETSTAT');
    this.replacements.TOKEN = password;

    const file = join(this.directory, 'haproxy.cfg');
    const lines = [
      ...['listen seed', 'timeout connect 1s', 'timeout client 1h', 'timeout server 1h', 'option redispatch 1'],
      ...this.frontHosts.map((host) => `bind ${host}:6379`),
      ...servers.map((server, at) => `server s${at} ${server} check inter 500 fall 1`),
    ];
    await writeFile(file, `${lines.join('\n')}\n`);
    this.front = new Program(['haproxy', '-f', file], { env: { PATH } });
    await this.front.until(async () => (await this.call('127.0.0.1:6379', 'PING')) === 'PONG', 60_000, 100);
  }

  /** The first host that has a primary. */
  override master(): Promise<Host> {
    return until('a host has a primary', async () => {
      const primaries = await this.#withRole('master');
      return this.hosts.find(({ address }) => primaries.some((server) => server.startsWith(`${address}:`)));
    });
  }

  async drain({ address, name }: Host): Promise<void> {
    for (const replica of await this.#withRole(`slave\r\nmaster_host:${address}`))
      await this.call(replica, 'CLUSTER', 'FAILOVER');
    const isPrimary = async () => (await this.#withRole('master')).some((server) => server.startsWith(`${address}:`));
    await until(`${name} has only replicas`, async () => !(await isPrimary()));
  }

  protected commandsOf({ name }: Host): string[][] {
    return ports.map((port) =>
      `valkey-server --port ${port} --requirepass ${this.password} --primaryauth ${this.password}
        --cluster-enabled yes --cluster-node-timeout 2000 --cluster-config-file ${name}-${port}.conf
        --appendonly yes --appendfsync always --appenddirname ${name}-${port} --dbfilename ${name}-${port}.rdb
        --repl-diskless-sync-delay 0`.split(/\s+/),
    );
  }

  protected async isReady({ address }: Host): Promise<boolean> {
    const isServing = async (server: string): Promise<boolean> =>
      (await this.call(server, 'CLUSTER', 'INFO')).includes('cluster_state:ok') &&
      /master_link_status:up|state=online/.test(await this.call(server, 'INFO', 'replication'));
    return (await Promise.all(ports.map((port) => isServing(`${address}:${port}`)))).every(Boolean);
  }

  async #withRole(role: string): Promise<string[]> {
    const replies = await Promise.all(this.servers.map((server) => this.call(server, 'INFO', 'replication')));
    return this.servers.filter((_, at) => replies[at]?.includes(`role:${role}\r`));
  }
}
