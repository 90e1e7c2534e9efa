/** A node that has no data yet agrees with its peers to bootstrap a cluster. `founding.json` stores that agreement. */
import type { Disk } from '../disk/disk.ts';
import { readJsonFile, replaceJsonFile, unusable } from './json-file.ts';
import type { InitialMember } from './node-record.ts';

const FILE = 'founding.json';
const START_OVER_HINT = 'empty the data directory and restart the node to bootstrap again';

/** A node's durable commitment to bootstrap this cluster with exactly these initial members. */
export interface Agreement {
  /** Chosen at random by the proposing node. */
  readonly clusterId: string;
  readonly shards: number;
  readonly founders: readonly InitialMember[];
  /**
   * This node has withdrawn from the agreement. It accepts a new agreement only once it knows that no peer still
   * supports this one.
   */
  readonly isWithdrawn: boolean;
}

/** Null if no agreement is stored. @throws {StorageError} `DIRECTORY_UNUSABLE`, `NEWER_VERSION` */
export async function readAgreement(disk: Disk, directory: string): Promise<Agreement | null> {
  const value = (await readJsonFile(disk, directory, FILE, START_OVER_HINT)) as Partial<Agreement> | undefined;
  if (value === undefined) return null;
  const { clusterId, shards, founders, isWithdrawn } = value;
  if (typeof clusterId === 'string' && Number.isSafeInteger(shards) && Array.isArray(founders)) {
    return { clusterId, shards: Number(shards), founders, isWithdrawn: isWithdrawn === true };
  }
  throw unusable(`${directory}/${FILE}`, 'missing or invalid fields', START_OVER_HINT);
}

/**
 * Durably stores the agreement, or removes the file if given null.
 * @throws {StorageError} `NO_SPACE` or `IO` when storing; the system's error when removing
 */
export async function writeAgreement(disk: Disk, directory: string, agreement: Agreement | null): Promise<void> {
  if (agreement !== null) return replaceJsonFile(disk, directory, FILE, agreement);
  await disk.remove(`${directory}/${FILE}`);
  await disk.syncDirectory(directory);
}
