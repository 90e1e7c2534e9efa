/** A cluster whose nodes each have a network namespace, on a switch in the namespace of an `isolated` test. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { commandIn, NodeProcess } from '../cluster-process.ts';
import { type CommandResult, runProgram } from '../program.ts';
import { type Isolated, OWN_ADDRESSES } from './isolation.ts';
import { NameServer } from './name-server.ts';

export type Family = 4 | 6;

export interface SiteOptions {
  readonly size: number;
  /** Default: IPv4. */
  readonly families?: readonly Family[];
  /** The environment variables that say where the nodes listen. Default: every listener on `0.0.0.0`. */
  readonly listeners?: Readonly<Record<string, string>>;
  /** A program, with arguments, that becomes the node. */
  readonly through?: readonly string[];
}

export interface SiteHost {
  readonly name: string;
  readonly ip: Readonly<Record<Family, string>>;
  /** Put before a command to run it on this host. */
  readonly inside: readonly string[];
  readonly node: NodeProcess;
}

const ipv4Listeners = {
  HOLDFAST_LISTEN: '0.0.0.0:7400',
  HOLDFAST_HTTP: '0.0.0.0:8400',
  HOLDFAST_REDIS: '0.0.0.0:6379',
  HOLDFAST_REDIS_SENTINEL: '0.0.0.0:26379',
};

/** Runs a program that must succeed. @returns its output */
export async function run(words: readonly string[], input = ''): Promise<string> {
  const { code, stdout, stderr } = await runProgram(words, { input });
  assert.equal(code, 0, `${words.join(' ')}: ${stderr}`);
  return stdout;
}

export class Site implements AsyncDisposable {
  readonly hosts: SiteHost[] = [];
  readonly token = randomBytes(32).toString('hex');
  readonly names = new NameServer();
  readonly #executable: string;
  readonly #directory: string;

  private constructor(clone: string, directory: string) {
    this.#executable = commandIn(clone);
    this.#directory = directory;
  }

  /** Creates the hosts, without starting their nodes. */
  static async create({ clone, directory }: Isolated, options: SiteOptions): Promise<Site> {
    const site = new Site(clone, await mkdtemp(join(directory, 'site-')));
    await writeFile(site.#tokenFile, site.token, { mode: 0o600 });
    const own = `address add ${OWN_ADDRESSES[4]}/24 dev switch\naddress add ${OWN_ADDRESSES[6]}/64 dev switch nodad`;
    // Without a fixed hardware address, a bridge changes its own as ports are added.
    const bridge = 'link add switch address 02:00:00:00:00:fe type bridge';
    await run(['ip', '-batch', '-'], `link set lo up\n${bridge}\n${own}\nlink set switch up\n`);
    await site.names.start();
    for (let number = 1; number <= options.size; number++) await site.#addHost(number, options);
    return site;
  }

  async start(hosts: readonly SiteHost[] = this.hosts): Promise<void> {
    await Promise.all(hosts.map(({ node }) => node.start([], this.#executable)));
  }

  host(name: string): SiteHost {
    return this.hosts.find((host) => host.name === name) ?? assert.fail(`no host is called ${name}`);
  }

  /** A client that resolves no name at first. */
  client(hosts: readonly SiteHost[], timeoutMs: number): Client {
    return new Client({ nodes: hosts.map(({ ip }) => `${ip[4]}:7400`), token: this.token, timeoutMs });
  }

  holdfast(...args: readonly string[]): Promise<CommandResult> {
    return this.holdfastOn({ inside: [] }, ...args);
  }

  holdfastOn({ inside }: Pick<SiteHost, 'inside'>, ...args: readonly string[]): Promise<CommandResult> {
    return runProgram([...inside, process.execPath, this.#executable, ...args, '--token-file', this.#tokenFile]);
  }

  /** Replaces the nftables rules for the packets that `hosts` receive. Without rules, all packets pass. */
  async filter(hosts: readonly Pick<SiteHost, 'inside'>[], ...rules: readonly string[]): Promise<void> {
    const chain = `chain input {\ntype filter hook input priority 0\n${rules.join('\n')}\n}`;
    const ruleset = `flush ruleset\ntable inet test {\n${chain}\n}\n`;
    await Promise.all(hosts.map(({ inside }) => run([...inside, 'nft', '-f', '-'], ruleset)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.hosts.map(({ node }) => node.kill()));
    this.names[Symbol.dispose]();
    const removals = this.hosts.map(({ name }) => `link delete to-${name}\nnetns delete ${name}\n`);
    await run(['ip', '-batch', '-'], `${removals.join('')}link delete switch\n`);
  }

  get #tokenFile(): string {
    return join(this.#directory, 'token');
  }

  async #addHost(number: number, { size, families = [4], listeners, through = [] }: SiteOptions): Promise<void> {
    const name = `n${number}`;
    const inside = ['nsenter', `--net=/run/netns/${name}`];
    const ip = { 4: `10.77.0.${number}`, 6: `fd77::${number}` };
    const cable = `link add to-${name} type veth peer name eth0 netns ${name}\nlink set to-${name} master switch up`;
    await run(['ip', '-batch', '-'], `netns add ${name}\n${cable}\n`);
    if (!families.includes(6)) await run([...inside, 'tee', '/proc/sys/net/ipv6/conf/all/disable_ipv6'], '1');
    const assigned = { 4: `address add ${ip[4]}/24 dev eth0\n`, 6: `address add ${ip[6]}/64 dev eth0 nodad\n` };
    const addresses = families.map((family) => assigned[family]).join('');
    await run([...inside, 'ip', '-batch', '-'], `${addresses}link set lo up\nlink set eth0 up\n`);
    const raw = { 4: Uint8Array.of(10, 77, 0, number), 6: Uint8Array.of(0xfd, 0x77, ...new Uint8Array(13), number) };
    this.names.records.set(
      name,
      families.map((family) => raw[family]),
    );
    const settings = {
      HOLDFAST_NAME: name,
      HOLDFAST_ADVERTISE: `${name}:7400`,
      HOLDFAST_JOIN: Array.from({ length: size }, (_, index) => `n${index + 1}:7400`).join(),
      HOLDFAST_EXPECT: size,
      HOLDFAST_TOKEN_FILE: this.#tokenFile,
      HOLDFAST_REDIS_PLAINTEXT: true,
      ...(listeners ?? ipv4Listeners),
    };
    const environment = ['env', ...Object.entries(settings).map(([variable, value]) => `${variable}=${value}`)];
    const node = new NodeProcess(name, join(this.#directory, name), [], [...inside, ...environment, ...through]);
    this.hosts.push({ name, ip, inside, node });
  }
}

/** An nftables match for the packets that these hosts send. */
export function from(hosts: readonly SiteHost[]): string {
  return `ip saddr { ${hosts.map(({ ip }) => ip[4]).join(', ')} }`;
}
