import { MemoryDisk } from '@holdfast/storage';
import { DiskHealth } from '../disk/disk-health.ts';
import type { World } from '../world/world.ts';
import { MachineClock } from './machine-clock.ts';

const PORT = 7_400;
export const NORMAL_MEMORY_SHARE = 1 / 32;

/** The parts of a machine that survive a restart of its process. */
export class Hardware {
  /** The machine's host name, and the name of its node. */
  readonly name: string;
  readonly disk: MemoryDisk;
  readonly diskHealth: DiskHealth;
  readonly clock: MachineClock;
  /** The newest state machine version that the installed program supports. */
  version: number;
  /** The simulated memory usage, as a fraction of the node's memory limit. */
  memoryShare = NORMAL_MEMORY_SHARE;
  /** If true, most of `memoryShare` is freed memory that the allocator has not returned to the system. */
  retainsMemory = false;
  readonly #dns: Map<string, string>;

  constructor(world: World, name: string) {
    this.name = name;
    this.version = world.profile.firstVersion;
    this.diskHealth = new DiskHealth(world.random.disk);
    this.disk = new MemoryDisk(this.diskHealth.options);
    this.clock = new MachineClock(world.scheduler);
    this.#dns = world.network.dns;
    this.ip = world.unusedIp();
  }

  get ip(): string {
    return this.#dns.get(this.name) ?? '';
  }

  /** DNS changes immediately, but the node listens on the new address only after a restart. */
  set ip(ip: string) {
    this.#dns.set(this.name, ip);
  }

  /** The node's listen and advertised address. */
  get address(): string {
    return `${this.ip}:${PORT}`;
  }

  /** The address by host name, which stays valid when the IP address changes. */
  get hostAddress(): string {
    return `${this.name}:${PORT}`;
  }
}
