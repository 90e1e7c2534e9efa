import type { StorageError } from '../errors.ts';
import { isBlockKey } from './block-keys.ts';
import type { Engine, EnginePair, EngineRange, EngineSnapshot, EngineWrite } from './engine.ts';
import { beyondAllKeys, markerKey, readMarkers, reservedFrom, writeCheckpoint } from './engine-markers.ts';
import { openRecords } from './engine-records.ts';
import { rewriteAll } from './engine-rewrite.ts';
import { wrapValue } from './engine-values.ts';
import type { KeyTable } from './key-table.ts';
import { damaged, failed, translate, translateWrite } from './level-failures.ts';
import { checkedMarkers, type LevelEngineOptions, openDatabase } from './level-opening.ts';
import { type LevelDatabase, type LevelSnapshot, views } from './level-port.ts';
import type { RecordFormat } from './record-format.ts';
import { ValuePacker } from './value-packer.ts';

/** Pairs per iterator call. The database returns fewer once it reaches `highWaterMarkBytes`. */
const PAIRS_PER_READ = 1_000;
/** Building a batch yields to the event loop after this many operations, which take about 2 µs each (20 µs encrypted). */
const OPERATIONS_PER_TURN = 1_024;
const ENCRYPTED_OPERATIONS_PER_TURN = 96;
/** Limits the value bytes that this thread encodes in one event loop turn. */
const VALUE_BYTES_PER_TURN = 393_216;
const READ_AHEAD_BYTES_MAX = 262_144;

/** An engine over any abstract-level database. */
export class LevelEngine implements Engine {
  readonly kind: Engine['kind'];
  #failureSignal = new FailureSignal();
  readonly #options: LevelEngineOptions;
  #database: LevelDatabase;
  #records: RecordFormat;
  readonly #packer: ValuePacker;
  /** Whether batches write numbered markers, so that a gap reveals a lost batch. False for in-memory databases. */
  readonly #hasMarkers: boolean;
  /** The number in the last marker written. Batches without a marker (see `#write`) get no number. */
  #sequence = 0;
  #checkpoint = 0;
  /** Set once `renewKey` has re-encrypted all records. `forgetOlderKeys` may then drop the key epochs before `number`. */
  #renewed: { readonly keyTable: KeyTable; readonly number: number } | undefined;
  /** The tail of the promise chain that serializes writes. */
  #last: Promise<unknown> = Promise.resolve();
  #failure: StorageError | undefined;

  private constructor(options: LevelEngineOptions, database: LevelDatabase, records: RecordFormat) {
    this.kind = options.kind;
    this.#options = options;
    this.#database = database;
    this.#records = records;
    this.#packer = new ValuePacker(options.records.compression);
    this.#hasMarkers = database.supports.permanence !== false;
  }

  /** @throws {StorageError} as `openDatabase` and `openRecords` */
  static async open(options: LevelEngineOptions): Promise<LevelEngine> {
    const database = await openDatabase(options);
    try {
      const found = await checkedMarkers(options, database);
      const records = await openRecords(database, options.directory, options.records, (found?.sequence ?? 0) === 0);
      const engine = new LevelEngine(options, database, records);
      engine.#sequence = found?.sequence ?? 0;
      engine.#checkpoint = found?.checkpoint ?? 0;
      return engine;
    } catch (error) {
      await database.close().catch(() => {});
      throw translate(options, error);
    }
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#check();
    const storedKey = this.#records.storedKey(key);
    let stored: Uint8Array | undefined;
    try {
      stored = this.#database.getSync(storedKey, this.#options.encoding);
    } catch (error) {
      throw this.#translate(error);
    }
    return stored === undefined ? undefined : this.#decode(storedKey, stored).value;
  }

  get failed(): Promise<StorageError> {
    return this.#failureSignal.failed;
  }

  reportDamage(problem: string, cause?: unknown): StorageError {
    return this.#reportIfDamaged(damaged(this.#options, problem, cause));
  }

  write(batch: Iterable<EngineWrite>): Promise<void> {
    return this.#inOrder(() => this.#write(batch));
  }

  snapshot(): EngineSnapshot {
    this.#check();
    const database = this.#database;
    const frozen = database.snapshot();
    return {
      get: (key) => this.#getFrom(database, frozen, key),
      read: (range) => this.#read(database, frozen, range),
      release: () => frozen.close(),
    };
  }

