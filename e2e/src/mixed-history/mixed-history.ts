/** Clients of Redis, of Holdfast and of HTTP use the same sessions through all nodes while these fail: is it one copy? */

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import {
  checkHistory,
  type ObservedTransaction,
  type Operation,
  type Result,
} from '../../../packages/linearizability/src/index.ts';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess, command, type NodeProcess, rotations } from '../cluster-process.ts';
import { type ReadCounts, readCountsAt, sumOf } from '../leases/read-counts.ts';
import { type Proxies, startProxies } from '../redis-route.ts';
import { writesOf } from './counting.ts';
import { type Endpoint, token } from './endpoint.ts';
import { HttpEndpoint } from './http-endpoint.ts';
import type { Lie } from './lies.ts';
import { NativeEndpoint } from './native-endpoint.ts';
import { cut, type NodeHost, type Partition } from './network.ts';
import { type Keys, RecordingClient } from './recording-client.ts';
import { RedisEndpoint } from './redis-endpoint.ts';
import { recordTransactions } from './redis-transactions.ts';

const NODES = 3;
const WORDS = 3;
/** Longer than followers wait for a leader: another one is elected meanwhile. */
const FROZEN_MS = 1_500;
/** Longer than a node keeps a request of Redis waiting. */
const PARTED_MS = 3_500;
/** Twice a follower's lease, so that some pauses end within a lease, and some after it. */
const PAUSED_MS_MAX = 600;
const DEAD_MS = 500;
const CALM_MS = 300;
/** So many operations of each client, about, that is told lies. */
const LIED_TO = 40;
/** A slow host continues after the faults until its history is this long. */
const OPERATIONS_MIN = 250;

export interface Round {
  readonly operations: readonly Operation[];
  readonly result: Result;
}

interface Options {
  readonly hasProxies?: boolean;
  /** Starts the nodes with `--lease-reads`, and adds a pause of a follower and a leadership transfer to each round. */
  readonly hasLeases?: boolean;
  /** The command of the release that the nodes run until `underUpgrade`. */
  readonly executable?: string;
}

/** @returns a summary of a round that is linearizable */
export function assertLinearizable({ operations, result }: Round): string {
  assert.ok(result.ok, result.verdict === 'violation' ? result.explanation : result.verdict);
  const unknown = operations.filter(({ status }) => status === 'info').length;
  return `${operations.length} operations, ${unknown} unknown: ${result.verdict}`;
}

/** A cluster with every listener of every node open. */
export class MixedHistory implements AsyncDisposable {
  readonly #cluster: ClusterProcess;
  readonly #endpoints: readonly Endpoint[];
  readonly #hosts: readonly NodeHost[];
  readonly #random: () => number;
  readonly #nodes: readonly Ports[];
  readonly #proxies: Proxies;
  readonly #options: Options;
  readonly #upgraded = new Set<NodeProcess>();
  /** For each node, the reads of its processes that have ended. */
  readonly #earlierReads: ReadCounts[] = [];
  #rounds = 0;

  private constructor(
    cluster: ClusterProcess,
    endpoints: readonly Endpoint[],
    hosts: readonly NodeHost[],
    random: () => number,
    nodes: readonly Ports[],
    proxies: Proxies,
    options: Options,
  ) {
    this.#options = options;
    this.#proxies = proxies;
    this.#nodes = nodes;
    this.#cluster = cluster;
    this.#endpoints = endpoints;
    this.#hosts = hosts;
    this.#random = random;
  }

