/** `copy.json` marks a data directory as the copy of one that another process uses. */
import type { Disk } from '../disk/disk.ts';
import { readJsonFile, replaceJsonFile } from './json-file.ts';

export const COPY_MARKER_FILE = 'copy.json';

/** The address at which the original was running; undefined without a marker. @throws {StorageError} `DIRECTORY_UNUSABLE` */
export async function readCopyMarker(disk: Disk, directory: string): Promise<string | undefined> {
  const hint = 'this directory was marked as a copy: start the node with an empty one';
  const marker = await readJsonFile(disk, directory, COPY_MARKER_FILE, hint);
  return marker === undefined ? undefined : String(marker.original);
}

/** @throws {StorageError} `NO_SPACE`, `IO` */
export function writeCopyMarker(disk: Disk, directory: string, original: string): Promise<void> {
  return replaceJsonFile(disk, directory, COPY_MARKER_FILE, { original });
}
