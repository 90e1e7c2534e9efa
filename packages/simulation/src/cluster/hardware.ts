import { MemoryDisk } from '@holdfast/storage';
import { DiskTrouble } from '../disk/disk-trouble.ts';
import type { World } from '../world/world.ts';
import { MachineClock } from './machine-clock.ts';

const PORT = 7_400;
export const NORMAL_MEMORY_SHARE = 1 / 32;

/** What outlasts the processes of a machine. */
export class Hardware {
  /** Also its host name, and the name of its node. */
  readonly name: string;
  readonly disk: MemoryDisk;
  readonly trouble: DiskTrouble;
  readonly clock: MachineClock;
  /** Newest version of the state machine that its program can run. */
  version: number;
  /** What its memory gauge reads, as a share of its memory. */
  memoryShare = NORMAL_MEMORY_SHARE;
  /** Most of that is free, but the allocator keeps it. */
  retainsMemory = false;
  readonly #dns: Map<string, string>;

  constructor(world: World, name: string) {
    this.name = name;
    this.version = world.profile.firstVersion;
    this.trouble = new DiskTrouble(world.random.disk);
    this.disk = new MemoryDisk(this.trouble.options);
    this.clock = new MachineClock(world.scheduler);
    this.#dns = world.network.dns;
    this.ip = world.unusedIp();
  }

  get ip(): string {
    return this.#dns.get(this.name) ?? '';
  }

  /** Takes effect at the next start. */
  set ip(ip: string) {
    this.#dns.set(this.name, ip);
  }

  /** Where its node listens, and what it advertises. */
  get address(): string {
    return `${this.ip}:${PORT}`;
  }

  /** An address that follows the machine when it moves. */
  get hostAddress(): string {
    return `${this.name}:${PORT}`;
  }
}
