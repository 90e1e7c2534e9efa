/** A fleet of proxies in virtual time, which records the node that serves each proxy's reads. */
import assert from 'node:assert/strict';
import type { RequestService } from '@holdfast/frontend';
import type { Machine } from '../src/cluster/machine.ts';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { ProxyMachine } from '../src/proxies/proxy-machine.ts';
import type { RespClient } from '../src/redis/resp-client.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';

export const ZONES = 3;
export const ZONE_ROUND_TRIP_MS = 2;
const HOST_ROUND_TRIP_MS = 0.1;

export interface Move {
  readonly atMs: number;
  readonly proxy: number;
  readonly to: Machine;
}

export class Fleet {
  readonly cluster: VirtualCluster;
  readonly nodes: readonly Machine[];
  readonly proxies: readonly ProxyMachine[];
  /** For each proxy, the node that got its latest read. */
  readonly used: Machine[] = [];
  readonly moves: Move[] = [];
  readonly #idle: RespClient[][];
  readonly #watched = new WeakSet<RequestService>();
  readonly #latestTurns: number[] = [];
  #turns = 0;

  private constructor(cluster: VirtualCluster, size: number) {
    this.cluster = cluster;
    this.nodes = cluster.running.map(({ machine }) => machine);
    const addresses = this.nodes.map(({ hostAddress }) => hostAddress);
    this.proxies = Array.from({ length: size }, (_, index) => new ProxyMachine(cluster.world, `p${index}`, addresses));
    this.#idle = this.proxies.map(() => []);
  }

  /**
   * @param layout With `zones`, the nodes and the proxies are dealt out to three zones. With `jitter`, every round trip takes a
   *   random 0.2 to 2 ms.
   */
  static async start(size: number, layout: 'zones' | 'jitter', leaseReads = false): Promise<Fleet> {
    const fleet = new Fleet(await VirtualCluster.start({ hasDiskEngine: false, leaseReads }), size);
    if (layout === 'zones') fleet.#separateZones();
    for (const proxy of fleet.proxies) proxy.start();
    await fleet.cluster.until(() => fleet.proxies.every(({ redisListener }) => redisListener !== undefined));
    return fleet;
  }

  get nowMs(): number {
    return this.cluster.world.scheduler.nowMs;
  }

  /** The number of proxies that read from each node. */
  get shares(): number[] {
    return this.nodes.map((node) => this.used.filter((used) => used === node).length);
  }

  /** Sends a command on a connection that has no other in flight. */
  async send(proxy: number, ...args: string[]): Promise<unknown> {
    const connection = this.#idle[proxy]?.pop() ?? connectRedis(this.proxies[proxy] ?? assert.fail());
    const reply = await connection.send(...args);
    assert.ok(reply !== undefined && !(reply instanceof Error), `${args[0]} returned ${reply}`);
    this.#idle[proxy]?.push(connection);
    return reply;
  }

  /** Every proxy reads at this interval, without waiting for its earlier reads. All reads must succeed. */
  async read(durationMs: number, intervalMs: number): Promise<void> {
    const reads: Promise<unknown>[] = [];
    for (const endMs = this.nowMs + durationMs; this.nowMs < endMs; await this.cluster.run(intervalMs)) {
      for (const node of this.nodes) this.#watch(node);
      const turn = ++this.#turns;
      reads.push(...this.proxies.map((_, proxy) => this.send(proxy, 'GET', `reader:${proxy}:${turn}:`)));
    }
    await this.cluster.complete(Promise.all(reads));
  }

  #separateZones(): void {
    const { network } = this.cluster.world;
    const delayMs = HOST_ROUND_TRIP_MS / 2;
    network.conditions = { ...network.conditions, delayMsMin: delayMs, delayMsMax: delayMs };
    const hosts = [...this.nodes, ...this.proxies];
    for (const [from, one] of hosts.entries()) {
      for (const [to, other] of hosts.entries()) {
        if (from % ZONES !== to % ZONES)
          network.link(one.name, other.name).lagMs = () => ZONE_ROUND_TRIP_MS / 2 - delayMs;
      }
    }
  }

  #watch(machine: Machine): void {
    const requests = machine.node?.requests;
    if (requests === undefined || this.#watched.has(requests)) return;
    this.#watched.add(requests);
    const submitEncoded = requests.submitEncoded.bind(requests);
    requests.submitEncoded = (client, wire, ...rest) => {
      const [, proxy = 0, turn = 0] = /reader:(\d+):(\d+):/.exec(Buffer.from(wire.body).toString())?.map(Number) ?? [];
      // A slow node still gets reads that the proxy has since sent to another.
      if (turn > (this.#latestTurns[proxy] ?? 0)) {
        this.#latestTurns[proxy] = turn;
        if ((this.used[proxy] ?? machine) !== machine) this.moves.push({ atMs: this.nowMs, proxy, to: machine });
        this.used[proxy] = machine;
      }
      submitEncoded(client, wire, ...rest);
    };
  }
}
