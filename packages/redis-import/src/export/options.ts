import type { NotedKeys } from '../key-notes.ts';
import type { MigrationOptions } from '../migration.ts';
import type { RedisAddress } from '../redis/address.ts';

export interface ExportOptions extends MigrationOptions {
  readonly target: RedisAddress;
  /** Overwrite and delete keys of the target that an export did not write. */
  readonly replace?: boolean | undefined;
  /** Lets `replace` overwrite and delete streams too. */
  readonly replaceStreams?: boolean | undefined;
  /** Skips the check that warns if `replace` would delete most of the selected keys in a target database. */
  readonly allowMassDelete?: boolean | undefined;
  /** Called before the first write, with any mass deletion warning. Rejecting cancels the export. */
  readonly confirm?: ((massDeletion: string | undefined) => Promise<void>) | undefined;
  /** How long the exported sessions must stay unchanged at the end for a safe cutover. Default: one second. */
  readonly quietMs?: number;
}

export interface ExportReport {
  /** Writes and deletions in the target. A key may count repeatedly. */
  readonly copied: number;
  readonly deleted: number;
  /** Sessions that Redis cannot represent, or that need `replaceStreams` to overwrite a stream. */
  readonly skipped: readonly NotedKeys[];
  /** Sessions whose copy in Redis lost information, such as tags or the type of a value that became a string. */
  readonly altered: readonly NotedKeys[];
  readonly upToDateAtMs: number;
  /** Why the application should not switch to the target. Empty if the cutover is safe. */
  readonly obstacles: readonly string[];
  readonly warnings: readonly string[];
}
