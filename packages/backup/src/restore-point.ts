/** Selects the point of a backup to restore, and the parts needed to reach it. */

import { formatTime } from '@holdfast/base';
import { invalid } from '@holdfast/protocol';
import { type BackupPart, wallTimeOf } from '@holdfast/storage';
import type { BackupLinks } from './backup-files.ts';

export interface RestorePoint {
  readonly full: BackupPart;
  /** The incremental parts to replay on the full backup, in order. */
  readonly replayed: readonly BackupPart[];
  /** Log entries with a later timestamp (by the log's clock) are excluded. Infinity means no limit. */
  readonly timeMsMax: number;
  /** Changes after this revision are excluded. Infinity means no limit. */
  readonly revisionMax: number;
}

export interface PointOptions {
  /** The point in time to restore, in milliseconds since 1970 by the members' wall clocks. */
  readonly at?: number | undefined;
  readonly toRevision?: number | undefined;
  readonly warn?: ((warning: string) => void) | undefined;
}

const STEPPED_WARNING =
  "the members' clocks were stepped during this backup, and --at counts back from the time that they showed at its end; " +
  'if the cluster restarted with wrong clocks meanwhile, use --to-revision';

/**
 * Returns the restore point for `at` or `toRevision`, or the end of the backup if neither is set.
 * @throws {RequestError} VALIDATION if both are set, or the point is outside the backup
 */
export function restorePoint(parts: BackupLinks, { at, toRevision, warn }: PointOptions): RestorePoint {
  if (at !== undefined && toRevision !== undefined) {
    throw invalid('--at and --to-revision are mutually exclusive', 'specify only one of them');
  }
  const [full, ...incremental] = parts;
  const last = incremental.at(-1) ?? full;
  const endless = { full, timeMsMax: Number.POSITIVE_INFINITY, revisionMax: Number.POSITIVE_INFINITY };
  if (at !== undefined) {
    refuseOutside('--at', at, wallTimeOf(full, last), wallTimeOf(last), formatTime);
    const { wallOffsetMs = 0 } = last;
    if (parts.some((part) => (part.wallOffsetMs ?? 0) !== wallOffsetMs)) warn?.(STEPPED_WARNING);
    const timeMsMax = at - wallOffsetMs;
    // Use `>`: if a part ends exactly at `timeMsMax`, the next part may begin with more entries of that time.
    return { ...endless, replayed: upTo(incremental, ({ logTimeMs }) => logTimeMs > timeMsMax), timeMsMax };
  }
  if (toRevision !== undefined) {
    refuseOutside('--to-revision', toRevision, full.revision, last.revision, String);
    const replayed = toRevision === full.revision ? [] : upTo(incremental, ({ revision }) => revision >= toRevision);
    return { ...endless, replayed, revisionMax: toRevision };
  }
  return { ...endless, replayed: incremental };
}

/** Returns the parts up to and including the first that satisfies `reaches`. */
function upTo(parts: readonly BackupPart[], reaches: (part: BackupPart) => boolean): readonly BackupPart[] {
  const end = parts.findIndex(reaches);
  return end === -1 ? parts : parts.slice(0, end + 1);
}

function refuseOutside(flag: string, value: number, min: number, max: number, format: (value: number) => string): void {
  if (value >= min && value <= max) return;
  throw invalid(
    `${flag} ${format(value)} is outside the backup, which covers ${format(min)} to ${format(max)}`,
    value < min
      ? 'use an earlier chain, or specify a point in that range'
      : 'extend the chain with holdfast backup create --incremental, specify a point in that range, or omit the option to restore its end',
  );
}