  async checkpoint(): Promise<boolean> {
    const database = this.#database;
    if (!this.#hasMarkers || (database.flush ?? database.compactRange) === undefined) return false;
    // The checkpoint covers only the batches submitted before this call.
    const sequence = await this.#inOrder(async () => this.#sequence);
    try {
      await this.#flush(database);
      await writeCheckpoint(database, this.#checkpoint, sequence);
    } catch (error) {
      throw this.#fail(error);
    }
    this.#checkpoint = sequence;
    return true;
  }

  async scrub(pause: () => Promise<void>): Promise<void> {
    await this.#database.scrub?.(pause).catch((error) => Promise.reject(this.#translate(error)));
  }

  clear(): Promise<void> {
    return this.#inOrder(async () => {
      try {
        if (this.#options.discard === undefined) await this.#database.clear(views);
        else {
          await this.#database.close();
          await this.#options.discard();
          this.#database = await openDatabase(this.#options);
        }
        this.#failureSignal = new FailureSignal();
        if (!this.#hasMarkers) return;
        if ((await readMarkers(this.#database)) !== undefined)
          throw this.#failed('it stores records outside its directory');
        await writeCheckpoint(this.#database, 0, 0);
        this.#sequence = 0;
        this.#checkpoint = 0;
        this.#records = await openRecords(this.#database, this.#options.directory, this.#options.records, true);
      } catch (error) {
        throw this.#fail(error);
      }
    });
  }

  get keyIds(): readonly string[] {
    return this.#records.keyTable?.keyIds ?? [];
  }

  async renewKey(report: (records: number) => void): Promise<void> {
    const { keyTable } = this.#records;
    if (keyTable === undefined) return;
    await this.#inOrder(() => this.#writeThrough(() => keyTable.renew()));
    const { number } = keyTable.current;
    await rewriteAll({
      database: this.#database,
      exclusively: (work) => this.#inOrder(async () => (this.#records.keyTable === keyTable ? work() : undefined)),
      decode: (storedKey, stored) => this.#decode(storedKey, stored),
      write: (batch) => this.#write(batch),
      translate: (error) => this.#translate(error),
      yieldTurn: this.#options.yieldTurn,
      report,
    });
    this.#renewed = { keyTable, number };
  }

  async forgetOlderKeys(): Promise<void> {
    const renewed = this.#renewed;
    this.#renewed = undefined;
    // If `clear` has replaced the key table since `renewKey`, there are no older keys to forget.
    if (renewed === undefined || renewed.keyTable !== this.#records.keyTable) return;
    await this.#inOrder(() => this.#writeThrough(() => renewed.keyTable.forgetBefore(renewed.number)));
  }

  async stats(): Promise<Record<string, number | string>> {
    this.#check();
    const database = this.#database;
    const stats: Record<string, number | string> = { backend: this.kind };
    if (this.#hasMarkers) {
      stats.batches = this.#sequence;
      stats.batchesCheckpointed = this.#checkpoint;
    }
    const sizeBytes = await database.approximateSize?.(new Uint8Array(1), beyondAllKeys, views);
    if (sizeBytes !== undefined) stats.tableSizeBytes = sizeBytes;
    const memory = database.getProperty?.('leveldb.approximate-memory-usage');
    if (memory !== undefined && memory !== '') stats.memoryBytes = Number(memory);
    return stats;
  }

  async close(): Promise<void> {
    await this.#last.catch(() => {});
    this.#failure ??= this.#failed('it is closed');
    await this.#packer.close();
    if (this.#database.status !== 'closed') await this.#database.close();
  }

  async #write(batch: Iterable<EngineWrite>): Promise<void> {
    const sequence = this.#sequence + 1;
    try {
      // A chained batch costs a quarter less than an array of operations.
      const chained = this.#database.batch();
      const { encoding } = this.#options;
      const records = this.#records;
      const perTurn = records.keyTable !== undefined ? ENCRYPTED_OPERATIONS_PER_TURN : OPERATIONS_PER_TURN;
      const { copiesValues = false, ordersBlocks = false } = this.#database.supports;
      // A batch normally ends with a numbered marker record, so that a gap reveals a lost batch. A batch of only data
      // blocks (immutable values under ascending keys) needs no marker if the database makes blocks durable before any
      // later marker (`ordersBlocks`).
      //
      // Omitting the marker avoids LevelDB compactions. Marker keys sort after all block keys, so a table file with
      // both kinds would overlap the key range of every later table file.
      let needsMarker = !ordersBlocks;
      const packer = this.#packer;
      const put = (key: Uint8Array, packed: readonly Uint8Array[]): void => {
        const storedKey = records.storedKey(key);
        const stored = records.encode(storedKey, key, packed);
        chained.put(storedKey, copiesValues ? stored : stored.slice(), encoding);
      };
      let count = 0;
      let valueBytes = 0;
      for (const operation of batch) {
        const { key } = operation;
        needsMarker ||= !isBlockKey(key);
        count += 1;
        if (count >= perTurn || valueBytes >= VALUE_BYTES_PER_TURN) {
          count = 0;
          valueBytes = 0;
          await this.#options.yieldTurn();
        }
        if (isReserved(key)) throw new RangeError('keys that begin with ff ff ff ff are reserved');
        const isGrouped = operation.type === 'put' && packer.add(key, operation.value, operation.recordBytes);
        // Drain the values that await compression before any other operation, to preserve the batch's order.
        if (isGrouped ? packer.isFull : !packer.isEmpty) await packer.drain(put);
        if (operation.type === 'del') chained.del(records.storedKey(key), encoding);
        else if (!isGrouped) {
          valueBytes += operation.value.length;
          put(key, packer.pack(operation.value, operation.recordBytes));
        }
      }
      if (!packer.isEmpty) await packer.drain(put);
      if (this.#hasMarkers && needsMarker) {
        const key = markerKey(sequence);
        chained.put(key, wrapValue(key, new Uint8Array(0)), encoding);
      }
      await chained.write();
      if (needsMarker) this.#sequence = sequence;
    } catch (error) {
      // After a failed write, LevelDB may lose writes that it acknowledges later, so the engine must stop.
      throw this.#fail(error);
    }
  }

  /** Flushes the database to disk. A failure may surface only at the next synced write. */
  async #flush(database: LevelDatabase): Promise<void> {
    if (database.flush !== undefined) await database.flush();
    else await database.compactRange?.(beyondAllKeys, beyondAllKeys, views);
  }

  async #read(
    database: LevelDatabase,
    snapshot: LevelSnapshot,
    { from, to, after, limit, sizeBytesMax }: EngineRange,
  ): Promise<EnginePair[]> {
    this.#check();
    const pairs: EnginePair[] = [];
    if (limit <= 0) return pairs;
    let sizeBytes = 0;
    try {
      const [first, last] = [this.#records.storedKey(from), this.#records.storedKey(to)];
      const behind = after === undefined ? undefined : this.#records.storedKey(after);
      const iterator = database.iterator({
        ...(behind === undefined || Buffer.compare(behind, first) < 0 ? { gte: first } : { gt: behind }),
        lt: Buffer.compare(last, reservedFrom) < 0 ? last : reservedFrom,
        limit,
        snapshot,
        fillCache: false,
        highWaterMarkBytes: Math.min(sizeBytesMax, READ_AHEAD_BYTES_MAX),
        ...views,
      });
      try {
        while (pairs.length < limit) {
          const found = await iterator.nextv(Math.min(limit - pairs.length, PAIRS_PER_READ));
          for (const [key, stored] of found) {
            const pair = this.#decode(key, stored);
            sizeBytes += pair.key.length + pair.value.length;
            if (pairs.length > 0 && sizeBytes > sizeBytesMax) return pairs;
            pairs.push(pair);
          }
          if (found.length === 0) return pairs;
        }
      } finally {
        await iterator.close();
      }
    } catch (error) {
      throw this.#translate(error);
    }
    return pairs;
  }

  async #getFrom(database: LevelDatabase, snapshot: LevelSnapshot, key: Uint8Array): Promise<Uint8Array | undefined> {
    this.#check();
    const storedKey = this.#records.storedKey(key);
    let stored: Uint8Array | undefined;
    try {
      stored = await database.get(storedKey, { ...views, snapshot });
    } catch (error) {
      throw this.#translate(error);
    }
    return stored === undefined ? undefined : this.#decode(storedKey, stored).value;
  }

  #decode(storedKey: Uint8Array, stored: Uint8Array): EnginePair {
    const decoded = this.#records.decode(storedKey, stored);
    if (typeof decoded !== 'string') return decoded;
    const shown = Buffer.from(storedKey).toString('hex', 0, 64);
    throw this.#reportIfDamaged(damaged(this.#options, `${decoded} is invalid in the record with key ${shown}`));
  }

  #inOrder<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#last.then(() => {
      this.#check();
      return work();
    });
    this.#last = result.catch(() => {});
    return result;
  }

  #check(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Runs a write that bypasses `#write`. As there, a failure makes all further reads and writes fail. */
  async #writeThrough(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      throw this.#fail(error);
    }
  }

  #fail(error: unknown): StorageError {
    this.#failure ??= translateWrite(this.#options, error);
    void this.#database.close().catch(() => {});
    this.#failureSignal.report(this.#failure);
    return this.#failure;
  }

  #translate(error: unknown): StorageError {
    return this.#reportIfDamaged(translate(this.#options, error));
  }

  #reportIfDamaged(error: StorageError): StorageError {
    if (error.code === 'ENGINE_DAMAGED') this.#failureSignal.report(error);
    return error;
  }

  #failed(problem: string, cause?: unknown): StorageError {
    return failed(this.#options, problem, cause);
  }
}

/** Signals the engine's first fatal error since the last `clear`. */
class FailureSignal {
  report: (error: StorageError) => void = () => {};
  readonly failed = new Promise<StorageError>((resolve) => {
    this.report = resolve;
  });
}

function isReserved(key: Uint8Array): boolean {
  return key[0] === 0xff && key[1] === 0xff && key[2] === 0xff && key[3] === 0xff;
}
