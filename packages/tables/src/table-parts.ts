import type { Row, RowFormat } from './blocks/row.ts';
import type { RunSet } from './blocks/run-set.ts';
import type { Changes } from './memory/changes.ts';

export interface TableFormat extends RowFormat {
  /** The end of a large value is stored as a separate row, so that changes to the beginning do not rewrite it. */
  readonly overflow?: {
    /** The bytes stored separately, or 0 if the value is not split. */
    readonly sizeOf: (view: DataView, valueAt: number) => number;
    readonly belongsTo: (row: Row, overflow: Uint8Array) => boolean;
  };
  /** If true, checkpoints discard expired rows. Otherwise such rows stay until they are explicitly deleted. */
  readonly discardsExpired?: boolean;
}

/**
 * `changes` holds the cache. A changed entry there overrides the stored row with the same key. An unchanged entry is a
 * copy of that row.
 */
export interface TableParts {
  readonly format: TableFormat;
  readonly changes: Changes;
  readonly stored: RunSet;
  readonly overflow: RunSet;
}

export function overflowBytesOf({ overflow }: TableFormat, { view, valueAt }: Row): number {
  return overflow === undefined ? 0 : overflow.sizeOf(view, valueAt);
}

/** @throws {StorageError} `ENGINE_DAMAGED` unless `found` is the overflow of `row` */
export function checkedOverflow({ format, stored }: TableParts, row: Row, found: Row | undefined): Uint8Array {
  const value = found?.value;
  if (value?.length === overflowBytesOf(format, row) && format.overflow?.belongsTo(row, value)) return value;
  throw stored.io.engine.reportDamage('separately stored session data does not match its metadata');
}
