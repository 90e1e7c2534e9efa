import type { StorageError } from '../errors.ts';

/**
 * The ordered key-value store for the state machine's records. `memory` and `disk` are built in; `external` is any
 * module that provides an abstract-level database. An engine can be rebuilt from a snapshot and the log, so writes are
 * durable only after `checkpoint`.
 *
 * Never modify a key after passing it in. A value may be reused once its batch's iterator is advanced. Keys that begin
 * with `ff ff ff ff` are reserved.
 * Every call may throw a {@link StorageError}: `ENGINE_DAMAGED` for corrupt data (set the engine aside and rebuild it),
 * `ENGINE_FAILED` if the store refused, or `ENGINE_FULL` if space ran out. After a failed write, reads and writes
 * throw.
 */
export interface Engine {
  readonly kind: 'memory' | 'disk' | 'external';
  /**
   * Resolves only on a fatal error: a failed write, or the first `ENGINE_DAMAGED`, after which no read can be trusted.
   * `clear` replaces this promise.
   */
  readonly failed: Promise<StorageError>;
  /**
   * Reports damage that only the caller can detect: records with valid checksums that contradict each other.
   * @param cause the error that revealed the damage
   * @returns an `ENGINE_DAMAGED` error to throw, which also resolves `failed`
   */
  reportDamage(problem: string, cause?: unknown): StorageError;
  /** The bytes at `key`, or undefined. Synchronous, because applying a log entry cannot await. */
  get(key: Uint8Array): Uint8Array | undefined;
  /**
   * Batches are atomic and ordered, also across a crash. Keys that begin with `ff fe` (immutable data blocks) have a
   * weaker guarantee: they are written before, and deleted after, the other keys of their batch. A batch is held in
   * memory, so keep it small.
   */
  write(batch: Iterable<EngineWrite>): Promise<void>;
  /**
   * A point-in-time view. Release it before many keys are overwritten, or a LevelDB compaction bug may make later reads
   * of the engine return old values (https://github.com/google/leveldb/issues/320).
   */
  snapshot(): EngineSnapshot;
  /**
   * Resolves when all earlier writes would survive a power cut. Returns false if the engine cannot guarantee that: the
   * caller must then write a snapshot file before it trims the log.
   */
  checkpoint(): Promise<boolean>;
  /** Verifies the engine's files, awaiting `pause` about every 512 KiB. */
  scrub?(pause: () => Promise<void>): Promise<void>;
  /** Removes every key, and invalidates all open snapshots. */
  clear(): Promise<void>;
  /** The IDs of the master keys that may be needed to decrypt the records. Empty without encryption. */
  readonly keyIds: readonly string[];
  /**
   * Re-encrypts all records with the newest encryption key, in slices between other writes. A power cut may undo this
   * work, so the older encryption keys remain required until `forgetOlderKeys`.
   * @param report called after each slice with the number of records so far. Throwing aborts the work.
   */
  renewKey(report: (records: number) => void): Promise<void>;
  /**
   * Drops the older encryption keys. Call it after `renewKey`, once a checkpoint or snapshot file has made the state
   * durable.
   */
  forgetOlderKeys(): Promise<void>;
  /** Backend-specific statistics for operators. */
  stats(): Promise<Record<string, number | string>>;
  close(): Promise<void>;
}

export type EngineWrite =
  | {
      readonly type: 'put';
      readonly key: Uint8Array;
      readonly value: Uint8Array;
      /**
       * The mean size of the records packed into `value`. The value is compressed only if this size reaches the
       * compression threshold. Default: `value.length`.
       */
      readonly recordBytes?: number | undefined;
    }
  | { readonly type: 'del'; readonly key: Uint8Array };

export interface EngineSnapshot {
  /** The bytes at `key`, or undefined. */
  get(key: Uint8Array): Promise<Uint8Array | undefined>;
  /**
   * Reads the pairs with `from` <= key < `to`, in the engine's order. It stops after `limit` pairs, or after about
   * `sizeBytesMax` of keys and values. The first pair is returned whatever its size.
   */
  read(range: EngineRange): Promise<EnginePair[]>;
  release(): Promise<void>;
}

export interface EngineRange {
  /**
   * With encryption, session IDs and user names in keys are stored as hashes (`SecretParts`), which do not preserve
   * order. So `from` and `to` must end either before an ID or name begins, or at least one byte after it ends.
   */
  readonly from: Uint8Array;
  readonly to: Uint8Array;
  /** Resumes after this key in the engine's order, usually the last key of the previous page. It need not exist. */
  readonly after?: Uint8Array | undefined;
  readonly limit: number;
  readonly sizeBytesMax: number;
}

/** The byte range [`start`, `end`) that a session ID or user name occupies within a key. */
export interface KeyPart {
  readonly start: number;
  readonly end: number;
}

/** Returns the parts of a key that must not be stored in plaintext, in order. */
export type SecretParts = (key: Uint8Array) => readonly KeyPart[];

export interface EnginePair {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}
