import type { Program } from '../../../e2e/src/program.ts';

/** One server with its data directory, and a client for it. */
export interface Server {
  readonly directory: string;
  readonly port: number;
  /** The process that was started last. */
  readonly program: Program;
  /** Resolves once the server has answered a read. With a `source`, it first copies that server's data. */
  start(source?: Server): Promise<void>;
  stop(): Promise<void>;
  kill(): Promise<void>;
  store(index: number, version: number): Promise<unknown>;
  storeProbe(): Promise<unknown>;
  /** Whether the server's own copy of the session is complete and in its last version. */
  holds(index: number): Promise<boolean>;
  /** All keys, including the probe. */
  count(): Promise<number>;
  /** Waits, before the timing begins, for work that would delay a backup. */
  prepareBackup?(): Promise<void>;
  backUp(directory: string): Promise<void>;
  /** Restores into this running, empty server. */
  restore(directory: string): Promise<void>;
  /** Sends `FLUSHDB SYNC`. */
  flush(): Promise<unknown>;
}
