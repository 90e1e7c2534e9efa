import {
  type Disk,
  type DiskFile,
  type Engine,
  type EnginePair,
  type EngineRange,
  type EngineSnapshot,
  type EngineWrite,
  StorageError,
} from '@holdfast/storage';
import type { Counts } from '../world/counts.ts';
import type { Random } from '../world/random.ts';
import { type Change, decodeJournal, encodeBatch } from './journal.ts';

/** The keys of a state machine checkpoint: the prefix of its data blocks, and the key of its root record. */
const BLOCK_PREFIX = '\xff\xfe\x20';
const ROOT_KEY = '\xff\xff\x10';

interface EnginePorts {
  readonly disk: Disk;
  readonly directory: string;
  /** Waits for as long as a write takes. */
  readonly delay: () => Promise<void>;
  readonly counts: Counts;
}

/**
 * Replaces LevelDB, which cannot use a simulated disk. Batches are appended to a journal that only `checkpoint` syncs, so
 * a killed process keeps them all, and a power cut keeps a prefix.
 */
export class SimulatedEngine implements Engine {
  readonly kind = 'disk';
  readonly keyIds = [];
  #onFailure: (error: StorageError) => void = () => {};
  /** Signals an engine failure. `clear` replaces this promise, as in the real engine. */
  failed = this.#nextFailure();
  readonly #ports: EnginePorts;
  readonly #values = new Map<string, Uint8Array>();
  #file: DiskFile | undefined;
  #sizeBytes = 0;
  /** Serializes disk operations. After a failure it stays rejected, so all later operations fail. */
  #queue: Promise<void> = Promise.resolve();

  private constructor(ports: EnginePorts) {
    this.#ports = ports;
  }

  static async open(ports: EnginePorts): Promise<SimulatedEngine> {
    const engine = new SimulatedEngine(ports);
    await engine.#enqueue(() => engine.#recover());
    return engine;
  }

  reportDamage(problem: string, cause?: unknown): StorageError {
    const error = new StorageError({ code: 'ENGINE_DAMAGED', directory: this.#ports.directory, problem }, { cause });
    this.#onFailure(error);
    return error;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const name = nameOf(key);
    if (name.startsWith(BLOCK_PREFIX)) this.#ports.counts.blocksRead += 1;
    const value = this.#values.get(name);
    return value && Buffer.from(value);
  }

  write(batch: Iterable<EngineWrite>): Promise<void> {
    const { delay, counts } = this.#ports;
    return this.#enqueue(async () => {
      await delay();
      const changes = Array.from(
        batch,
        (write): Change => [nameOf(write.key), write.type === 'put' ? Buffer.from(write.value) : undefined],
      );
      // Append new blocks first, then other keys, and block deletions last. The Engine interface allows a crash between
      // these parts of a batch.
      const blocks = changes.filter(([key]) => key.startsWith(BLOCK_PREFIX));
      this.#append(blocks.filter(([, value]) => value !== undefined));
      if (blocks.length > 0) await delay();
      this.#append(changes.filter(([key]) => !key.startsWith(BLOCK_PREFIX)));
      this.#append(blocks.filter(([, value]) => value === undefined));
      this.#apply(changes);
      for (const [key, value] of changes) {
        if (key === ROOT_KEY) counts.checkpoints += 1;
        else if (key.startsWith(BLOCK_PREFIX)) counts[value === undefined ? 'blocksDeleted' : 'blocksWritten'] += 1;
      }
    });
  }

  /**
   * Simulates a corrupt block by deleting it. The real engine checksums its values, so offline repair sees a corrupt
   * block as missing.
   */
  async loseBlock(random: Random): Promise<void> {
    const keys = [...this.#values.keys()].filter((key) => key.startsWith(BLOCK_PREFIX));
    if (keys.length === 0) return;
    this.#values.delete(random.pick(keys));
    await this.#enqueue(() => this.#rewrite());
  }

  snapshot(): EngineSnapshot {
    const values = new Map(this.#values);
    return {
      get: async (key) => values.get(nameOf(key)),
      read: async (range) => readRange(values, range),
      release: async () => {},
    };
  }

  async checkpoint(): Promise<boolean> {
    await this.#enqueue(async () => this.#file?.sync());
    return true;
  }

  clear(): Promise<void> {
    return this.#enqueue(() => {
      this.#values.clear();
      this.failed = this.#nextFailure();
      return this.#rewrite();
    });
  }

