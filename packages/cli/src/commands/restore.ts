/** `restore DIR`: brings the sessions of a backup into a cluster. */
import {
  type BackupClient,
  type BackupLoss,
  type KeyOptions,
  linksOf,
  openBackup,
  type PointOptions,
  restoreBackup,
} from '@holdfast/backup';
import { formatTime } from '@holdfast/base';
import { describePolicy, describeScope } from '@holdfast/protocol';
import type { Command } from 'commander';
import { remarksOn } from '../backup/backup-summary.ts';
import { ProgressBar } from '../backup/progress-bar.ts';
import { type ClusterOptions, clusterCommand, warningsOf, withClient } from '../command.ts';
import { ExitWith, exitCodes } from '../exit-codes.ts';
import { printable } from '../format.ts';
import type { Io } from '../io.ts';
import { endJsonWarnings, writeJsonWarning } from '../json-stderr.ts';
import { askAboutLogins, endLoginsOption, printSessionLikeKeys } from '../login-choice.ts';
import { type Output, text } from '../output.ts';
import { integerOption, pathOption, timeOption, usageError } from '../parse.ts';
import { tuneV8 } from '../v8-tuning.ts';

interface RestoreOptions extends ClusterOptions, KeyOptions, PointOptions {
  readonly replace?: true;
  readonly merge?: true;
  readonly yes?: true;
  readonly endLogins?: true;
  readonly keepLogins?: true;
  readonly includeDeleted?: true;
  readonly includeUncertain?: true;
  readonly abandonDropped?: true;
  readonly salvage?: true;
  readonly resumeTtls?: true;
}

type Outcome = Awaited<ReturnType<typeof restoreBackup>>;

const REGISTERED = 'registered with the cluster: sessions that are deleted from now on stay deleted';
const exitCodeBySignal = { SIGINT: exitCodes.interrupted, SIGTERM: exitCodes.terminated, SIGHUP: exitCodes.hungUp };

export function restoreCommand(io: Io): Command {
  return clusterCommand(io, 'restore')
    .description(
      'Registers with the cluster, verifies a backup, then restores its sessions atomically. Expired sessions are ' +
        'skipped, and so are those that this cluster has deleted since the backup.',
    )
    .argument('<dir>', 'a backup', pathOption('the directory'))
    .option('--at <time>', 'restore to this point in time', timeOption('--at'))
    .option('--to-revision <n>', 'restore to this revision', integerOption('--to-revision', 0, Number.MAX_SAFE_INTEGER))
    .option('--replace', 'replace all sessions of the cluster')
    .option('--merge', 'keep existing sessions and add only the missing ones')
    .addOption(
      endLoginsOption("leave out the backup's logins, so that no logout is undone, and restore its other keys"),
    )
    .option('--keep-logins', "restore the backup's logins, even if the cluster cannot know their logouts")
    .option('--include-deleted', 'also restore sessions that were deleted since the backup')
    .option('--include-uncertain', 'merge even if the cluster has lost the record of changes since the backup')
    .option('--abandon-dropped', 'merge a backup from after a salvage, and give up the sessions that it dropped')
    .option('--salvage', 'restore what is intact of a damaged backup, and list what is left out')
    .option('--resume-ttls', 'after a wrong clock: give sessions the TTL that they had left')
    .option('--yes', 'confirm that existing sessions may be removed')
    .option('--encryption-key-file <file>', 'key file for decrypting the backup', pathOption('--encryption-key-file'))
    .action((directory: string, options: RestoreOptions) => restore(io, directory, options));
}

