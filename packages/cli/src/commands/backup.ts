/** `backup create`, `verify` and `inspect`, which work on a local backup directory. */

import {
  type BackupClient,
  BackupSeries,
  bytesOf,
  createBackup,
  type KeyOptions,
  linksOf,
  openBackup,
  verifyBackup,
} from '@holdfast/backup';
import { backUpMachine } from '@holdfast/backup/offline';
import { formatTime, type Logger } from '@holdfast/base';
import { type BackupDirectory, type BackupPart, wallTimeOf } from '@holdfast/storage';
import { type Command, Option } from 'commander';
import { remarksOn, summaryOf } from '../backup/backup-summary.ts';
import { ProgressBar } from '../backup/progress-bar.ts';
import { reportCommand } from '../backup/report-command.ts';
import { type ClusterOptions, clusterCommand, newCommand, warningsOf, withClient } from '../command.ts';
import type { Io } from '../io.ts';
import { Output, size, text } from '../output.ts';
import { definedOf, integerOption, pathOption, usageError } from '../parse.ts';
import { type KeyFileFlags, keyFileOf, stoppedNodeOptions } from '../stopped-node-options.ts';

interface CreateOptions extends ClusterOptions, KeyOptions {
  readonly incremental?: true;
  readonly series?: true;
  readonly keep?: number;
  readonly data?: string;
}

interface TakeOptions extends CreateOptions {
  readonly warn: (warning: string) => void;
  /** The warnings so far, which the JSON result lists. */
  readonly warnings: readonly string[];
}

interface Taken {
  readonly path: string;
  readonly backup: BackupDirectory;
  readonly holdProblem: string | undefined;
}

const keyOption = [
  '--encryption-key-file <file>',
  'key file for encrypting and decrypting the backup',
  pathOption('--encryption-key-file'),
] as const;

export function backupCommand(io: Io): Command {
  return newCommand(io, 'backup')
    .description('Creates, verifies and inspects backups. Any node can serve a backup.')
    .addCommand(createCommand(io))
    .addCommand(verifyCommand(io))
    .addCommand(inspectCommand(io))
    .addCommand(reportCommand(io));
}

function createCommand(io: Io): Command {
  return clusterCommand(io, 'create')
    .summary('take a full or incremental backup')
    .description(
      'Takes a consistent full backup without blocking writes. A backup is a chain of links: the first is the ' +
        'full backup, and --incremental appends one with the changes since the previous link. An interrupted link ' +
        'is ignored.',
    )
    .argument('<dir>', 'backup directory; created if it does not exist', pathOption('the directory'))
    .option(...keyOption)
    .option('--incremental', 'append the changes since the last backup in the directory')
    .addOption(
      new Option(
        '--series',
        'for a scheduler: append to the newest chain below the directory, or start a new one',
      ).conflicts(['incremental', 'data']),
    )
    .option(
      '--keep <n>',
      'with --series: number of chains to keep (default: all)',
      integerOption('--keep', 1, 1_000_000),
    )
    .addOption(
      new Option('--data <dir>', "read a stopped node's data directory; needs no quorum")
        .argParser(pathOption('--data'))
        .conflicts(['node', 'incremental']),
    )
    .action((directory: string, flags: CreateOptions) => {
      const warnings: string[] = [];
      const warn = flags.json ? (warning: string) => void warnings.push(warning) : warningsOf(io, flags);
      const options: TakeOptions = { ...flags, ...keyFileOf(io, flags), warn, warnings };
      if (options.keep !== undefined && options.series === undefined)
        throw usageError('--keep counts the chains of a series', 'add --series, or remove --keep');
      return options.data === undefined
        ? create(io, directory, options)
        : createOffline(io, options.data, directory, options);
    });
}

/** Backs up a stopped node's data directory. The node's encryption keys also encrypt the backup. */
async function createOffline(io: Io, data: string, directory: string, options: TakeOptions): Promise<void> {
  const { readStoppedNode } = await import('@holdfast/node/offline');
  const { encryptionKeyFile, ...node } = stoppedNodeOptions(io, data, options, options.warn);
  const keys = encryptionKeyFile === undefined ? {} : { encryptionKeyFile };
  const backup = await readStoppedNode({ ...node, ...keys }, (survivor) => {
    const { machine, record, commitIndex: index, committedRevision: revision } = survivor;
    options.warn(
      `this node's log ends at ${formatTime(machine.logTimeMs + machine.wallOffsetMs)}; later writes are not in the backup`,
    );
    const progress = progressOf(io, 'backup', machine.info.sizeBytes, options);
    const committed = revision === undefined ? undefined : { index, revision };
    return backUpMachine(machine, directory, { ...keys, clusterId: record.clusterId, committed, progress });
  });
  printSummary(io, backup, directory, options, options.warnings);
}