  async renewKey(): Promise<void> {}

  async forgetOlderKeys(): Promise<void> {}

  async stats(): Promise<Record<string, string>> {
    return { backend: 'simulated' };
  }

  close(): Promise<void> {
    return this.#queue.catch(() => {});
  }

  #nextFailure(): Promise<StorageError> {
    return new Promise((resolve) => {
      this.#onFailure = resolve;
    });
  }

  async #recover(): Promise<void> {
    const { disk, directory, counts } = this.#ports;
    await disk.makeDirectory(directory);
    const file = await disk.open(`${directory}/journal`, { create: true });
    const bytes = Buffer.alloc(await file.sizeBytes());
    file.readSync(bytes, 0);
    const changes = decodeJournal(bytes);
    this.#apply(changes);
    if (this.#values.has(ROOT_KEY)) counts.startsFromCheckpoint += 1;
    const [lastKey, lastValue] = changes.at(-1) ?? [];
    if (lastValue !== undefined && lastKey?.startsWith(BLOCK_PREFIX)) counts.interruptedCheckpoints += 1;
    // Like LevelDB, never append to a file that is torn or whose sync may have failed.
    await this.#rewrite();
  }

  async #rewrite(): Promise<void> {
    const { disk, directory } = this.#ports;
    const path = `${directory}/journal`;
    await disk.remove(`${path}.new`);
    this.#file = await disk.open(`${path}.new`, { create: true });
    this.#sizeBytes = 0;
    this.#append([...this.#values].sort(byKey));
    await this.#file.sync();
    await disk.rename(`${path}.new`, path);
    await disk.syncDirectory(directory);
  }

  #append(changes: readonly Change[]): void {
    if (changes.length === 0) return;
    const bytes = encodeBatch(changes);
    this.#file?.writeSync([bytes], this.#sizeBytes);
    this.#sizeBytes += bytes.length;
  }

  #apply(changes: readonly Change[]): void {
    for (const [key, value] of changes) {
      if (value === undefined) this.#values.delete(key);
      else this.#values.set(key, value);
    }
  }

  #enqueue(work: () => Promise<void>): Promise<void> {
    this.#queue = this.#queue.then(work).catch((error) => {
      // The process has crashed, so it never sees the result.
      if (error?.code === 'EBADF') return new Promise<never>(() => {});
      if (error?.code !== 'EIO' && error?.code !== 'ENOSPC') throw error;
      const details = { directory: this.#ports.directory, problem: error.message, errno: error.code };
      const failure = new StorageError({ code: error.code === 'EIO' ? 'ENGINE_FAILED' : 'ENGINE_FULL', ...details });
      this.#onFailure(failure);
      throw failure;
    });
    return this.#queue;
  }
}

function nameOf(key: Uint8Array): string {
  return Buffer.from(key).toString('latin1');
}

function byKey([one]: Change, [other]: Change): number {
  return one < other ? -1 : 1;
}

function readRange(values: ReadonlyMap<string, Uint8Array>, range: EngineRange): EnginePair[] {
  const [from, to, after] = [nameOf(range.from), nameOf(range.to), range.after ? nameOf(range.after) : ''];
  const pairs: EnginePair[] = [];
  let sizeBytes = 0;
  for (const [key, value] of [...values].filter(([name]) => name >= from && name < to && name > after).sort(byKey)) {
    sizeBytes += key.length + value.length;
    if (pairs.length >= range.limit || (pairs.length > 0 && sizeBytes > range.sizeBytesMax)) break;
    pairs.push({ key: Buffer.from(key, 'latin1'), value });
  }
  return pairs;
}