  /** @param hosts one for each node; none: all are on loopback, where there are no partitions */
  static async start(
    random: () => number,
    hosts: readonly NodeHost[] = [],
    options: Options = {},
  ): Promise<MixedHistory> {
    const cluster = await ClusterProcess.start(0);
    try {
      const tokenFile = join(cluster.directory, 'token');
      await writeFile(tokenFile, token, { mode: 0o600 });
      const nodes: Ports[] = [];
      for (let i = 0; i < NODES; i += 1) nodes.push(await addNode(cluster, tokenFile, hosts[i], options));
      const { addresses } = cluster;
      const proxies = await startProxies(addresses, options.hasProxies);
      const routes = nodes.map((node, i) => ({
        ...node,
        ...(proxies[i] && { host: '127.0.0.1', redis: proxies[i].port }),
      }));
      const open = () =>
        routes.flatMap(({ name, host, redis, origin }, i) => [
          new RedisEndpoint(name, host, redis),
          new NativeEndpoint(name, rotations(addresses)[i] ?? []),
          new HttpEndpoint(name, origin),
        ]);
      return new MixedHistory(cluster, [...open(), ...open()], hosts, random, routes, proxies, options);
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** The network is parted for a while, or else the leader is frozen. Then whoever leads is killed and started again. */
  underFaults(partition?: Partition): Promise<Round> {
    return this.#recordDuring(() => this.#disturb(partition));
  }

  /** Restarts one node with this release, awaits `whenStarted`, and continues as `underFaults` does. */
  underUpgrade(node: NodeProcess, whenStarted?: () => Promise<void>): Promise<Round> {
    return this.#recordDuring(async () => {
      await node.stop();
      this.#upgraded.add(node);
      await node.start();
      await whenStarted?.();
      await this.#disturb(undefined);
    });
  }

  get nodes(): readonly NodeProcess[] {
    return this.#cluster.nodes;
  }

  /** For each node, the reads of all its processes so far. */
  readCounts(): Promise<ReadCounts[]> {
    return Promise.all(this.#nodes.map((_, at) => this.#readCountsOf(at)));
  }

  async #readCountsOf(at: number): Promise<ReadCounts> {
    const current = await readCountsAt(this.#nodes[at]?.origin ?? '', token);
    return sumOf([current, this.#earlierReads[at] ?? sumOf([])]);
  }

  #recordDuring(faults: () => Promise<void>): Promise<Round> {
    return this.#record(this.#endpoints, async (clients) => {
      // A client that never gets in would see nothing wrong.
      const isServed = ({ operations }: RecordingClient) => operations.some(({ status }) => status === 'ok');
      await until('an answer for every client', async () => clients.every(isServed));
      await faults();
      await untilRecorded(clients, OPERATIONS_MIN);
    });
  }

