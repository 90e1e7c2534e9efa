import type { DiskOperation, MemoryDiskOptions } from '@holdfast/storage';
import type { Life } from '../cluster/life.ts';
import type { Random } from '../world/random.ts';

/** How long the operations of a sound disk take, ms. */
const SYNC_MS_MIN = 0.2;
const SYNC_MS_MAX = 2;
const SLOW_SYNC_MS = 20;

/** Room that a node keeps free on its disk, bytes. */
export const RESERVE_BYTES = 1_048_576;

/** What is wrong with one machine's disk at the moment. */
export class DiskTrouble {
  readonly #random: Random;
  /** The process that uses the disk. */
  life: Life | undefined;
  /** Less is free than is to be kept free. */
  isLow = false;
  /** Nothing more fits on it. */
  isFull = false;
  /** Every operation takes up to this long; 0: as a sound disk. */
  slowMs = 0;
  /** Only paths with this prefix are slow, as on a volume of their own. */
  slowPath = '';
  /** How long the next fsync takes, on every path. */
  syncMs: (() => number) | undefined;
  /** The next fsync fails, once. */
  failsNextSync = false;
  /** It has refused something since the process that runs now was started. */
  hasRefused = false;
  /** Called before each write of the engine. */
  onEngineWrite: (() => void) | undefined;
  /** Called when an fsync begins. */
  onSync = (): void => {};
  /** Called in the event in which an operation takes effect. */
  onStep: ((operation: DiskOperation, path: string) => void) | undefined;
  /** The path of each slow sync that is running, and its process. */
  readonly #slowSyncs = new Map<string, Life>();
  #isHung = false;
  #waiting: (() => void)[] = [];

  constructor(random: Random) {
    this.#random = random;
  }

  get isHung(): boolean {
    return this.#isHung;
  }

  hasSlowSyncOutside(directory: string): boolean {
    for (const [path, life] of this.#slowSyncs) if (life.isAlive && !path.startsWith(directory)) return true;
    return false;
  }

  /** Asynchronous operations neither end nor fail until it is let go. */
  hang(): void {
    this.#isHung = true;
  }

  letGo(): void {
    this.#isHung = false;
    for (const goOn of this.#waiting.splice(0)) goOn();
  }

  heal(): void {
    this.onEngineWrite = undefined;
    this.isLow = false;
    this.isFull = false;
    this.slowMs = 0;
    this.syncMs = undefined;
    this.failsNextSync = false;
    this.letGo();
  }

  /** Binds this to a disk. Every operation counts as an effect of the process, when it begins and when it ends. */
  get options(): MemoryDiskOptions {
    return {
      isFull: () => {
        this.hasRefused ||= this.isFull;
        return this.isFull;
      },
      freeBytes: () => (this.isFull ? 0 : this.isLow ? RESERVE_BYTES / 2 : 1_000 * RESERVE_BYTES),
      fault: (operation, path) => {
        // Writes are synchronous.
        if (operation === 'write') this.onStep?.(operation, path);
        return this.#fault(operation);
      },
      delay: (operation, path) => {
        const delay = this.#delay(operation, path);
        if (delay === undefined) this.onStep?.(operation, path);
        else void delay.then(() => this.onStep?.(operation, path));
        return delay;
      },
    };
  }

  #fault(operation: DiskOperation): string | undefined {
    if (this.life?.effect() === false) return undefined;
    if (operation !== 'sync' || !this.failsNextSync) return undefined;
    this.failsNextSync = false;
    this.hasRefused = true;
    return 'EIO';
  }

  #delay(operation: DiskOperation, path: string): Promise<void> | undefined {
    const { life } = this;
    if (life === undefined) return undefined;
    if (!life.isAlive) return new Promise(() => {});
    if (operation === 'sync') this.onSync();
    if (this.#isHung) {
      return new Promise((resolve) => this.#waiting.push(() => life.enter(() => life.effect() && resolve())));
    }
    const delayMs = this.#durationMs(operation, path);
    if (delayMs === 0) return undefined;
    if (operation === 'sync' && delayMs > SLOW_SYNC_MS) {
      this.#slowSyncs.set(path, life);
      life.after(delayMs, () => this.#slowSyncs.delete(path));
    }
    return new Promise((resolve) => void life.after(delayMs, () => life.effect() && resolve()));
  }

  #durationMs(operation: DiskOperation, path: string): number {
    if (this.syncMs !== undefined && (operation === 'sync' || operation === 'syncDirectory')) return this.syncMs();
    if (this.slowMs > 0 && path.startsWith(this.slowPath)) return this.#random.between(0, this.slowMs);
    return operation === 'sync' || operation === 'syncDirectory' || operation === 'allocate'
      ? this.#random.between(SYNC_MS_MIN, SYNC_MS_MAX)
      : 0;
  }
}
