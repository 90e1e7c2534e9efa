import assert from 'node:assert/strict';
import type { BackupStatus } from '@holdfast/protocol';
import { MetricsPage } from '../../../http/src/metrics/metrics.ts';
import { ManualClock } from '../../../replica/test/manual-clock.ts';
import { processGauges } from '../../src/status/process-gauges.ts';
import { store, TestClient } from '../client-fixtures.ts';
import { Machine, MemberCluster } from '../member-cluster.ts';
import { MemoryNetwork } from '../memory-network.ts';
import { type Firing, Scrapes } from './scrapes.ts';

const EVERY_S = 15;
const RESERVE_BYTES = 1_000_000;
const SLOW_SYNC_MS = 400;
const TICK_MS = 500;
const BACKUP_EVERY_MS = 120_000;

/** What is wrong with the machine of a node. */
interface Trouble {
  isDiskHung?: boolean;
  isDiskSlow?: boolean;
  isDiskLow?: boolean;
  isMemoryShort?: boolean;
  backup?: BackupStatus;
}

/** Whole members in virtual time that are to take a backup every two minutes, written to and scraped four times a minute. */
export class WatchedCluster {
  readonly #cluster = new MemberCluster('c0ffee', new MemoryNetwork({ hasGossip: false }), new ManualClock(0));
  readonly #scrapes = new Scrapes(EVERY_S);
  readonly #troubles = new Map<string, Trouble>();
  readonly #hung: (() => void)[] = [];
  #client: TestClient | undefined;
  #stored = 0;

  /** `n1` to `nSIZE`, in 1970. */
  static async start(size: number): Promise<WatchedCluster> {
    const watched = new WatchedCluster();
    for (let number = 1; number <= size; number += 1) await watched.#addNode(`n${number}`);
    const host = watched.#cluster.network.createHost('client');
    watched.#client = new TestClient(await host.dial('n1:7400', '/holdfast/client/1', {}));
    await watched.#client.hello();
    return watched;
  }

  /** To be changed at will. */
  trouble(name: string): Trouble {
    const trouble = this.#troubles.get(name) ?? {};
    this.#troubles.set(name, trouble);
    return trouble;
  }

  kill(...names: string[]): Promise<void> {
    return this.#cluster.kill(...names);
  }

  /** The machine comes back with a wrong clock. */
  restart(name: string, wallOffsetMs: number): Promise<void> {
    return this.#start(name, { wallOffsetMs });
  }

  async pass(minutes: number): Promise<void> {
    const { clock, machines } = this.#cluster;
    for (let i = 0; i < (minutes * 60) / EVERY_S; i += 1) {
      this.#stored += 1;
      await this.#client?.send(store(this.#stored));
      await clock.pass(EVERY_S * 1_000);
      const pages = [...machines.values()].map(async (machine) => [machine.name, await this.#scrape(machine)]);
      this.#scrapes.add(Object.fromEntries(await Promise.all(pages)));
    }
  }

  /** These alerts, and no others. */
  assertFiring(firing: readonly Firing[]): void {
    assert.equal(this.#scrapes.difference(firing), undefined);
  }

  /** Disks that hang let go first: a node that stops waits for its own. */
  stop(): Promise<void> {
    for (const goOn of this.#hung.splice(0)) goOn();
    for (const trouble of this.#troubles.values()) Object.assign(trouble, { isDiskHung: false, isDiskSlow: false });
    return this.#cluster.stop();
  }

  async #addNode(name: string): Promise<void> {
    const trouble = this.trouble(name);
    const machine = new Machine(name, {
      delay: (operation) => (operation === 'sync' ? this.#syncing(trouble) : undefined),
      freeBytes: () => (trouble.isDiskLow ? RESERVE_BYTES / 2 : 1_000 * RESERVE_BYTES),
    });
    this.#cluster.machines.set(name, machine);
    await this.#start(name, name === 'n1' ? {} : { join: ['n1:7400'] });
    await this.#cluster.serve(name);
  }

  #syncing({ isDiskHung, isDiskSlow }: Trouble): Promise<void> | undefined {
    if (!isDiskHung && !isDiskSlow) return undefined;
    return new Promise((resolve) => {
      this.#hung.push(resolve);
      if (isDiskSlow) this.#cluster.clock.after(SLOW_SYNC_MS, resolve);
    });
  }

  #start(name: string, options: { readonly join?: readonly string[]; readonly wallOffsetMs?: number }): Promise<void> {
    const backupStatus = () => this.trouble(name).backup ?? null;
    const settings = { reserveBytes: RESERVE_BYTES, tickMs: TICK_MS, backupStatus, backupEveryMs: BACKUP_EVERY_MS };
    return this.#cluster.start(name, `${name}:7400`, { ...options, ...settings });
  }

  #scrape({ name, member, meters }: Machine): Promise<string> | undefined {
    if (member === undefined) return undefined;
    const process = { ...processGauges(), wallMs: this.#cluster.clock.wallMs() };
    if (this.trouble(name).isMemoryShort) process.anonymousMemoryBytes = 0.95 * process.memoryBytesMax;
    return new MetricsPage({ meters, gauges: () => ({ process, member: member.observation.gauges() }) }).text();
  }
}
