/** `copy.json` marks a data directory that was found to be a copy of another running node's directory. */
import type { Disk } from '../disk/disk.ts';
import { readJsonFile, replaceJsonFile } from './json-file.ts';

export const COPY_MARKER_FILE = 'copy.json';

/** The original node's address, or undefined if this directory is not marked. @throws as `readJsonFile` */
export async function readCopyMarker(disk: Disk, directory: string): Promise<string | undefined> {
  const hint = 'this directory was marked as a copy: start the node with an empty one';
  const marker = await readJsonFile(disk, directory, COPY_MARKER_FILE, hint);
  return marker === undefined ? undefined : String(marker.original);
}

/** @throws {StorageError} `NO_SPACE`, `IO` */
export function writeCopyMarker(disk: Disk, directory: string, original: string): Promise<void> {
  return replaceJsonFile(disk, directory, COPY_MARKER_FILE, { original });
}
