/** `export URL`: copies the cluster into a running Redis. `export --json`: prints all sessions. */
import { formatTime } from '@holdfast/base';
import { type ExportReport, parseRedisUrl, runExport, SessionReader, scopeOf } from '@holdfast/redis-import';
import type { Command } from 'commander';
import { clusterCommand, withClient } from '../command.ts';
import { ExitWith, exitCodes } from '../exit-codes.ts';
import type { Io } from '../io.ts';
import { writeJsonLines } from '../migration/json-lines.ts';
import {
  countOf,
  FOLLOW_HELP,
  isFileName,
  Migration,
  type MigrationFlags,
  printNotes,
  URL_HELP,
  urlOf,
  withTlsOptions,
} from '../migration/migration-command.ts';
import { type Output, text } from '../output.ts';
import { integerOption, usageError } from '../parse.ts';

interface ExportFlags extends MigrationFlags {
  readonly db?: number;
  readonly replace?: true;
  readonly replaceStreams?: true;
  readonly allowMassDelete?: true;
}

const MASS_DELETION_HINT = 'check that --node names the right cluster; if so, add --allow-mass-delete';
const FORMS = 'use holdfast export redis://HOST:PORT, or holdfast export --json > FILE';

export function exportCommand(io: Io): Command {
  const command = clusterCommand(io, 'export')
    .description(
      'Copies all keys into a running Redis, with their expiry. Run it again to copy changes and deletions, or use ' +
        '--follow until the cutover. With --json and no URL, prints every session with its metadata as JSON lines.',
    )
    .argument('[url]', URL_HELP)
    .option('--prefix <prefix>', 'export only keys with this literal prefix')
    .option('--db <n>', 'export only this database', integerOption('--db', 0, 15))
    .option('--follow', FOLLOW_HELP)
    .option('--replace', 'export even if Redis holds data; its other keys in the selection are deleted')
    .option('--replace-streams', 'with --replace, also overwrite and delete streams, such as those of job queues')
    .option('--allow-mass-delete', 'let --replace delete most keys of Redis without a confirmation')
    .option('--strict', 'exit with 10 unless the cutover is safe, and not only if a key is skipped');
  return withTlsOptions(command).action((url: string | undefined, flags: ExportFlags) =>
    url === undefined ? exportJson(io, flags) : exportToRedis(io, url, flags),
  );
}

async function exportJson(io: Io, flags: ExportFlags): Promise<void> {
  if (flags.json !== true) throw usageError('export needs a Redis URL or --json', FORMS);
  if (flags.follow) throw usageError('--follow needs a Redis URL', 'holdfast watch prints changes as JSON lines');
  if (flags.replace ?? flags.replaceStreams ?? flags.redisCa ?? flags.redisCert ?? flags.redisKey)
    throw usageError('--replace and the TLS options need a Redis URL', FORMS);
  await withClient(io, flags, async (client) => {
    const reader = await SessionReader.open(client, scopeOf(flags.db, flags.prefix));
    const inexact = await writeJsonLines(io, reader, () => client.wallOffsetMs());
    if (inexact === 0) return;
    io.stderr.write(`${JSON.stringify({ warnings: [`${inexact} large collections changed while they were read`] })}\n`);
    if (flags.strict) throw new ExitWith(exitCodes.needsAttention);
  });
}

async function exportToRedis(io: Io, url: string, flags: ExportFlags): Promise<void> {
  if (isFileName(url)) throw usageError('export does not write to a named file', FORMS);
  const address = parseRedisUrl(urlOf(io, url));
  const database = flags.db ?? address.database;
  if ((address.database ?? database) !== database)
    throw usageError('--db and the URL name different databases', 'keys keep their database; name it only once');
  if (flags.replaceStreams && !flags.replace)
    throw usageError('--replace-streams needs --replace', 'pass both options');
  const migration = new Migration(io, flags);
  const { replace, replaceStreams, allowMassDelete } = flags;
  const mayPrompt = replace === true && flags.json !== true && io.stdin.isTTY && io.stdout.isTTY && io.stderr.isTTY;
  // Signal handlers are installed after the confirmation prompt, so Ctrl-C during it exits at once.
  const prompt = async (massDeletion: string | undefined): Promise<void> => {
    if (massDeletion !== undefined) await confirmDeletion(io);
    migration.handleSignals();
  };
  if (!mayPrompt) migration.handleSignals();
  await withClient(io, flags, async (client, output) => {
    const settings = {
      target: { ...address, database },
      replace,
      replaceStreams,
      allowMassDelete,
      confirm: mayPrompt ? prompt : refuseMassDeletion,
    };
    const report = await migration.run((options) => runExport(client, { ...options, ...settings }));
    print(output, report);
    migration.exit(report, database, [report.copied, report.deleted]);
  });
}

async function confirmDeletion(io: Io): Promise<void> {
  io.stderr.write('Type "delete" to continue: ');
  if ((await io.stdin.readLine()).trim() === 'delete') return;
  throw usageError('the export was not confirmed; nothing was changed', MASS_DELETION_HINT);
}

async function refuseMassDeletion(massDeletion: string | undefined): Promise<void> {
  if (massDeletion !== undefined) throw usageError(`${massDeletion}; nothing was changed`, MASS_DELETION_HINT);
}

function print(output: Output, report: ExportReport): void {
  const { copied, deleted, skipped, altered, upToDateAtMs, obstacles, warnings } = report;
  const safe = obstacles.length === 0;
  if (output.json) {
    const upToDateAt = formatTime(upToDateAtMs);
    output.document({ copied, deleted, skipped, altered, upToDateAt, safe, obstacles, warnings });
    return;
  }
  output.fields([
    ['copied', text(copied)],
    ['deleted', text(deleted)],
    ['skipped', text(countOf(skipped))],
    ['up to date', output.time(upToDateAtMs)],
    ['cutover', text(safe ? 'safe' : `not safe: ${obstacles.join('; ')}`)],
  ]);
  printNotes(output, 'skipped', skipped);
  printNotes(output, 'altered', altered);
}
