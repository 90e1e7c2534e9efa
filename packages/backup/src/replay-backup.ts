/** Reconstructs the state at a restore point, as chunks to upload. */
import { corrupt, type RequestError } from '@holdfast/protocol';
import {
  type ClusterSettings,
  checkedRestoreChunks,
  type DroppedSession,
  type LoggedWrite,
  type RestoreChunk,
  readCheckpoint,
  type Salvage,
  type SessionMachine,
  type StateInfo,
  salvageCheckpoint,
  salvageSnapshot,
  settingsOf,
  snapshotInfo,
  writesOf,
} from '@holdfast/sessions';
import { type BackupPart, checksum, StorageError } from '@holdfast/storage';
import type { ProgressSink, ReplaySource } from './ports.ts';
import { entriesUpTo, type Replay, replayChain } from './replay-chain.ts';
import type { RestorePoint } from './restore-point.ts';
import { wrongCount } from './verify-parts.ts';

/** The data that a restore with `salvage` omits from a damaged backup. */
export interface BackupLoss {
  /** Damaged sessions and Redis keys. */
  readonly dropped: readonly DroppedSession[];
  /**
   * Messages about other damage: the replay stopped early, its result differs from the backup's recorded digests or
   * counters, or sessions are missing whose IDs are unknown.
   */
  readonly problems: readonly string[];
  /** The writes that were not replayed: those in the first log entry that failed to apply, and in all later entries. */
  readonly lostWrites: readonly LoggedWrite[];
}

export interface StateAtPoint
  extends Pick<StateInfo, 'revision' | 'logTimeMs' | 'wallOffsetMs' | 'sessions' | 'sizeBytes'> {
  /** Log entries up to this index are fully included. */
  readonly index: number;
  readonly settings: ClusterSettings;
  /** Their fingerprints. */
  readonly revokedTokens: Uint8Array;
  /**
   * Yields the sessions in chunks. Some checks run after the last chunk, so commit the restore only once the iteration
   * has ended.
   * @param skipsPlain validate only chunks that contain Redis collections, leaving the rest to the cluster
   */
  readonly chunks: (skipsPlain?: boolean) => AsyncIterable<RestoreChunk>;
  /** Present only with the `salvage` option. */
  readonly loss?: BackupLoss;
  readonly close: () => Promise<void>;
}

/**
 * @param progress receives the number of log entries replayed
 * @param salvage leave out what is damaged instead of failing
 * @throws {RequestError | StorageError} if the backup is damaged, unreadable or too new, or temporary storage fails
 */
export async function stateAt(
  source: ReplaySource,
  point: RestorePoint,
  progress: ProgressSink,
  salvage = false,
): Promise<StateAtPoint> {
  const { backup, host } = source;
  if (point.replayed.length === 0) return stateOfFull(source, point.full, salvage);
  const replay = await replayChain(source, point, progress);
  const { machine, close } = replay;
  try {
    const problems = problemsOf(replay);
    const index = machine.appliedIndex - (Number.isFinite(point.revisionMax) ? 1 : 0);
    const info = {
      ...machine.info,
      index,
      settings: settingsOf(machine),
      revokedTokens: machine.revokedTokens.export(),
    };
    if (salvage) {
      await machine.flush();
      const checkpoint = readCheckpoint(replay.engine, checksum);
      if (checkpoint === undefined) throw new Error('a flush leaves a checkpoint');
      const loss = { problems, lostWrites: await lostWrites(backup, point, replay) };
      return salvaged(host, info, await salvageCheckpoint(checkpoint, checksum), loss, close);
    }
    for (const problem of problems) throw needsSalvage(problem);
    return { ...info, chunks: chunksOf(host, () => snapshotOf(machine)), close };
  } catch (error) {
    await close();
    throw error;
  }
}

async function stateOfFull({ backup, host }: ReplaySource, full: BackupPart, salvage: boolean): Promise<StateAtPoint> {
  const read = () => backup.read(full);
  const close = () => Promise.resolve();
  const { revision, index, logTimeMs, sessions } = full;
  const { sizeBytes, wallOffsetMs, settings, revokedTokens } = await snapshotInfo(read(), checksum);
  const info = { revision, index, logTimeMs, wallOffsetMs, sessions, sizeBytes, settings, revokedTokens };
  if (salvage)
    return salvaged(host, info, await salvageSnapshot(read, checksum), { problems: [], lostWrites: [] }, close);
  async function* chunks(skipsPlain?: boolean): AsyncGenerator<RestoreChunk> {
    let found = 0;
    for await (const chunk of chunksOf(host, read)(skipsPlain)) {
      found += chunk.sessions;
      yield chunk;
    }
    if (found !== sessions) throw wrongCount(full, found, sessions);
  }
  return { ...info, chunks, close };
}

function chunksOf(
  { chunkBytes }: ReplaySource['host'],
  readSnapshot: () => AsyncIterable<Uint8Array>,
): StateAtPoint['chunks'] {
  return (skipsPlain) => checkedRestoreChunks(readSnapshot, checksum, chunkBytes, skipsPlain);
}

function salvaged(
  host: ReplaySource['host'],
  info: Omit<StateAtPoint, 'chunks' | 'close'>,
  { dropped, unidentified, chunks }: Salvage,
  { problems, lostWrites }: Omit<BackupLoss, 'dropped'>,
  close: () => Promise<void>,
): StateAtPoint {
  const missing = unidentified > 0 ? [`${unidentified} sessions are missing, and their IDs are unknown`] : [];
  return {
    ...info,
    sessions: info.sessions - dropped.length - unidentified,
    chunks: chunksOf(host, chunks),
    loss: { dropped, problems: [...problems, ...missing], lostWrites },
    close,
  };
}

async function* snapshotOf(machine: SessionMachine): AsyncGenerator<Uint8Array> {
  const { chunks, release } = await machine.snapshotChunks({ withoutMembers: true });
  try {
    yield* chunks;
  } catch (error) {
    // The snapshot's integrity check failed. The backup is at fault, since this state was built from it alone.
    if (!(error instanceof StorageError) || error.failure.code !== 'ENGINE_DAMAGED') throw error;
    throw needsSalvage(`replaying the backup leads to a damaged state: ${error.failure.problem}`);
  } finally {
    await release();
  }
}

function problemsOf({ mismatch, failure }: Replay): string[] {
  const failed = failure && `log entry ${failure.index} of the backup cannot be applied: ${failure.problem}`;
  return [mismatch, failed].filter((problem) => problem !== undefined);
}

async function lostWrites(
  backup: ReplaySource['backup'],
  point: RestorePoint,
  { failure }: Replay,
): Promise<LoggedWrite[]> {
  const writes: LoggedWrite[] = [];
  if (failure === undefined) return writes;
  for await (const [entry] of entriesUpTo(backup, point)) {
    if (entry.index >= failure.index) for (const write of writesOf(entry)) writes.push(write);
  }
  return writes;
}

function needsSalvage(problem: string): RequestError {
  const hint = 'use another backup, or restore what is intact with holdfast restore --salvage';
  return corrupt(problem, hint);
}
