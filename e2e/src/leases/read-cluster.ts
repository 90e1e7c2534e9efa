import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import type { Client } from '@holdfast/client';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import type { Site, SiteHost } from '../networks/site.ts';
import { addressOf, redisRoute } from '../slow-nodes/holdfast-site.ts';
import type { Route } from '../slow-nodes/scheduled-load.ts';
import { type ReadCounts, readCountsAt, readsBetween } from './read-counts.ts';

const KEYS = 10_000;
const READ_PAUSE_MS = 10;
const SETTLE_STEP_MS = 250;
const SETTLE_STEPS_MAX = 40;
const value = 'v'.repeat(512);

export interface Roles {
  readonly leader: SiteHost;
  readonly follower: SiteHost;
  /** The other follower, which no fault hits. */
  readonly bystander: SiteHost;
}

/** Three hosts of a site that form a cluster of their own, in which every node serves reads. */
export class ReadCluster implements AsyncDisposable {
  readonly hosts: readonly SiteHost[];
  readonly hasLeases: boolean;
  readonly #site: Site;
  readonly #client: Client;
  /** Redis connections stay on their node, which a native client would leave. */
  readonly #routes = new Map<SiteHost, Route>();

  constructor(site: Site, hosts: readonly SiteHost[], hasLeases: boolean) {
    this.#site = site;
    this.hosts = hosts;
    this.hasLeases = hasLeases;
    this.#client = site.client(hosts, 60_000);
  }

  async start(hosts = this.hosts): Promise<void> {
    const flags = ['--join', this.hosts.map(addressOf).join(), '--expect', '3'];
    await Promise.all(hosts.map(({ node }) => node.start([...flags, ...(this.hasLeases ? ['--lease-reads'] : [])])));
    for (const host of hosts) {
      await this.#routes.get(host)?.[Symbol.asyncDispose]();
      const open = () => redisRoute(host.name, host.ip[4], 6379, this.#site.token).catch(() => undefined);
      this.#routes.set(host, await until(`${host.name} serves reads`, open));
    }
  }

  async roles(): Promise<Roles> {
    const leader = this.#site.host(await until('a leader', async () => (await this.#client.status()).leader ?? false));
    const [follower, bystander] = this.hosts.filter((host) => host !== leader);
    assert.ok(follower && bystander);
    return { leader, follower, bystander };
  }

  /** By a native client, which sends it to the leader. */
  write(): Promise<unknown> {
    return this.#client.store(anyKey(), value);
  }

  writeThrough(host: SiteHost): Promise<unknown> {
    return (this.#routes.get(host) ?? assert.fail()).write(anyKey(), value);
  }

  /** Every node serves reads during `work`. Those of a faulty node may fail. */
  reading<T>(work: () => Promise<T>): Promise<T> {
    const reads = this.hosts.map((host) => async () => {
      await this.#routes
        .get(host)
        ?.read(anyKey())
        .catch(() => {});
      await sleep(READ_PAUSE_MS);
    });
    return repeating(reads, work);
  }

  readCounts(): Promise<ReadCounts[]> {
    return Promise.all(this.hosts.map(({ ip }) => readCountsAt(`http://${ip[4]}:8400`, this.#site.token)));
  }

  /**
   * Waits until every node serves reads, and with leases nearly all of them alone, or gives up. Call it within `reading`.
   * @returns the latest reads
   */
  async settle(): Promise<ReadCounts[]> {
    for (let step = 1; ; step++) {
      const before = await this.readCounts();
      await sleep(SETTLE_STEP_MS);
      const reads = readsBetween(before, await this.readCounts());
      const isSettled = reads.every(({ lease, all }) => all > 0 && (!this.hasLeases || lease >= 0.9 * all));
      if (isSettled || step === SETTLE_STEPS_MAX) return reads;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([
      this.#client.close(),
      ...[...this.#routes.values()].map((route) => route[Symbol.asyncDispose]()),
    ]);
  }
}

/** Runs each step in a closed loop until `work` ends. */
export async function repeating<T>(steps: readonly (() => Promise<unknown>)[], work: () => Promise<T>): Promise<T> {
  let isOver = false;
  const loops = steps.map(async (step) => {
    while (!isOver) await step();
  });
  const result = work().finally(() => {
    isOver = true;
  });
  return (await Promise.all([result, ...loops]))[0];
}

function anyKey(): string {
  return `session:${randomInt(KEYS)}`;
}