async function restore(io: Io, directory: string, options: RestoreOptions): Promise<void> {
  if (options.replace && options.merge)
    throw usageError('--replace and --merge are mutually exclusive', 'specify only one of them');
  tuneV8();
  const isShown = options.json !== true;
  const warn = warningsOf(io, options);
  if (isShown) {
    const backup = await openBackup(directory, options);
    for (const remark of remarksOn(backup, directory, linksOf(backup, directory))) io.stderr.write(`${remark}\n`);
  }
  await withClient(io, options, async (client, output) => {
    if (options.replace && !options.yes) await refuseUnconfirmed(client);
    const warnings: string[] = [];
    let stop: AbortSignal;
    const restored = await restoreBackup(client, directory, {
      ...options,
      warn: (warning) => {
        warnings.push(warning);
        warn(warning);
      },
      warnOfLogouts: (warning) => {
        warnings.push(warning);
        if (isShown) warn(warning);
        else writeJsonWarning(io, warning);
      },
      mode: options.replace ? 'replace' : options.merge ? 'merge' : undefined,
      progressOf: (part, total) => new ProgressBar(io, part, total, isShown),
      onRegistered: () => isShown && io.stderr.write(`${REGISTERED}\n`),
      cancellation: () => (stop = abortOnStop(io, isShown)),
      chooseLogins: (problem) => askAboutLogins(io, output, problem, stop),
    });
    endJsonWarnings(io);
    printOutcome(output, restored, options, warnings);
    if (restored.restored + restored.skipped === 0 && !restored.pendingSalvage)
      warn('nothing was restored, because the backup has no sessions at that point; choose one from before the loss');
    // The restore was declined (see `whyDeclined`). Do not exit with 0, because a script might then delete the backup.
    if (restored.isInDoubt || restored.pendingSalvage) throw new ExitWith(exitCodes.needsAttention);
  });
}

/** From now on, the first signal cancels the restore instead of ending the process. */
function abortOnStop(io: Io, isShown: boolean): AbortSignal {
  const stop = new AbortController();
  io.onStop((reason) => {
    if (reason === 'parent gone') return;
    if (isShown)
      io.stderr.write('\ncancelling the restore unless its commit has begun; press Ctrl-C again to exit now\n');
    stop.abort(new ExitWith(exitCodeBySignal[reason]));
  });
  return stop.signal;
}

function printOutcome(
  output: Output,
  {
    restored,
    skipped,
    skippedDeleted,
    revision,
    backupRevision,
    backupTimeMs,
    isOtherCluster,
    isInDoubt = false,
    hasExpired = false,
    cutoffMs,
    pendingSalvage,
    loss,
    skippedLogins = 0,
    sessionLikeKeys,
    restoredSettings,
    omittedSettings,
  }: Outcome,
  { replace, includeDeleted }: RestoreOptions,
  warnings: readonly string[],
): void {
  const backupTime = formatTime(backupTimeMs);
  if (output.json) {
    const skippedUncertain = isInDoubt ? skipped : 0;
    output.document({
      restored,
      skipped,
      skippedDeleted,
      skippedUncertain,
      skippedLogins,
      ...(sessionLikeKeys !== undefined && { sessionLikeKeys }),
      revision,
      backupRevision,
      backupTime,
      allExpired: hasExpired,
      ...(cutoffMs !== undefined && { tombstoneCutoff: formatTime(cutoffMs) }),
      ...(pendingSalvage && { pendingSalvage }),
      ...(namesOf(restoredSettings).length > 0 && { restoredSettings }),
      ...(namesOf(omittedSettings).length > 0 && { omittedSettings }),
      ...loss,
      ...(warnings.length > 0 && { warnings }),
    });
    return;
  }
  output.fields([
    ['restored', text(restored)],
    ['skipped', text(skipped)],
    ['revision', text(revision)],
    ['from revision', text(backupRevision)],
    ['from time', output.time(backupTimeMs)],
  ]);
  if (loss !== undefined) printLoss(output, loss);
  if (isInDoubt || pendingSalvage) {
    const reason = whyDeclined(isInDoubt, isOtherCluster, pendingSalvage, cutoffMs, skippedLogins);
    output.hint(`nothing was restored: ${reason}`);
    return;
  }
  if (isOtherCluster) {
    output.hint(
      "the backup is from another cluster: restart that cluster's applications, or they will fail with WRONG_CLUSTER",
    );
    output.hint('a backup holds no tokens: create them again');
  }
  for (const name of namesOf(restoredSettings)) output.hint(`restored ${name}`);
  for (const name of namesOf(omittedSettings))
    output.hint(`the cluster keeps its own settings, so it did not get the backup's ${name}`);
  if (sessionLikeKeys !== undefined) {
    output.hint(`sessions skipped because they are logins: ${skippedLogins}`);
    printSessionLikeKeys(output, sessionLikeKeys);
  }
  const others = skipped - skippedDeleted - skippedLogins;
  if (others > 0)
    output.hint(`sessions skipped because they have expired${replace ? '' : ' or already exist'}: ${others}`);
  if (skippedDeleted === 0) return;
  if (includeDeleted) {
    output.hint(`sessions skipped because they were deleted during the restore: ${skippedDeleted}`);
    return;
  }
  const when = isOtherCluster ? 'in this cluster' : `after revision ${backupRevision}`;
  const which = `sessions skipped because they were deleted ${when}: ${skippedDeleted}`;
  output.hint(`${which}; --include-deleted restores them, which undoes these logouts`);
}

