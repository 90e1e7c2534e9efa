/**
 * Each backup chain (a full backup and its incremental backups) has a subdirectory named after its start time. The last
 * name in sort order is thus the newest chain, ignoring names dated in the future.
 */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { formatTime } from '@holdfast/base';
import { makeDirectories } from '@holdfast/storage';
import { isNotAhead } from './backup-duty.ts';

const backupName = /^\d{8}T\d{6}Z$/;

export function isBackupName(name: string): boolean {
  return backupName.test(name);
}

/** Returns the paths of the chains in `directory`, oldest first. Creates the directory if it is missing. */
export async function backupsBelow(directory: string, nowMs: number): Promise<readonly string[]> {
  await makeDirectories(directory);
  const names = (await readdir(directory)).filter(isBackupName).sort();
  // Skip future names, left by a clock that was since set back. They would keep sorting after newer chains.
  return names.filter((name) => isNotAhead(timeOf(name), nowMs)).map((name) => join(directory, name));
}

/** Formats a time such as `20260131T235959Z`. */
export function nameOf(timeMs: number): string {
  return formatTime(timeMs).replace(/[-:]|\.\d+/g, '');
}

function timeOf(name: string): number {
  return Date.parse(name.replace(/^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)/, '$1-$2-$3:$4:'));
}
