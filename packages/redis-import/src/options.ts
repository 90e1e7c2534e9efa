import type { SourceAddress } from './source/address.ts';
import type { TlsFiles } from './source/tls.ts';
import type { Outcome, SkippedKeys } from './tally.ts';

export interface ImportOptions extends TlsFiles {
  readonly source: SourceAddress;
  /** States which source the server is. Default: detected from its IDs and address. */
  readonly sourceName?: string | undefined;
  /** A literal key prefix. Default: all keys. */
  readonly prefix?: string | undefined;
  /** Keep copying changes until `signal` aborts, then finish those that the source had acknowledged. */
  readonly follow?: boolean | undefined;
  /** Import even though an application already uses the keys in the cluster. */
  readonly again?: boolean | undefined;
  /** Let a full sync delete most of the keys imported from a database. */
  readonly allowMassDelete?: boolean | undefined;
  readonly signal: AbortSignal;
  readonly onProgress: (progress: ImportProgress) => void;
  /** The import is waiting for a temporary problem to clear. */
  readonly onWait: (problem: string) => void;
  readonly onWarning: (message: string) => void;
}

export interface ImportProgress {
  readonly phase: 'copying' | 'following';
  /** Keys processed since the last full sync began, and their approximate total if known. */
  readonly done: number;
  readonly total: number | undefined;
  /** Changed keys that have not been copied yet. */
  readonly pending: number;
  /** Every write that the source acknowledged before this Unix time is in the cluster. */
  readonly upToDateAtMs: number | undefined;
}

export interface ImportReport {
  readonly sourceName: string;
  readonly outcomes: Readonly<Record<Outcome, number>>;
  readonly skipped: readonly SkippedKeys[];
  readonly upToDateAtMs: number;
  /** Whether the source is a primary and all its changes were tracked. */
  readonly isExact: boolean;
  /** Describes the first application write in the cluster during the import. */
  readonly change: string | undefined;
  readonly warnings: readonly string[];
}