async function create(io: Io, directory: string, options: TakeOptions): Promise<void> {
  const { warn, warnings } = options;
  await withClient(io, options, async (client) => {
    const take = options.series ? takeInSeries : takeInChain;
    const { path, backup, holdProblem } = await take(io, client, directory, options);
    if (holdProblem !== undefined) {
      warn(
        `the backup is complete, but the cluster might not retain the log for the next incremental backup: ${holdProblem}`,
      );
    }
    printSummary(io, backup, path, options, warnings);
  });
}

async function takeInChain(io: Io, client: BackupClient, path: string, options: TakeOptions): Promise<Taken> {
  const { backup, holdProblem } = await createBackup(client, path, {
    ...options,
    progressOf: (total) => progressOf(io, 'backup', total, options),
  });
  return { path, backup, holdProblem };
}

/** Appends to the newest chain below `directory`, or starts a new chain, as a node's scheduled backups do. */
async function takeInSeries(io: Io, client: BackupClient, directory: string, options: TakeOptions): Promise<Taken> {
  const { warn } = options;
  const log: Logger = (level, message, fields = {}) => {
    if (level === 'warn' || level === 'error') warn([message, ...Object.values(fields)].join(': '));
  };
  const optional = definedOf({ keep: options.keep, encryptionKeyFile: options.encryptionKeyFile });
  const series = new BackupSeries({ directory, ...optional, log, warn, nowMs: () => io.nowMs() });
  const { path, holdProblem } = await series.take(client, () => {});
  return { path, backup: await openBackup(path, optional), holdProblem };
}

function verifyCommand(io: Io): Command {
  return newCommand(io, 'verify')
    .summary('verify the integrity of a backup')
    .description(
      'Reads and replays a whole backup as a restore does. Exits with 9 if it cannot be restored or has no complete full ' +
        'backup. An incomplete incremental backup at the end is reported and does not affect earlier ones.',
    )
    .argument('<dir>', 'a backup', pathOption('the directory'))
    .option(...keyOption)
    .option('--json', 'print the result as JSON')
    .action(async (directory: string, options: KeyFileFlags) => {
      const backup = await openBackup(directory, { ...options, warn: warningsOf(io, options) });
      const parts = linksOf(backup, directory);
      await verifyBackup(backup, parts, progressOf(io, 'verify', bytesOf(parts), options));
      printSummary(io, backup, directory, options);
    });
}

function inspectCommand(io: Io): Command {
  return newCommand(io, 'inspect')
    .summary('list the contents of a backup')
    .description(
      'Lists the links (the full and incremental backups) in a backup directory. Reads only the manifests; use ' +
        'verify to check the data.',
    )
    .argument('<dir>', 'a backup', pathOption('the directory'))
    .option(...keyOption)
    .option('--json', 'print the result as JSON')
    .action(async (directory: string, options: KeyFileFlags) => {
      const output = new Output(io, options.json === true);
      const backup = await openBackup(directory, { ...options, warn: warningsOf(io, options) });
      const parts = linksOf(backup, directory);
      const timeOf = (part: BackupPart): number => wallTimeOf(part, parts.at(-1));
      if (output.json) {
        const { path, ...rest } = summaryOf(backup, directory, parts);
        const items = parts.map((part, i) => {
          const { logTimeMs: _time, wallOffsetMs: _offset, salt: _salt, previous: _previous, ...shown } = part;
          const before = parts[i - 1];
          const from = { fromRevision: before?.revision ?? null, fromTime: before ? formatTime(timeOf(before)) : null };
          return { ...shown, time: formatTime(timeOf(part)), ...from };
        });
        output.document({ path, clusterId: parts[0].clusterId, ...rest, links: items });
        return;
      }
      output.table(
        ['LINK', 'KIND', 'FROM REVISION', 'TO REVISION', 'TO TIME', 'SESSIONS', 'SIZE', 'KEY'],
        parts.map((part, i) => [
          text(part.number),
          text(part.kind),
          text(parts[i - 1]?.revision ?? null),
          text(part.revision),
          output.time(timeOf(part)),
          text(part.sessions),
          size(part.bytes),
          text(part.keyId),
        ]),
      );
      for (const remark of remarksOn(backup, directory, parts)) output.hint(remark);
    });
}

function progressOf(io: Io, title: string, total: number, { json }: KeyFileFlags): ProgressBar {
  return new ProgressBar(io, title, total, json !== true);
}

function printSummary(
  io: Io,
  backup: BackupDirectory,
  directory: string,
  { json }: KeyFileFlags,
  warnings: readonly string[] = [],
): void {
  const output = new Output(io, json === true);
  const parts = linksOf(backup, directory);
  const summary = summaryOf(backup, directory, parts);
  if (output.json) {
    output.document({ ...summary, ...(warnings.length > 0 && { warnings }) });
    return;
  }
  output.fields([
    ['path', text(summary.path)],
    ['kind', text(summary.kind)],
    ['revision', text(summary.revision)],
    ['sessions', text(summary.sessions)],
    ['bytes', size(summary.bytes)],
  ]);
  for (const remark of remarksOn(backup, directory, parts)) output.hint(remark);
}
