/**
 * A node that has lost its data rejoins the cluster under a new ID. `replacement.json` records the progress, so that
 * the replacement resumes after a crash.
 *
 * 1. The cause of the loss is recorded, with a nonce for the join request. No data has moved.
 * 2. The cluster grants a new ID. From here on, the old data is never used.
 * 3. The old data moves to a subdirectory. Nothing is deleted.
 * 4. `node.json` gets the new identity, and `replacement.json` is removed.
 */

import type { Disk } from '../disk/disk.ts';
import { NONCE_FILE } from './data-directory.ts';
import { readJsonFile, replaceJsonFile, unusable } from './json-file.ts';
import { isNodeRecord, NODE_FILE, type NodeRecord, readNodeRecord, writeNodeRecord } from './node-record.ts';
import { readWholeFile, replaceWholeFile } from './whole-file.ts';

const FILE = 'replacement.json';
const START_OVER_HINT = 'move the data directory aside, then start with an empty one and --join';
/** The files to move aside. `node.json` is copied instead, so that the directory always has an identity. */
const data = [
  'log',
  'engine',
  'engine.damaged',
  'engine.discarded',
  'engine.old',
  'engine.new',
  'snapshots',
  NONCE_FILE,
] as const;

export interface Replacement {
  /**
   * `damaged`: the files fail the checks at every startup. `rolled-back`: acknowledged data is missing, which only
   * peers can detect and report.
   */
  readonly cause: 'damaged' | 'rolled-back';
  /** A description for operators. */
  readonly problem: string;
  /** The random ID sent with the join request. A retry with the same nonce is granted the same node ID. */
  readonly nonce: string;
  /** The name of the subdirectory to which the old data is moved. */
  readonly aside: string;
  /** The node's new identity, or null until the cluster has granted it. */
  readonly granted: NodeRecord | null;
}

/** Undefined if no replacement is in progress. @throws {StorageError} `DIRECTORY_UNUSABLE`, `NEWER_VERSION` */
export async function readReplacement(disk: Disk, directory: string): Promise<Replacement | undefined> {
  const value = (await readJsonFile(disk, directory, FILE, START_OVER_HINT)) as Partial<Replacement> | undefined;
  if (value === undefined || isReplacement(value)) return value;
  throw unusable(`${directory}/${FILE}`, 'missing or invalid fields', START_OVER_HINT);
}

/** Records that the data is lost. An unfinished replacement with the same cause resumes with its original nonce. */
export async function beginReplacement(
  disk: Disk,
  directory: string,
  { cause, problem, nonce, wallMs }: Pick<Replacement, 'cause' | 'problem' | 'nonce'> & { readonly wallMs: number },
): Promise<Replacement> {
  const before = await readReplacement(disk, directory);
  if (before?.cause === cause) return before;
  const aside = unusedName(await disk.list(directory), wallMs);
  return write(disk, directory, { cause, problem, nonce, aside, granted: null });
}

export function grantReplacement(
  disk: Disk,
  directory: string,
  begun: Replacement,
  granted: NodeRecord,
): Promise<Replacement> {
  return write(disk, directory, { ...begun, granted });
}

/** Moves the old data aside, then stores and returns the new identity. Every step is idempotent. */
export async function completeReplacement(
  disk: Disk,
  directory: string,
  { aside, granted }: Replacement & { readonly granted: NodeRecord },
): Promise<NodeRecord> {
  const target = `${directory}/${aside}`;
  const known = await readNodeRecord(disk, directory);
  if (known?.nonce !== granted.nonce) {
    await disk.makeDirectory(target);
    const old = await readWholeFile(disk, `${directory}/${NODE_FILE}`);
    if (old !== undefined) await replaceWholeFile(disk, target, NODE_FILE, [old]);
    const there = new Set(await disk.list(directory));
    for (const name of data) if (there.has(name)) await disk.rename(`${directory}/${name}`, `${target}/${name}`);
    await disk.syncDirectory(target);
    await disk.syncDirectory(directory);
    await writeNodeRecord(disk, directory, granted);
  }
  await dropReplacement(disk, directory);
  return granted;
}

/** Removes the record of a finished or unnecessary replacement. */
export async function dropReplacement(disk: Disk, directory: string): Promise<void> {
  await disk.remove(`${directory}/${FILE}`);
  await disk.syncDirectory(directory);
}

async function write(disk: Disk, directory: string, replacement: Replacement): Promise<Replacement> {
  await replaceJsonFile(disk, directory, FILE, replacement);
  return replacement;
}

/** Returns a name like `damaged-20260131T235959Z`, with a numeric suffix if that is taken. */
function unusedName(taken: readonly string[], wallMs: number): string {
  const name = `damaged-${new Date(wallMs).toISOString().replace(/[-:]|\.\d+/g, '')}`;
  for (let number = 1; ; number += 1) {
    const candidate = number === 1 ? name : `${name}-${number}`;
    if (!taken.includes(candidate)) return candidate;
  }
}

function isReplacement(value: Partial<Replacement>): value is Replacement {
  const { cause, problem, nonce, aside, granted } = value;
  return (
    (cause === 'damaged' || cause === 'rolled-back') &&
    [problem, nonce].every((text) => typeof text === 'string' && text !== '') &&
    // `aside` is validated strictly, because it becomes part of a path.
    typeof aside === 'string' &&
    /^damaged-[\w-]+$/.test(aside) &&
    (granted === null || (typeof granted === 'object' && isNodeRecord(granted)))
  );
}
