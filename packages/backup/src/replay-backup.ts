/** The state of a backup at some moment: its full link, with the log of the others applied to it. */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { formatBytes } from '@holdfast/base';
import { decodeBatchHeader, RequestError } from '@holdfast/protocol';
import { type RestoreChunk, readLogRange, restoreChunks, SessionMachine, snapshotFacts } from '@holdfast/sessions';
import {
  type BackupDirectory,
  type BackupLink,
  checksum,
  Keyring,
  MasterKey,
  noCompression,
  openEngine,
} from '@holdfast/storage';
import type { ProgressSink } from './ports.ts';
import type { RestorePoint } from './restore-point.ts';
import { temporaryDirectory } from './temporary-directory.ts';
import { wrongCount } from './verify-backup.ts';

/** Changes are written out at so many bytes. */
const flushBytes = 64 * 1_048_576;
/** Large enough for few log entries, and small enough not to delay other requests. */
const chunkBytes = 393_216;
const keyBytes = 32;

/** What is to be restored. */
export interface StateAtPoint {
  readonly revision: number;
  /** Log time, ms since 1970. */
  readonly logTimeMs: number;
  readonly sessions: number;
  /** Of the sessions' data, uncompressed. */
  readonly sizeBytes: number;
  /** Verified only once the iteration has ended. */
  readonly chunks: AsyncIterable<RestoreChunk>;
  readonly close: () => Promise<void>;
}

/**
 * The state at a point. What is replayed is kept in a temporary directory, sealed with a key that only this process has.
 * @param progress in entries of the log
 * @throws {RequestError} CORRUPT when the log does not lead to what a link says of itself; {StorageError}
 */
export async function stateAt(
  backup: BackupDirectory,
  point: RestorePoint,
  progress: ProgressSink,
): Promise<StateAtPoint> {
  if (point.replayed.length > 0) return replay(backup, point, progress);
  const { revision, logTimeMs, sessions } = point.full;
  const { sizeBytes } = await snapshotFacts(backup.read(point.full), checksum);
  const chunks = chunksOfFull(backup, point.full);
  return { revision, logTimeMs, sessions, sizeBytes, chunks, close: () => Promise.resolve() };
}

async function* chunksOfFull(backup: BackupDirectory, full: BackupLink): AsyncGenerator<RestoreChunk> {
  let found = 0;
  for await (const chunk of restoreChunks(backup.read(full), checksum, chunkBytes)) {
    found += chunk.sessions;
    yield chunk;
  }
  if (found !== full.sessions) throw wrongCount(full, found, full.sessions);
}

async function replay(backup: BackupDirectory, point: RestorePoint, progress: ProgressSink): Promise<StateAtPoint> {
  const directory = await temporaryDirectory('holdfast-restore-');
  const opened: (() => Promise<void>)[] = [() => directory.remove()];
  const close = async () => {
    for (const one of opened.splice(0).reverse()) await one();
  };
  try {
    const keyring = new Keyring([new MasterKey(randomBytes(keyBytes))]);
    const engine = await openEngine({
      backend: 'disk',
      directory: join(directory.path, 'engine'),
      compression: noCompression,
      sealing: { keyring },
    });
    opened.push(() => engine.close());
    const yieldTurn = () => new Promise<void>((resolve) => setImmediate(resolve));
    const machine = await SessionMachine.install(engine, backup.read(point.full), { hashBytes: checksum, yieldTurn });
    opened.push(() => machine.close());
    await replayLinks(machine, backup, point, progress);
    const { revision, logTimeMs, sessions, sizeBytes } = machine.facts;
    const { chunks, release } = await machine.snapshotChunks({ withoutMembers: true });
    opened.push(release);
    return { revision, logTimeMs, sessions, sizeBytes, chunks: restoreChunks(chunks, checksum, chunkBytes), close };
  } catch (error) {
    await close();
    throw error;
  } finally {
    progress.end();
  }
}

async function replayLinks(
  machine: SessionMachine,
  backup: BackupDirectory,
  point: RestorePoint,
  progress: ProgressSink,
): Promise<void> {
  checkFacts(machine, point.full);
  let bytes = 0;
  for (const link of point.replayed) {
    for await (const entry of readLogRange(backup.read(link), machine.appliedIndex, checksum)) {
      const { payload } = entry;
      if (machine.revision >= point.revisionMax) return;
      if (payload.length > 0 && decodeBatchHeader(payload).timeMs > point.timeMsMax) return;
      machine.apply(entry, point.revisionMax);
      if (machine.restores.isMoving) await machine.restores.finish(() => false);
      if (machine.dirtyBytes >= flushBytes) await machine.flush();
      bytes += payload.length;
      progress.at(entry.index - point.full.index, `${formatBytes(bytes)}  link ${link.number}`);
    }
    if (machine.revision < point.revisionMax) checkFacts(machine, link);
  }
}

/** What was applied must have led to what the cluster said of itself at that entry. */
function checkFacts({ facts }: SessionMachine, link: BackupLink): void {
  const names = ['revision', 'logTimeMs', 'sessions', 'shardsDigest'] as const;
  const wrong = names.find((name) => facts[name] !== link[name]);
  if (wrong === undefined) return;
  throw new RequestError({
    code: 'CORRUPT',
    problem:
      `replaying link ${link.number} of the backup does not match its manifest: ${wrong} is ${facts[wrong]} instead ` +
      `of ${link[wrong]}`,
    hint: 'nothing was restored; use another copy of this backup, or a different backup',
  });
}
