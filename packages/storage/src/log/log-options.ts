import type { Entry, HardState, NodeId, SnapshotMeta } from '@holdfast/raft';
import type { Keyring } from '../envelope/keyring.ts';
import type { StorageError } from '../errors.ts';

const MEBIBYTE = 1_048_576;

export const logDefaults = {
  keepSizeBytes: 64 * MEBIBYTE,
  // Small, so that cached entries are evicted while still in V8's young generation. Older objects need a full GC.
  cacheBytes: MEBIBYTE,
  queueSizeBytesMax: 256 * MEBIBYTE,
} as const;

/** An incomplete write at the end of the log. */
export interface TornTail {
  readonly file: string;
  readonly offset: number;
  readonly problem: string;
  /** The index of the last entry that is kept. */
  readonly lastIndex: number;
}

export interface LogOptions {
  readonly directory: string;
  readonly clusterId: string;
  readonly nodeId: NodeId;
  /** Generates each log file's ID, which its records repeat, and the salt from which its encryption key is derived. */
  readonly randomBytes: (count: number) => Uint8Array;
  /** Encrypts the log. A log is encrypted either from its creation or never. Default: no encryption. */
  readonly keyring?: Keyring | undefined;
  /** The amount of log that compaction retains, so that lagging followers need no snapshot. Default 64 MiB. */
  readonly keepSizeBytes?: number | undefined;
  /** The target size of a log file, at most 1 GiB. Default a quarter of `keepSizeBytes`, clamped to 1 to 16 MiB. */
  readonly segmentSizeBytes?: number | undefined;
  /** The size of the cache of the newest entries. Older entries are read from their files. Default 1 MiB. */
  readonly cacheBytes?: number | undefined;
  /** Limit on the bytes waiting to be written. Default 256 MiB. */
  readonly queueSizeBytesMax?: number | undefined;
  /** Ends the log at a damaged record of the last segment, losing durable entries. Use it only with `readOnly`. */
  readonly truncatesDamage?: boolean | undefined;
  /** Reads only the segment files with these names, which may begin after the last checkpoint. Only with `readOnly`. */
  readonly files?: readonly string[] | undefined;
  /** Opens the log without changing its files. A torn tail is skipped, and nothing may be appended. */
  readonly readOnly?: boolean | undefined;
  /** Called if the log ends in an incomplete write. */
  readonly onTornTail?: ((tail: TornTail) => void) | undefined;
  /**
   * `start` is called before each fsync of appended records, and `stop` when it succeeds. These fsyncs never overlap.
   * `stop` is also called, without `start`, after appends that need no fsync.
   */
  readonly syncs?: { readonly start: () => void; readonly stop: () => void } | undefined;
  /** Called once, when the log fails permanently, as after a failed write or sync. */
  readonly onFailure?: ((error: StorageError) => void) | undefined;
}

export interface AppendWork {
  readonly hardState?: HardState | undefined;
  readonly entries: readonly Entry[];
  /** A snapshot that replaces the whole log. Its data must already be durable. `entries`, if any, follow it. */
  readonly snapshot?: SnapshotMeta | undefined;
  /** Forces an fsync. New entries, a new term or vote, and a snapshot always get one. */
  readonly mustSync?: boolean | undefined;
}

/** The default segment size. */
export function logSegmentSizeBytes(keepSizeBytes: number = logDefaults.keepSizeBytes): number {
  return Math.min(Math.max(keepSizeBytes / 4, MEBIBYTE), 16 * MEBIBYTE);
}

/** @throws {RangeError} if the configured size is out of bounds */
export function segmentSizeBytesOf(options: LogOptions): number {
  const size = options.segmentSizeBytes ?? logSegmentSizeBytes(options.keepSizeBytes);
  if (size < 4_096 || size > 1024 * MEBIBYTE) throw new RangeError('the segment size must be between 4 KiB and 1 GiB');
  return size;
}