function namesOf({ policies = [], quotas = [] }: Partial<Outcome['restoredSettings']> = {}): string[] {
  return [
    ...policies.map((policy) => printable(`policy ${describePolicy(policy)}`)),
    ...quotas.map((quota) => printable(`quota for ${describeScope(quota)}`)),
  ];
}

function whyDeclined(
  isInDoubt: boolean,
  isOtherCluster: boolean,
  salvage: Outcome['pendingSalvage'],
  cutoffMs: number | undefined,
  logins: number,
): string {
  const where = salvage?.backup
    ? `among these chains, that is ${printable(salvage.backup)}`
    : `holdfast backup inspect shows revisions below ${salvage?.revision} for it`;
  const mergeEarlier = `Merge this cluster's newest backup from before the salvage (${where}).`;
  if (!isInDoubt) {
    return (
      `a salvage awaits its merge, and this backup is from ${isOtherCluster ? 'another cluster' : 'after it'}. ` +
      `${mergeEarlier} To give up the dropped sessions instead, add --abandon-dropped`
    );
  }
  const cause =
    cutoffMs === undefined
      ? 'has lost the record of changes after this backup'
      : `has dropped its tombstones up to ${formatTime(cutoffMs)} to free space`;
  const otherwise =
    logins === 0
      ? 'accept that with --include-uncertain'
      : `choose for its ${logins} ${logins === 1 ? 'login' : 'logins'}: --end-logins restores only the other keys, and --keep-logins accepts undone logouts`;
  return (
    `the cluster ${cause}, so any missing session may be logged out or outdated. ` +
    `${salvage ? mergeEarlier : 'Merge a newer backup of this cluster.'} ` +
    `If there is no other, ${otherwise}`
  );
}

function printLoss(output: Output, { dropped, problems, lostWrites }: BackupLoss): void {
  const lines = [
    ...problems,
    ...dropped.map(({ id, problem }) => `dropped ${JSON.stringify(id)}: ${problem}`),
    ...lostWrites.map(
      ({ index, operation, ids, user }) =>
        `lost write in log entry ${index}: ${operation} ${JSON.stringify(user ?? ids)}`,
    ),
  ];
  for (const line of lines.length > 0 ? lines : ['nothing was damaged']) output.hint(printable(line));
}

/** Refuses `--replace` without `--yes` unless the cluster is empty, to prevent accidental data loss. */
async function refuseUnconfirmed(client: BackupClient): Promise<void> {
  const { totalSessions } = await client.execute<'stats'>({ type: 'stats' });
  if (totalSessions === 0) return;
  const problem = `the cluster holds ${totalSessions} ${totalSessions === 1 ? 'session' : 'sessions'}`;
  throw usageError(`${problem}; --replace deletes all existing sessions`, 'add --yes to confirm');
}
