import type { Logger } from '@holdfast/base';
import type { LogIndex } from '@holdfast/raft';
import type { MachineVersions, SessionMachineOptions } from '@holdfast/sessions';
import type { Compression, DataDirectory, Disk, Engine, EngineOptions, Keyring, LogOptions } from '@holdfast/storage';
import type { IncomingState } from './snapshot-receiver.ts';

/** With what a node opens, or makes, all that it keeps on disk. */
export interface StorageBootPorts {
  readonly disk: Disk;
  readonly directory: Pick<DataDirectory, 'path' | 'logDirectory' | 'engineDirectory' | 'snapshotDirectory'>;
  readonly randomBytes: (count: number) => Uint8Array;
  readonly hashBytes: (bytes: Uint8Array, seed: number) => number;
  readonly yieldTurn: () => Promise<void>;
  /** Versions of the state machine that this node can run. Default: those of this code. */
  readonly versions?: MachineVersions;
  /** Of engine records and snapshot files. Default: none. */
  readonly compression?: Compression | undefined;
  /** Seals log, engine and snapshot files. Default: they are stored in the clear. */
  readonly keyring?: Keyring | undefined;
  /** Of sessions in memory. Default: as `SessionMachineOptions`. */
  readonly sessionMemoryBytes?: number;
  /** Overrides the state machine's options, for simulation. */
  readonly machineOptions?: Partial<SessionMachineOptions>;
  /** Replaces the storage engine, for simulation. */
  readonly openEngine?: (options: EngineOptions) => Promise<Engine>;
  /** Aborts the conversion of an old directory. */
  readonly signal?: AbortSignal | undefined;
  /** For offline commands: an engine in the row layout is converted into this directory, and is itself left as it is. */
  readonly convertInto?: string;
  readonly logKeepBytes: number;
  /**
   * Has `take` take over the state of another member, with every entry up to `indexMin`, for a node that has lost its
   * own and not its log. Tries others when that fails, and rejects when all do. Default: there are none.
   */
  readonly fetchState?: (indexMin: LogIndex, take: (state: IncomingState) => Promise<void>) => Promise<void>;
  /** Told of an engine that cannot be used and is built anew. Default: nobody. */
  readonly report?: Logger;
  /** Of the log's files; as `LogOptions` when absent. */
  readonly logSegmentBytes?: number;
  /** Of the newest entries, which are read from memory; as `LogOptions` when absent. */
  readonly logCacheBytes?: number;
  /** Told of the log's syncs. Default: nobody. */
  readonly logSyncs?: LogOptions['syncs'];
}
