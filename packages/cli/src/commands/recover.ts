/** `recover --data DIR`: makes a working cluster from one survivor of a lost quorum. */
import { formatTime } from '@holdfast/base';
import type { RecoveryPlan, Survivor, TokenChoice } from '@holdfast/node/offline';
import { recoveryArchivePath } from '@holdfast/storage';
import { type Command, Option } from 'commander';
import { newCommand } from '../command.ts';
import { printable } from '../format.ts';
import type { Io } from '../io.ts';
import { askAboutLogins, endLoginsOption, printSessionLikeKeys } from '../login-choice.ts';
import { Output, text } from '../output.ts';
import { integerOption, pathOption, usageError } from '../parse.ts';
import { printLosses } from '../recovery-losses.ts';
import { type KeyFileFlags, stoppedNodeOptions } from '../stopped-node-options.ts';

interface RecoverOptions extends KeyFileFlags {
  readonly data: string;
  readonly endLogins?: true;
  readonly keepLogins?: true;
  readonly dropSessions?: true;
  readonly revokeTokens?: true | string[];
  readonly keepTokens?: true;
  readonly until?: number;
  readonly salvage?: true;
  readonly dryRun?: true;
  readonly yes?: true;
}

type Report = ReturnType<typeof reportOf>;

export function recoverCommand(io: Io): Command {
  return newCommand(io, 'recover')
    .description(
      'Makes a stopped node the only member of its cluster, after a majority of the voters has lost its data, ' +
        'or when no member can start. ' +
        'Writes that did not reach this node are lost. Prints a plan, and asks before it changes anything.',
    )
    .requiredOption('--data <dir>', "the survivor's data directory", pathOption('--data'))
    .option('--encryption-key-file <file>', "the node's encryption key file", pathOption('--encryption-key-file'))
    .addOption(endLoginsOption("delete this node's logins, so that no logout is undone, and keep its other keys"))
    .option('--keep-logins', "keep this node's logins, even those whose logout did not reach it")
    .addOption(
      new Option('--drop-sessions', 'delete all sessions and Redis keys').conflicts(['endLogins', 'keepLogins']),
    )
    .addOption(
      new Option(
        '--revoke-tokens [names...]',
        "revoke these of this node's tokens, or without names all of them",
      ).conflicts('keepTokens'),
    )
    .option('--keep-tokens', "keep this node's tokens, even those whose revocation did not reach it")
    .option(
      '--until <index>',
      'drop this log entry and all later ones',
      integerOption('--until', 1, Number.MAX_SAFE_INTEGER),
    )
    .option('--salvage', 'drop damaged data, and the log from the first entry that cannot be applied')
    .addOption(new Option('--dry-run', 'only print the plan').conflicts('yes'))
    .option('--yes', 'confirm that the other members are fenced, and that writes may be lost')
    .option('--json', 'print the result as JSON')
    .action((options: RecoverOptions) => recover(io, options));
}

async function recover(io: Io, options: RecoverOptions): Promise<void> {
  const { recoverNode } = await import('@holdfast/node/offline');
  const output = new Output(io, options.json === true);
  if (!output.json) output.hint(`Reading ${printable(options.data)} …`);
  // Ending the logins changes the survivor's state, so its report is taken first.
  let report!: Report;
  const { plan, isRecovered } = await recoverNode({
    ...stoppedNodeOptions(io, options.data, options),
    endLogins: options.endLogins,
    keepLogins: options.keepLogins,
    dropSessions: options.dropSessions === true,
    tokenChoice: options.keepTokens ? [] : options.revokeTokens === true ? 'all' : options.revokeTokens,
    until: options.until,
    salvage: options.salvage === true,
    dryRun: options.dryRun === true,
    confirm: async (survivor, plan) => {
      report = reportOf(survivor, plan, options);
      if (!output.json) printPlan(output, report, options);
      if (options.dryRun) return false;
      if (!options.yes) await askForConfirmation(io, options);
      return true;
    },
    chooseLogins: (problem) => askAboutLogins(io, output, problem),
    chooseTokens: (problem) => askAboutTokens(io, output, problem),
  });
  report = { ...report, loginChoice: plan.loginChoice ?? null, revokedTokens: plan.revokedTokens ?? null };
  if (output.json) output.document({ recovered: isRecovered, ...report });
  else if (isRecovered) printNextSteps(output, report);
}

function reportOf({ record, machine, commitIndex, losses }: Survivor, plan: RecoveryPlan, { data }: RecoverOptions) {
  const memberOf = ({ nodeId, name, address }: RecoveryPlan['survivor']) => ({ nodeId, name, address });
  return {
    clusterId: record.clusterId,
    survivor: memberOf(plan.survivor),
    retired: plan.retired.map(memberOf),
    lastTerm: machine.appliedTerm,
    lastIndex: machine.appliedIndex,
    lastTime: formatTime(machine.logTimeMs + machine.wallOffsetMs),
    lastRevision: machine.revision,
    uncommittedEntries: Math.max(0, machine.appliedIndex - commitIndex),
    sessions: machine.info.sessions,
    logins: plan.logins,
    sessionLikeKeys: plan.sessionLikeKeys,
    loginChoice: plan.loginChoice ?? null,
    dropSessions: plan.dropSessions,
    tokens: plan.tokens,
    revokedTokens: plan.revokedTokens ?? null,
    dropped: losses,
    epoch: plan.epoch,
    revision: plan.revision,
    oldFiles: recoveryArchivePath(data, plan.epoch),
  };
}