  /** The same faults under Redis pipelines, transactions and scripts. */
  transactionsUnderFaults(partition?: Partition): Promise<readonly ObservedTransaction[]> {
    const seed = Math.floor(this.#random() * 2 ** 32);
    return recordTransactions(this.#nodes, this.#cluster.addresses, seed, () => this.#disturb(partition));
  }

  async #disturb(partition: Partition | undefined): Promise<void> {
    await sleep(CALM_MS);
    await (partition === undefined ? freeze(await this.#leader()) : this.#part(partition));
    await sleep(CALM_MS);
    if (this.#options.hasLeases) await this.#disturbLeases();
    const leader = await this.#leader();
    const at = this.nodes.indexOf(leader);
    this.#earlierReads[at] = await this.#readCountsOf(at);
    await leader.kill();
    await sleep(DEAD_MS);
    await leader.start(undefined, this.#upgraded.has(leader) ? command : this.#options.executable);
    await sleep(CALM_MS);
  }

  async #disturbLeases(): Promise<void> {
    const leader = await this.#leader();
    const followers = this.nodes.filter((node) => node !== leader);
    await freeze(followers[Math.floor(this.#random() * followers.length)] ?? leader, this.#random() * PAUSED_MS_MAX);
    await sleep(CALM_MS);
    await using client = new Client({ nodes: this.#cluster.addresses, token, timeoutMs: 60_000 });
    await client.execute({ type: 'step-down', to: null });
    await sleep(CALM_MS);
  }

  /** Nothing fails, but clients are told lies. */
  withLies(lie: Lie): Promise<Round> {
    return this.#record(this.#endpoints.map(lie), (clients) => untilRecorded(clients, LIED_TO * clients.length));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#endpoints.map((each) => each.close()));
    await this.#proxies[Symbol.asyncDispose]();
    await this.#cluster[Symbol.asyncDispose]();
  }

  /** The one that most nodes name. */
  #leader(): Promise<NodeProcess> {
    return until('a leader', async () => {
      const named = await Promise.all(this.#cluster.addresses.map(leaderAt));
      return this.#cluster.nodes.find(({ name }) => named.filter((each) => each === name).length > NODES / 2);
    });
  }

  async #part({ directions, deposes }: Partition): Promise<void> {
    const before = await this.#leader();
    const at = this.#cluster.nodes.indexOf(before);
    const [leader, first, second] = [...this.#hosts.slice(at), ...this.#hosts.slice(0, at)];
    if (!leader || !first || !second) throw new Error('a partition needs a place for each node');
    await using _cut = await cut(directions(leader, first, second));
    await sleep(PARTED_MS);
    if (deposes) await until('another leader', async () => (await this.#leader()) !== before);
  }

  async #record(
    endpoints: readonly Endpoint[],
    happen: (clients: readonly RecordingClient[]) => Promise<void>,
  ): Promise<Round> {
    this.#rounds += 1;
    const prefix = `round-${this.#rounds}`;
    const keys: Keys = {
      words: Array.from({ length: WORDS }, (_, i) => `${prefix}-word-${i}`),
      counters: { text: `${prefix}-text`, field: `${prefix}-field` },
    };
    const clients = endpoints.map((endpoint, number) => new RecordingClient(number, endpoint, this.#random));
    const stop = new AbortController();
    // Half of them only read. The others soon wait for a write at a node that is cut off, and would see no old value.
    const load = Promise.all(clients.map((client, i) => client.work(keys, stop.signal, i >= clients.length / 2)));
    try {
      await Promise.race([happen(clients), load]);
    } finally {
      stop.abort();
      await load;
    }
    const operations = clients.flatMap((client) => client.operations);
    const increments = clients.flatMap((client) => client.increments);
    for (const counter of Object.values(keys.counters)) {
      const ofCounter = <T extends { readonly key: string }>(list: readonly T[]) =>
        list.filter(({ key }) => key === counter);
      operations.push(...writesOf(ofCounter(increments), ofCounter(operations)));
    }
    const result = checkHistory({ seed: null, skewMs: 0, lateMs: 0, operations, nemesis: [], finals: [] });
    return { operations, result };
  }
}

async function untilRecorded(clients: readonly RecordingClient[], count: number): Promise<void> {
  const recorded = () => clients.reduce((sum, { operations }) => sum + operations.length, 0);
  await until(`${count} operations`, async () => recorded() >= count);
}

interface Ports {
  readonly name: string;
  readonly host: string;
  readonly redis: number;
  readonly origin: string;
}

async function addNode(
  cluster: ClusterProcess,
  tokenFile: string,
  nodeHost: NodeHost | undefined,
  { hasLeases, executable }: Options,
): Promise<Ports> {
  const host = nodeHost?.address ?? '127.0.0.1';
  const [redis, http] = nodeHost === undefined ? [await freePort(), await freePort()] : [6379, 8400];
  const flags = ['--redis', `${host}:${redis}`, '--http', `${host}:${http}`, '--token-file', tokenFile];
  if (hasLeases) flags.push('--lease-reads');
  if (nodeHost === undefined)
    return { name: (await cluster.add(flags, [], executable)).name, host, redis, origin: `http://${host}:${http}` };
  flags.push('--redis-plaintext');
  flags.push('--listen', `${host}:7400`, '--http-cert', nodeHost.certificateFile, '--http-key', nodeHost.keyFile);
  const { name } = await cluster.add(flags, ['ip', 'netns', 'exec', nodeHost.namespace], executable);
  return { name, host, redis, origin: `https://${host}:${http}` };
}

/** By a new client: an older one may have moved to another node. */
async function leaderAt(address: string): Promise<string | null> {
  await using client = new Client({ nodes: [address], token, timeoutMs: 60_000 });
  return (await client.status()).leader;
}

async function freeze(node: NodeProcess, durationMs = FROZEN_MS): Promise<void> {
  node.freeze();
  await sleep(durationMs);
  node.thaw();
}
