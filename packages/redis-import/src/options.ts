import type { NotedKeys } from './key-notes.ts';
import type { MigrationOptions } from './migration.ts';
import type { RedisAddress } from './redis/address.ts';

/** What the import did with a key in the cluster. `kept`: left alone, because an application has written or deleted it. */
export type Outcome = 'created' | 'updated' | 'deleted' | 'unchanged' | 'kept';

export interface ImportOptions extends MigrationOptions {
  readonly source: RedisAddress;
  /** The name that identifies this Redis across imports. Default: detected from its run ID, replication IDs and address. */
  readonly sourceName?: string | undefined;
  /** Import even though an application already uses the keys in the cluster. */
  readonly again?: boolean | undefined;
  /** Let a full sync delete most of the keys imported from a database. */
  readonly allowMassDelete?: boolean | undefined;
}

export interface ImportReport {
  readonly sourceName: string;
  readonly outcomes: Readonly<Record<Outcome, number>>;
  /** The databases of the keys that were copied or found in the cluster, in ascending order. */
  readonly databases: readonly number[];
  readonly skipped: readonly NotedKeys[];
  /** Every key that is gone from Redis, but stays because an application wrote it. They are also in `skipped`. */
  readonly undeleted: readonly string[];
  readonly upToDateAtMs: number;
  /** Whether the source is a primary and all its changes were tracked. */
  readonly isExact: boolean;
  /** Describes the first application write in the cluster during the import. */
  readonly change: string | undefined;
  readonly warnings: readonly string[];
}