function printPlan(output: Output, report: Report, { until, salvage }: RecoverOptions): void {
  const describe = ({ name, address }: Report['survivor']) => `${name} (${address})`;
  output.fields([
    ['cluster', text(report.clusterId)],
    ['survivor', text(describe(report.survivor))],
    ['retires', text(report.retired.map(describe).join(', ') || 'none: this node is already the only member')],
    ['last entry', text(`term ${report.lastTerm}, index ${report.lastIndex}, at ${report.lastTime}`)],
    ['uncommitted', text(`${report.uncommittedEntries} log entries, applied as they may have been acknowledged`)],
    ['sessions', text(`${report.sessions}, ${sessionsFate(report)}`)],
    ['logins', text(`${report.logins}${report.logins === 0 ? '' : `, ${loginsFate(report)}`}`)],
    ['tokens', text(report.tokens.length === 0 ? 'none' : `${report.tokens.join(', ')}: ${tokensFate(report)}`)],
    ['revision', text(`${report.lastRevision}, continues at ${report.revision}`)],
    ['old files', text(report.oldFiles)],
  ]);
  if (salvage || until !== undefined) printLosses(output, report.dropped);
  const { logProblem, entries } = report.dropped;
  if (salvage && !report.dropSessions && report.retired.length === 0 && logProblem === null && entries === null) {
    output.hint(`
- The log of the only member was replayed to its end, so no logout or token revocation is undone.
- That does not hold for an older copy of the directory, such as a volume snapshot.
- Nor does it if a start since the damage has logged "truncated an incomplete write".
`);
    return;
  }
  output.hint(`
- Writes after the last entry are lost. Of several survivors, recover only the one with the highest term, then index.
- ${report.dropSessions ? 'Every user is logged out.' : 'Kept keys whose deletion was lost become valid again.'}
- Fence the retired members: if they start with their old data, they can form a second cluster.
`);
}

function sessionsFate({ dropSessions, logins, loginChoice }: Report): string {
  if (dropSessions) return 'ALL TO BE DELETED';
  return logins === 0 || loginChoice === 'keep' ? 'kept' : 'kept unless they are logins';
}

function loginsFate({ dropSessions, loginChoice }: Report): string {
  if (dropSessions || loginChoice === 'end') return 'TO BE ENDED';
  return loginChoice === 'keep' ? 'kept' : 'to be decided: --end-logins or --keep-logins';
}

function tokensFate({ revokedTokens }: Report): string {
  if (revokedTokens === null) return 'to be decided: --revoke-tokens or --keep-tokens';
  return revokedTokens.length === 0 ? 'kept' : `TO BE REVOKED: ${revokedTokens.join(', ')}`;
}

/** @returns undefined without a terminal, or for an empty reply */
async function askAboutTokens(io: Io, output: Output, problem: string): Promise<TokenChoice | undefined> {
  if (output.json || !io.stdin.isTTY) return undefined;
  io.stderr.write(`${problem.charAt(0).toUpperCase()}${problem.slice(1)}.\n`);
  io.stderr.write('Type the names of those to revoke, or "all", or "none" to accept undone revocations: ');
  const reply = (await io.stdin.readLine()).trim();
  if (reply === 'all') return reply;
  return reply === 'none' ? [] : (reply.match(/[^\s,]+/g) ?? undefined);
}

async function askForConfirmation(io: Io, { json }: RecoverOptions): Promise<void> {
  const statement = 'the other members are fenced, and that writes may be lost';
  if (!json && io.stdin.isTTY) {
    io.stderr.write(`Type "recover" to confirm that ${statement}: `);
    if ((await io.stdin.readLine()).trim() === 'recover') return;
  }
  throw usageError('the recovery was not confirmed; nothing was changed', `add --yes to confirm that ${statement}`);
}

function printNextSteps(
  output: Output,
  { survivor, dropped, dropSessions, loginChoice, sessionLikeKeys, revokedTokens }: Report,
): void {
  if (loginChoice === 'end') printSessionLikeKeys(output, sessionLikeKeys);
  if (revokedTokens?.length)
    output.hint(`Revoked ${revokedTokens.join(', ')}. Their clients need new tokens, from holdfast token create.`);
  const hasLosses = !dropSessions && dropped.sessions.length + dropped.unidentifiedSessions > 0;
  const merge = hasLosses
    ? '\n     Then merge the newest backup from before this salvage: holdfast restore BACKUP --merge'
    : '';
  output.hint(`Recovered. Next:
  1. Start this node as before. Running clients reconnect.${merge}
  2. Start new nodes with empty data directories and --join ${printable(survivor.address)}
  3. Take a full backup, then delete the old files.`);
}
