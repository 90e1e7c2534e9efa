/** `import URL`: copies a running Redis into the cluster. */
import { formatTime } from '@holdfast/base';
import { checkSource, type ImportReport, parseRedisUrl, runImport } from '@holdfast/redis-import';
import type { Command } from 'commander';
import { clusterCommand, withClient } from '../command.ts';
import { printable } from '../format.ts';
import type { Io } from '../io.ts';
import { adviceForFile } from '../migration/file-advice.ts';
import {
  countOf,
  FOLLOW_HELP,
  Migration,
  type MigrationFlags,
  printNotes,
  URL_HELP,
  urlOf,
  withTlsOptions,
} from '../migration/migration-command.ts';
import { reportCheck } from '../migration/source-check.ts';
import { Output, text } from '../output.ts';
import { usageError } from '../parse.ts';
import { PolicySuggestions } from '../policies/suggestions.ts';

interface ImportFlags extends MigrationFlags {
  readonly check?: true;
  readonly again?: true;
  readonly source?: string;
  readonly allowMassDelete?: true;
}

export function importCommand(io: Io): Command {
  const command = clusterCommand(io, 'import')
    .description(
      'Copies the keys of a running Redis or Redis Cluster into the cluster, with their expiry. Run it again to copy changes, ' +
        'or use --follow until the cutover. Keys written by an application or imported from another source are never overwritten.',
    )
    .argument('<url>', URL_HELP)
    .option('--check', 'only report whether Holdfast fits this Redis, and exit with 10 if not; needs no cluster')
    .option('--prefix <prefix>', 'import only keys with this literal prefix')
    .option('--follow', FOLLOW_HELP)
    .option(
      '--source <name>',
      'name that identifies this Redis across imports (default: detected from its IDs and address)',
    )
    .option('--again', 'import even though an application already uses the keys in the cluster')
    .option('--allow-mass-delete', 'delete imported keys even if Redis has lost most of them')
    .option('--strict', 'with --check, exit with 10 on any doubt about the fit');
  return withTlsOptions(command).action((url: string, flags: ImportFlags) => importRedis(io, url, flags));
}

async function importRedis(io: Io, url: string, flags: ImportFlags): Promise<void> {
  const advice = await adviceForFile(url);
  if (advice !== undefined) throw usageError('import reads from a running Redis, not from a file', advice);
  const source = parseRedisUrl(urlOf(io, url));
  const { source: sourceName, again, allowMassDelete } = flags;
  const migration = new Migration(io, flags);
  if (flags.check === true) {
    if (flags.follow === true)
      throw usageError('--check copies nothing, so it cannot follow', 'omit one of the two options');
    const suggestions = new PolicySuggestions();
    const onKey = (database: number, key: Buffer) => suggestions.add(database, key.toString());
    const check = await migration.run((options) => checkSource({ ...options, source }, onKey));
    return reportCheck(new Output(io, flags.json === true), check, flags.strict === true, suggestions.list());
  }
  if (flags.follow === true) migration.handleSignals();
  await withClient(io, flags, async (client, output) => {
    const report = await migration.run((options) =>
      runImport(client, { ...options, source, sourceName, again, allowMassDelete }),
    );
    print(output, report);
    migration.exit(report, source.database, Object.values(report.outcomes));
  });
}

function print(output: Output, report: ImportReport): void {
  const { sourceName, outcomes, databases, skipped, upToDateAtMs, isExact, change, warnings } = report;
  if (output.json) {
    const upToDateAt = formatTime(upToDateAtMs);
    output.document({
      ...outcomes,
      databases,
      refused: skipped,
      upToDateAt,
      exact: isExact,
      changedHere: change ?? null,
      source: sourceName,
      warnings,
    });
    return;
  }
  const { created, updated, deleted, unchanged, kept } = outcomes;
  output.fields([
    ['created', text(created)],
    ['updated', text(updated)],
    ['deleted', text(deleted)],
    ['unchanged', text(unchanged)],
    ['kept', text(kept)],
    ['not taken', text(countOf(skipped))],
    ['up to date', output.time(upToDateAtMs)],
  ]);
  for (const key of report.undeleted) output.fields([['undeleted', text(key)]]);
  if (kept > 0) output.hint('kept: keys that an application has written or deleted in the cluster');
  printNotes(output, 'not taken', skipped);
  if (change !== undefined) output.hint(`an application already uses these keys in the cluster: ${printable(change)}`);
  remindOfDatabases(output, databases);
}

/** A URL without a number selects database 0, where an application would find none of its sessions. */
function remindOfDatabases(output: Output, databases: readonly number[]): void {
  const example = databases.find((database) => database !== 0);
  if (example === undefined) return;
  output.hint(
    `the keys are in ${databases.length === 1 ? 'database' : 'databases'} ${databases.join(', ')}, as in Redis: ` +
      `keep the number in each application's URL, such as redis://:TOKEN@127.0.0.1:6379/${example}`,
  );
}
