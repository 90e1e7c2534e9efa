import type { DiskOperation, MemoryDiskOptions } from '@holdfast/storage';
import type { Incarnation } from '../cluster/incarnation.ts';
import type { Random } from '../world/random.ts';

/** The duration of a sync on a healthy disk. */
const SYNC_MS_MIN = 0.2;
const SYNC_MS_MAX = 2;
const SLOW_SYNC_MS = 20;

/** The space that a node keeps free on its disk. */
export const RESERVE_BYTES = 1_048_576;

export interface SmallVolume {
  /** Whether temporary data has made the disk low on space. */
  isCrowded(): boolean;
  /** Whether a write to this file fails with `ENOSPC`. */
  refuses(path: string): boolean;
}

/** The active faults of one machine's disk. */
export class DiskHealth {
  readonly #random: Random;
  /** The process that uses the disk. */
  incarnation: Incarnation | undefined;
  /** Free space is below the reserve. */
  isLow = false;
  isFull = false;
  /** Set while the volume has no room for temporary data. */
  smallVolume: SmallVolume | undefined;
  /** Each asynchronous operation under `slowPath` takes up to this long; 0 means normal speed. */
  slowMs = 0;
  /** Only paths with this prefix are slow, as on a volume of their own. */
  slowPath = '';
  /** If set, returns the duration of each fsync, regardless of `slowMs` and `slowPath`. */
  syncMs: (() => number) | undefined;
  /** The next fsync of a file fails, once. */
  failsNextSync = false;
  /** An operation has failed since the current process started. */
  hasRefused = false;
  /** Called once or twice during each write by the simulated storage engine. */
  onEngineWrite: (() => void) | undefined;
  /** Called when a file's fsync begins. */
  onSync = (): void => {};
  /** Called when a write or an asynchronous operation takes effect, after any delay. */
  onStep: ((operation: DiskOperation, path: string) => void) | undefined;
  /** The path of each slow sync that is running, and its process. */
  readonly #slowSyncs = new Map<string, Incarnation>();
  #isHung = false;
  #waiting: (() => void)[] = [];

  constructor(random: Random) {
    this.#random = random;
  }

  get isHung(): boolean {
    return this.#isHung;
  }

  hasSlowSyncOutside(directory: string): boolean {
    for (const [path, incarnation] of this.#slowSyncs)
      if (incarnation.isAlive && !path.startsWith(directory)) return true;
    return false;
  }

  /** Blocks all asynchronous operations until `unblock`. */
  hang(): void {
    this.#isHung = true;
  }

  unblock(): void {
    this.#isHung = false;
    for (const goOn of this.#waiting.splice(0)) goOn();
  }

  heal(): void {
    this.onEngineWrite = undefined;
    this.isLow = false;
    this.isFull = false;
    this.smallVolume = undefined;
    this.slowMs = 0;
    this.syncMs = undefined;
    this.failsNextSync = false;
    this.unblock();
  }

  /**
   * The hooks that inject these faults into a disk. The process can crash at the start of any operation, or after its
   * delay.
   */
  get options(): MemoryDiskOptions {
    return {
      isFull: () => {
        this.hasRefused ||= this.isFull;
        return this.isFull;
      },
      freeBytes: () =>
        this.isFull ? 0 : this.isLow || this.smallVolume?.isCrowded() ? RESERVE_BYTES / 2 : 1_000 * RESERVE_BYTES,
      // A crowded volume holds no other program's files, which could be to blame for the shortage.
      usedBytes: () => (this.smallVolume?.isCrowded() ? 0 : Number.POSITIVE_INFINITY),
      fault: (operation, path) => {
        // Writes are synchronous and never reach `delay` below, so report them here.
        if (operation === 'write') this.onStep?.(operation, path);
        return this.#fault(operation, path);
      },
      delay: (operation, path) => {
        const delay = this.#delay(operation, path);
        if (delay === undefined) this.onStep?.(operation, path);
        else void delay.then(() => this.onStep?.(operation, path));
        return delay;
      },
    };
  }

  #fault(operation: DiskOperation, path: string): string | undefined {
    if (this.incarnation?.effect() === false) return undefined;
    if (operation === 'write' && this.smallVolume?.refuses(path)) return 'ENOSPC';
    if (operation !== 'sync' || !this.failsNextSync) return undefined;
    this.failsNextSync = false;
    this.hasRefused = true;
    return 'EIO';
  }

  #delay(operation: DiskOperation, path: string): Promise<void> | undefined {
    const { incarnation } = this;
    if (incarnation === undefined) return undefined;
    if (!incarnation.isAlive) return new Promise(() => {});
    if (operation === 'sync') this.onSync();
    if (this.#isHung) {
      return new Promise((resolve) =>
        this.#waiting.push(() => incarnation.enter(() => incarnation.effect() && resolve())),
      );
    }
    const delayMs = this.#durationMs(operation, path);
    if (delayMs === 0) return undefined;
    if (operation === 'sync' && delayMs > SLOW_SYNC_MS) {
      this.#slowSyncs.set(path, incarnation);
      incarnation.after(delayMs, () => this.#slowSyncs.delete(path));
    }
    return new Promise((resolve) => void incarnation.after(delayMs, () => incarnation.effect() && resolve()));
  }

  #durationMs(operation: DiskOperation, path: string): number {
    if (this.syncMs !== undefined && (operation === 'sync' || operation === 'syncDirectory')) return this.syncMs();
    if (this.slowMs > 0 && path.startsWith(this.slowPath)) return this.#random.between(0, this.slowMs);
    return operation === 'sync' || operation === 'syncDirectory' || operation === 'allocate'
      ? this.#random.between(SYNC_MS_MIN, SYNC_MS_MAX)
      : 0;
  }
}
