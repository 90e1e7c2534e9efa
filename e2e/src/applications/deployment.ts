import { randomBytes } from 'node:crypto';
import { mkdtempSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { until } from '../../../test-kit/src/waiting.ts';
import { Program } from '../program.ts';
import type { Host, Hosts } from './hosts.ts';
import { PATH } from './install.ts';
import { type Replacements, readFromClone, replaced } from './recipes.ts';

/** A store that requires a password, on three hosts with Sentinel ports, behind port 6379 on loopback. */
export abstract class Deployment implements AsyncDisposable {
  readonly hosts: readonly Host[];
  readonly directory: string;
  /** Where that port is served. Each address stands for an application host. */
  readonly frontHosts: readonly string[];
  /** For the placeholders of the recipes. */
  readonly replacements: Record<string, string> = {};
  protected readonly password = randomBytes(32).toString('hex');
  readonly #servers = new Map<Host, Program[]>();
  /** HAProxy, or a proxy behind a held socket. */
  protected front: Program | undefined;

  constructor({ all, directory }: Hosts, fronts = 1) {
    this.hosts = all;
    this.frontHosts = Array.from({ length: fronts }, (_, at) => `127.0.0.${at + 1}`);
    this.directory = mkdtempSync(join(directory, 'store-'));
    for (const { name, address } of all) {
      for (const end of [':', "'", '"']) this.replacements[name + end] = address + end;
    }
    this.replacements['n1 n2 n3'] = all.map(({ address }) => address).join(' ');
  }

  /** Starts the store for the first time, and the program in front of it. */
  abstract open(): Promise<void>;
  /** Moves clients away from a host, as an operator does before stopping it. */
  abstract drain(host: Host): Promise<void>;
  protected abstract commandsOf(host: Host): readonly (readonly string[])[];
  protected abstract isReady(host: Host): Promise<boolean>;

  start(host: Host): void {
    const options = { cwd: this.directory, env: { PATH } };
    const run = (command: readonly string[]) =>
      new Program(['ip', 'netns', 'exec', host.namespace, ...command], options);
    this.#servers.set(host, this.commandsOf(host).map(run));
  }

  serversOn(host: Host): readonly Program[] {
    return this.#servers.get(host) ?? [];
  }

  async stop(host: Host, signal: NodeJS.Signals): Promise<void> {
    await Promise.all(this.serversOn(host).map((server) => server.stop(signal)));
  }

  /** Until every host is ready, and the Sentinels agree. */
  async settle(): Promise<void> {
    for (const host of this.hosts) await this.serversOn(host)[0]?.until(() => this.isReady(host), 120_000, 250);
    await this.master();
  }

  master(): Promise<Host> {
    const query = ({ address }: Host) =>
      this.call(`${address}:26379`, 'SENTINEL', 'get-master-addr-by-name', 'mymaster');
    return until('the Sentinels agree', async () => {
      const replies = await Promise.all(this.hosts.map(query));
      return this.hosts.find(({ address }) => replies.every((reply) => reply === `${address},6379`));
    });
  }

  /** The host that applications depend on. */
  hostInUse(): Promise<Host> {
    return this.master();
  }

  /** How often HAProxy has marked a server down. */
  get markedDown(): number {
    return this.front?.stdout.match(/ is DOWN/g)?.length ?? 0;
  }

  /** Sends one command on a new connection. Returns the reply or the error, as text. */
  async call(address: string, command: string, ...args: string[]): Promise<string> {
    const options = { password: this.password, enableReadyCheck: false, retryStrategy: () => null };
    const redis = new Redis(address, options).on('error', () => {});
    const reply = await redis.call(command, ...args).catch((error: unknown) => error);
    redis.disconnect();
    return String(reply);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.front?.kill(), ...this.hosts.map((host) => this.stop(host, 'SIGKILL'))]);
  }

  protected async startHaproxy(token: string, changes: Replacements = {}): Promise<void> {
    const file = join(this.directory, 'haproxy.cfg');
    const { TOKEN: _, ...addresses } = this.replacements;
    await writeFile(file, replaced(readFromClone('deploy/haproxy.cfg'), { ...addresses, ...changes }));
    this.front = new Program(['haproxy', '-f', file], { env: { PATH, HOLDFAST_MONITOR_TOKEN: token } });
    await this.front.until(async () => (await this.call('127.0.0.1:6379', 'PING')) === 'PONG', 60_000, 100);
  }
}
