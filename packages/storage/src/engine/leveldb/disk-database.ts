import { ClassicLevel } from 'classic-level';
import { translateWrite } from '../level-failures.ts';
import {
  type LevelBatch,
  type LevelDatabase,
  type LevelIterator,
  type LevelIteratorOptions,
  VIEWS,
} from '../level-port.ts';
import { BatchWriter } from './batch-writer.ts';
import { FrozenView, FrozenViews, type Leveldb } from './frozen-views.ts';
import { checkTables } from './level-tables.ts';

/**
 * LevelDB's table cache, its memtable, and its blocks, each of which it writes with a call of the system. Values are not
 * compressed here: the CPU is scarcer than the disk.
 */
const OPTIONS = {
  cacheSize: 8 * 1_048_576,
  writeBufferSize: 8 * 1_048_576,
  blockSize: 16_384,
  compression: false,
} as const;

/** The database of the backend `disk`: LevelDB, with views that are safe and batches of any size. */
export class DiskDatabase implements LevelDatabase {
  readonly supports = { permanence: true, copiesValues: true };
  readonly #leveldb: Leveldb;
  readonly #views: FrozenViews;
  readonly #writer: BatchWriter;

  private constructor(leveldb: Leveldb, yieldTurn: () => Promise<void>) {
    this.#leveldb = leveldb;
    this.#views = new FrozenViews(leveldb);
    this.#writer = new BatchWriter(leveldb, this.#views, yieldTurn);
  }

  static async open(directory: string, yieldTurn: () => Promise<void>): Promise<DiskDatabase> {
    await checkTables(directory);
    const leveldb: Leveldb = new ClassicLevel(directory, { ...OPTIONS, ...VIEWS });
    await leveldb.open();
    const database = new DiskDatabase(leveldb, yieldTurn);
    try {
      await database.#writer.recover();
    } catch (error) {
      await leveldb.close();
      throw translateWrite({ directory }, error);
    }
    return database;
  }

  get status(): string {
    return this.#leveldb.status;
  }

  open(): Promise<void> {
    return this.#leveldb.open();
  }

  /** The lock of LevelDB goes last: it stands for the whole directory. */
  close(): Promise<void> {
    return this.#writer.close().finally(() => this.#leveldb.close());
  }

  getSync(key: Uint8Array): Uint8Array | undefined {
    return this.#leveldb.getSync(key);
  }

  get(
    key: Uint8Array,
    { snapshot }: typeof VIEWS & { readonly snapshot: FrozenView },
  ): Promise<Uint8Array | undefined> {
    return snapshot.get(key);
  }

  /** One without a view is a snapshot itself: it must be closed before anything is written. */
  iterator({ snapshot, ...range }: LevelIteratorOptions): LevelIterator {
    return snapshot instanceof FrozenView ? snapshot.iterator(range) : this.#leveldb.iterator(range);
  }

  snapshot(): FrozenView {
    return this.#views.open();
  }

  batch(): LevelBatch {
    return this.#writer.batch();
  }

  flush(): Promise<void> {
    return this.#writer.flush();
  }

  clear(): Promise<void> {
    return this.#leveldb.clear();
  }

  approximateSize(start: Uint8Array, end: Uint8Array): Promise<number> {
    return this.#leveldb.approximateSize(start, end);
  }

  getProperty(name: string): string {
    return this.#leveldb.getProperty(name);
  }
}
