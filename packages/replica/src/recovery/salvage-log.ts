/** Finds what is readable of a damaged log. */
import type { LogIndex, SnapshotMeta, Term } from '@holdfast/raft';
import { describeStorageFailure, Log, type NodeRecord, StorageError } from '@holdfast/storage';
import { logOptions } from '../state/storage-boot.ts';
import type { StorageBootPorts } from '../state/storage-boot-ports.ts';

const segmentNamePattern = /^\d{16}\.log$/;

export interface SalvagedLog {
  /** The part of the log that continues from the last checkpoint. Undefined if there is none. */
  readonly log: Log | undefined;
  /** The readable parts beyond the damage that ends `log`, oldest first. They cannot be replayed. */
  readonly later: readonly Log[];
  /** Why `log` is not the end of the whole log, if it is not. */
  readonly problem: string | undefined;
}

/** Consecutive readable records. */
interface Part {
  readonly log: Log;
  /** The damage that ends the part, if any. */
  readonly problem: string | undefined;
}

export function endsBefore(log: Log, index: LogIndex, term: Term): boolean {
  return index > log.lastIndex() || term > (log.term(log.lastIndex()) ?? term);
}

/**
 * Opens a log without changing it. Damage splits it into parts: one ends at the damaged record, and the next begins
 * with the following file. Parts before the last checkpoint are left out, because no replay needs them.
 * @param snapshots the node's snapshots. A part that damage ends before one of them is useless.
 */
export async function openSalvageLog(
  ports: StorageBootPorts,
  record: NodeRecord,
  snapshots: readonly SnapshotMeta[],
): Promise<SalvagedLog> {
  const { parts, firstProblem } = await readParts(ports, record);
  const checkpointIndex = parts.at(-1)?.log.lastCheckpoint.index ?? 0;
  const found = parts.findLastIndex(({ log }) => log.firstIndex() - 1 <= checkpointIndex);
  // Damage at the end of the log can hide the record of the checkpoint from which the oldest part continues.
  const position = found < 0 && parts.at(-1)?.problem !== undefined ? 0 : found;
  const part = parts[position];
  const isUseless =
    part?.problem !== undefined && snapshots.some(({ index, term }) => endsBefore(part.log, index, term));
  for (const { log } of parts.slice(0, isUseless ? position + 1 : Math.max(0, position))) await log.close();
  return {
    log: isUseless ? undefined : part?.log,
    later: parts.slice(position + 1).map(({ log }) => log),
    problem:
      part === undefined ? (firstProblem ?? 'the log files after the last checkpoint are missing') : part.problem,
  };
}

export async function closeSalvageLog({ log, later }: SalvagedLog): Promise<void> {
  for (const part of [log, ...later]) await part?.close();
}

async function readParts(
  ports: StorageBootPorts,
  record: NodeRecord,
): Promise<{ readonly parts: readonly Part[]; readonly firstProblem: string | undefined }> {
  const names = await ports.disk.list(ports.directory.logDirectory);
  const files = names.filter((name) => segmentNamePattern.test(name)).sort();
  const parts: Part[] = [];
  let firstProblem: string | undefined;
  try {
    do {
      const rest = await openPart(ports, record, files);
      if (!(rest instanceof StorageError)) return { parts: [...parts, rest], firstProblem };
      const { failure } = rest;
      const problem = describeStorageFailure(failure);
      firstProblem ??= problem;
      const damaged = files.findIndex((name) => 'file' in failure && failure.file.endsWith(name));
      if (damaged < 0) break;
      const upToDamage = files.splice(0, damaged + 1);
      let before = await openPart(ports, record, upToDamage, true);
      // A file whose header is damaged cannot be opened at all.
      if (before instanceof StorageError) before = await openPart(ports, record, upToDamage.slice(0, -1));
      if (!(before instanceof StorageError)) parts.push({ log: before.log, problem });
    } while (files.length > 0);
    return { parts, firstProblem };
  } catch (error) {
    for (const { log } of parts) await log.close();
    throw error;
  }
}

/** Returns the error if the files are damaged or missing, and throws any other. */
async function openPart(
  ports: StorageBootPorts,
  record: NodeRecord,
  files: readonly string[],
  truncatesDamage = false,
): Promise<Part | StorageError> {
  let problem: string | undefined;
  try {
    const log = await Log.open(ports.disk, {
      ...logOptions(ports, record),
      readOnly: true,
      files,
      truncatesDamage,
      onTornTail: (tail) => {
        problem = `the write after entry ${tail.lastIndex} is torn or damaged, and may have been acknowledged: ${tail.problem}`;
      },
    });
    return { log, problem };
  } catch (error) {
    if (error instanceof StorageError && ['LOG_DAMAGED', 'LOG_MISSING'].includes(error.code)) return error;
    throw error;
  }
}
