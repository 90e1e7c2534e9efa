import type { Logger } from '@holdfast/base';
import type { LogIndex } from '@holdfast/raft';
import type { HistoryLimits, MachineVersions, SessionMachineOptions } from '@holdfast/sessions';
import type { Compression, DataDirectory, Disk, Engine, EngineOptions, Keyring, LogOptions } from '@holdfast/storage';
import type { IncomingSnapshot } from './snapshot-receiver.ts';

/** The dependencies and options for opening or creating a node's storage. */
export interface StorageBootPorts {
  readonly disk: Disk;
  readonly directory: Pick<DataDirectory, 'path' | 'logDirectory' | 'engineDirectory' | 'snapshotDirectory'>;
  readonly randomBytes: (count: number) => Uint8Array;
  readonly hashBytes: (bytes: Uint8Array, seed: number) => number;
  readonly yieldTurn: () => Promise<void>;
  /** Versions of the state machine that this node can run. Default: those of this code. */
  readonly versions?: MachineVersions;
  /** Compresses engine records and snapshot files. Default: none. */
  readonly compression?: Compression | undefined;
  /** Encrypts the log, the engine and snapshot files. Default: no encryption. */
  readonly keyring?: Keyring | undefined;
  /** The size of the session cache. Default: as in `SessionMachineOptions`. */
  readonly sessionMemoryBytes?: number;
  /** The limits of the history of ended sessions. Default: as in `SessionMachineOptions`. */
  readonly history?: HistoryLimits;
  /** Overrides the state machine's options, for simulation. */
  readonly machineOptions?: Partial<SessionMachineOptions>;
  /** Replaces the storage engine, for simulation. */
  readonly openEngine?: (options: EngineOptions) => Promise<Engine>;
  /** Aborts the conversion of an engine from the format of version 0.1.0. */
  readonly signal?: AbortSignal | undefined;
  /** Offline commands convert an engine in the row layout of 0.1.0 into this directory, leaving the original unchanged. */
  readonly convertInto?: string;
  /** Leaves the log and the snapshot files unchanged, for offline commands. */
  readonly readOnly?: boolean;
  readonly logKeepBytes: number;
  /**
   * Fetches a snapshot that includes `indexMin` and passes it to `take`, for a node that has lost its state but not its
   * log. Tries each member in turn, and rejects if all fail. Default: no member is available.
   */
  readonly fetchState?: (indexMin: LogIndex, take: (state: IncomingSnapshot) => Promise<void>) => Promise<void>;
  /** Logs events such as the rebuild of an unusable engine. */
  readonly report?: Logger;
  /** The size of a log file. Default: as in `LogOptions`. */
  readonly logSegmentBytes?: number;
  /** The size of the cache of recent log entries. Default: as in `LogOptions`. */
  readonly logCacheBytes?: number;
  /** Measures the log's fsyncs. */
  readonly logSyncs?: LogOptions['syncs'];
}
