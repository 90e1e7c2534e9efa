import { resolve } from 'node:path';
import { type BackupLinks, bytesOf } from '@holdfast/backup';
import { formatTime } from '@holdfast/base';
import { type BackupDirectory, wallTimeOf } from '@holdfast/storage';
import { printable } from '../format.ts';

const NAMES_MAX = 5;

/** Summarizes a backup: its last part, its total size, and any stray files in its directory. */
export function summaryOf({ remaining }: BackupDirectory, directory: string, parts: BackupLinks) {
  const { kind, revision, sessions } = lastOf(parts);
  return {
    path: resolve(directory),
    kind,
    revision,
    sessions,
    bytes: bytesOf(parts),
    unfinishedFiles: remaining.unfinished,
    otherFiles: remaining.others,
  };
}

/** Describes the unfinished and unrelated files in a backup directory, with advice for the operator. */
export function remarksOn({ remaining }: BackupDirectory, directory: string, parts: BackupLinks): readonly string[] {
  const { unfinished, others } = remaining;
  const remarks: string[] = [];
  if (unfinished.length > 0) {
    const last = lastOf(parts);
    const isWhole = unfinished.some((name) => name.endsWith('.data'));
    remarks.push(
      `link ${last.number + 1} has no manifest and is ignored (${namesOf(unfinished)}): the backup ends with link ` +
        `${last.number}, revision ${last.revision}, ${formatTime(wallTimeOf(last))}`,
      isWhole
        ? '  it was interrupted just before completion, or its manifest was lost; check other copies of the backup'
        : '  it was interrupted or is still being written',
      `  to take it again: holdfast backup create ${directory} --incremental`,
    );
  }
  if (others.length > 0) {
    remarks.push(`not part of the backup and not verified: ${namesOf(others)}; move these files elsewhere`);
  }
  return remarks;
}

function lastOf(parts: BackupLinks) {
  return parts.at(-1) ?? parts[0];
}

function namesOf(names: readonly string[]): string {
  const more = names.length - NAMES_MAX;
  const shown = names.slice(0, NAMES_MAX).map(printable).join(', ');
  return more > 0 ? `${shown} and ${more} more` : shown;
}
