import { formatTime } from '@holdfast/base';
import { invalid, isRequestError, type RestoreOutcome } from '@holdfast/protocol';
import { revisionOfOtherCluster, tombstoneKeptMs } from '@holdfast/sessions';
import { bytesOf, type KeyOptions, linksOf, openBackup } from './backup-files.ts';
import { type BackupClient, noProgress, type ProgressSink } from './ports.ts';
import { type BackupLoss, type StateAtPoint, stateAt } from './replay-backup.ts';
import { requireQuorum } from './require-quorum.ts';
import { type PointOptions, restorePoint } from './restore-point.ts';
import { type RestorePlan, restoreSessions } from './restore-sessions.ts';
import { shiftBetween, shifted, timeOf } from './time-shift.ts';
import { verifyLinks } from './verify-links.ts';

/** The approximate cost of a merge, per session and per byte of data. */
const mergeSessionsPerSecond = 35_000;
const mergeBytesPerSecond = 100_000_000;
/** A longer merge first copies the existing sessions, which takes time and disk space but blocks nothing. */
const blockingSecondsMax = 0.1;

export interface RestoreBackupOptions extends KeyOptions, PointOptions, Pick<RestorePlan, 'cancellation'> {
  /**
   * `replace` removes existing sessions. `merge` keeps them and adds the missing ones. By default the cluster must be
   * empty.
   */
  readonly mode?: 'replace' | 'merge' | undefined;
  /** Also restore sessions that this cluster deleted after the backup. Default false. */
  readonly includeDeleted?: boolean | undefined;
  /** Merge even if a salvage of this cluster has lost the evidence of later changes. Default false. */
  readonly includeUncertain?: boolean | undefined;
  /** Restore what is intact of a damaged backup, and report the rest as `loss`. Default false. */
  readonly salvage?: boolean | undefined;
  /** Called once per phase. `total` is in bytes (verify), log entries (replay) or sessions (restore). */
  readonly progressOf?: (part: 'verify' | 'replay' | 'restore', total: number) => ProgressSink;
}

/** The result of a restore, including the point in time that was restored. */
export interface RestoredBackup extends RestoreOutcome {
  readonly backupRevision: number;
  /** Milliseconds since 1970 by the members' wall clocks. */
  readonly backupTimeMs: number;
  /** The backup is of another cluster, whose running clients refuse this one until they are restarted. */
  readonly isOtherCluster: boolean;
  /** Set with `salvage`. */
  readonly loss?: BackupLoss;
}

/**
 * Verifies a backup, then restores its sessions atomically.
 * @throws {RequestError | StorageError} no session was changed, unless the code is OUTCOME_UNKNOWN
 */
export async function restoreBackup(
  client: BackupClient,
  directory: string,
  options: RestoreBackupOptions = {},
): Promise<RestoredBackup> {
  const { mode, cancellation, includeDeleted = false, progressOf = () => noProgress } = options;
  const backup = await openBackup(directory, options);
  const links = linksOf(backup, directory);
  const point = restorePoint(links, options);
  await backup.checkSizes();
  // The full backup is verified while it is staged or replayed, which is still before the commit.
  await verifyLinks(backup, links, progressOf('verify', bytesOf(links.slice(1))));
  await requireQuorum(client);
  if (mode === undefined) await refuseOverwrite(client);
  const { clusterId } = await client.execute<'status'>({ type: 'status' });
  const entries = (point.replayed.at(-1)?.index ?? 0) - point.full.index;
  const state = await stateAt(backup, point, progressOf('replay', entries), options.salvage);
  try {
    const isOtherCluster = clusterId !== point.full.clusterId;
    const target = await timeOf(client);
    // The log time of one cluster is continuous.
    const shiftMs = isOtherCluster ? shiftBetween(state, target) : 0;
    const backupTimeMs = state.logTimeMs + shiftMs + (target?.wallOffsetMs ?? 0);
    const backupRevision = isOtherCluster ? revisionOfOtherCluster : state.revision;
    const deletedAfter = includeDeleted ? null : backupRevision;
    const source = {
      backupRevision: state.revision,
      backupTimeMs,
      isOtherCluster,
      ...(state.loss && { loss: state.loss }),
    };
    if (!includeDeleted && !isOtherCluster && (await isInDoubt(client, state))) {
      if (mode !== 'replace' && options.includeUncertain !== true) {
        return {
          state: 'done',
          restored: 0,
          skipped: state.sessions,
          skippedDeleted: 0,
          revision: 0,
          isInDoubt: true,
          ...source,
        };
      }
      options.warn?.(
        'a salvage has lost the record of changes after this backup: logouts may be undone, and old values may return',
      );
    }
    if (!includeDeleted) warnOfUndoneLogouts(backupTimeMs, isOtherCluster, options);
    const seconds = state.sessions / mergeSessionsPerSecond + state.sizeBytes / mergeBytesPerSecond;
    const onBlocking = () => options.warn?.(blockingWarning(seconds));
    const plan = {
      mode: mode ?? 'merge',
      deletedAfter,
      mayBlock: seconds < blockingSecondsMax,
      onBlocking,
      cancellation,
    };
    // A cluster that tells its time also checks every session before it stages it. Only valid chunks can be shifted.
    const chunks = shifted(state.chunks(target !== undefined && shiftMs === 0), shiftMs);
    const outcome = await restoreSessions(client, chunks, plan, progressOf('restore', state.sessions)).catch(
      (error: unknown) => explainRefusal(error, state),
    );
    return { ...outcome, ...source };
  } finally {
    await state.close();
  }
}

/** If the backup is the cause, our own check names the session and the next step. */
async function explainRefusal(error: unknown, state: StateAtPoint): Promise<never> {
  const isRefusal = isRequestError(error) && ['VALIDATION', 'TOO_LARGE'].includes(error.code);
  if (isRefusal) for await (const _chunk of state.chunks());
  throw error;
}

async function isInDoubt(client: BackupClient, { revision, index }: StateAtPoint): Promise<boolean> {
  try {
    const query = { type: 'restore-status', restoreId: 'none', backup: { revision, index } } as const;
    return (await client.execute<'restore-status'>(query)).isInDoubt === true;
  } catch (error) {
    // A node of an earlier release does not know the question, and its salvages record no doubt.
    if (isRequestError(error) && error.code === 'VALIDATION') return false;
    throw error;
  }
}

function blockingWarning(seconds: number): string {
  const duration = seconds < 0.5 ? 'less than a second' : `about ${Math.ceil(seconds)} s`;
  return `after the upload, the cluster will serve no requests for ${duration} while it applies the restore`;
}

/** Before anything is staged, so that the operator can still interrupt. */
function warnOfUndoneLogouts(backupTimeMs: number, isOtherCluster: boolean, { warn }: KeyOptions): void {
  if (isOtherCluster) {
    warn?.(`the backup is from another cluster: logouts and deletions after ${formatTime(backupTimeMs)} are undone`);
  } else if (Date.now() - backupTimeMs > tombstoneKeptMs) {
    const until = formatTime(Date.now() - tombstoneKeptMs);
    warn?.(`sessions without an expiry are restored even if they were deleted between the backup and ${until}`);
  }
}

/** An empty cluster is filled; of one that holds sessions it must be said what becomes of them. */
async function refuseOverwrite(client: BackupClient): Promise<void> {
  const { totalSessions } = await client.execute<'stats'>({ type: 'stats' });
  if (totalSessions === 0) return;
  const problem = `the cluster holds ${totalSessions} ${totalSessions === 1 ? 'session' : 'sessions'}`;
  throw invalid(problem, 'use --replace to remove the existing sessions, or --merge to keep them');
}
