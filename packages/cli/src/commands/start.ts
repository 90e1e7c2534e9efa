/** `start`: runs one node until it is asked to stop. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { BackupSchedule } from '@holdfast/backup';
import { isLoopback, pathProblem, splitHostPort } from '@holdfast/base';
import { keepKoffiLoaded } from '@holdfast/node/process';
import { isRequestError } from '@holdfast/protocol';
import type { Command } from 'commander';
import { newCommand } from '../command.ts';
import { asTyped } from '../command-name.ts';
import { exitAfter } from '../exit-codes.ts';
import type { Io, NodeSettings, OwnClientSettings, StartedNode, StopReason } from '../io.ts';
import { withVariables } from '../option-variables.ts';
import { definedOf, usageError } from '../parse.ts';
import { replaceLostVoter } from '../replace-lost-voter.ts';
import type { SettingsFile } from '../settings-file.ts';
import { type StartOptions, withStartOptions } from '../start/options.ts';
import { rootSecretsOf } from '../start/root-secrets.ts';
import { ineffectiveOptions, settingsOf } from '../start/settings.ts';

export function startCommand(io: Io): Command {
  return withStartOptions(newCommand(io, 'start'))
    .description(
      'Runs one node until Ctrl-C. With an empty data directory, it bootstraps a new cluster, or joins one with ' +
        '--join. To restart a node, repeat the same command. The data directory stores only --listen, --advertise, ' +
        '--name, --backend and --shards, so all other options must be given at every start.',
    )
    .addHelpText(
      'after',
      '\n' +
        'Every option can also be set by an environment variable, such as HOLDFAST_TOKEN_FILE\n' +
        'for --token-file. Flags take precedence.',
    )
    .action(withVariables(io, (options: StartOptions, ignored, file) => runNode(io, options, ignored, file)));
}

async function runNode(
  io: Io,
  options: StartOptions,
  ignoredVariables: readonly string[],
  settingsFile: SettingsFile | undefined,
): Promise<void> {
  const starting = new AbortController();
  const stopRequested = new Promise<StopReason>((resolve) => {
    io.onStop((reason) => {
      starting.abort();
      resolve(reason);
    });
  });
  const settings = await settingsOf(io, options, starting.signal);
  const problem = pathProblem(options.data ?? '');
  if (problem !== undefined) settings.log('warn', 'using a local directory for --data', { problem });
  const { backupDir, backupEvery, backupKeep } = options;
  const isHalf = (backupDir === undefined) !== (backupEvery === undefined);
  if (isHalf || (backupDir === undefined && backupKeep !== undefined)) throw halfASchedule();
  const secrets = rootSecretsOf(options.tokenFile, settings);
  const ignored = [...ignoredVariables, ...ineffectiveOptions(options)];
  const watched: NodeSettings = {
    ...settings,
    ...(settingsFile && { settingsFile }),
    ...(ignored.length > 0 && { ignoredSettings: ignored }),
    ...(secrets && { watchRootSecrets: (onReload) => void secrets.follow(starting.signal, onReload) }),
  };
  keepKoffiLoaded();
  const node = await io.startNode(watched).catch((error: unknown) => {
    // A start that was aborted by a stop request is not an error.
    if (starting.signal.aborted) return undefined;
    logUnexpected(settings.log, error);
    throw error;
  });
  if (node === undefined) return exitAfter(await stopRequested);
  announce(io, node, options);
  const own = { log: settings.log, token: secrets && (() => secrets.current) };
  const schedule = await scheduleOf(io, node, own, options);
  schedule?.start();
  if (options.replaceLost) void replaceLostVoter(io, node, own, starting.signal);
  const stop = async () => {
    starting.abort();
    await schedule?.stop();
    await node.stop();
  };
  const ended = await Promise.race([stopRequested, node.failed]);
  if (ended instanceof Error) {
    logUnexpected(settings.log, ended);
    // Limit the wait, because the fault that failed the node may also hang its shutdown. The data is already durable.
    await Promise.race([stop().catch(() => undefined), sleep(STOP_AFTER_FAILURE_MS)]);
    throw ended;
  }
  await stop();
  exitAfter(ended);
}

const STOP_AFTER_FAILURE_MS = 2_000;

/** Logs the stack of any error but a `RequestError`, because other errors are bugs. */
function logUnexpected(log: NodeSettings['log'], error: unknown): void {
  if (isRequestError(error) || !(error instanceof Error)) return;
  log('error', 'the node failed unexpectedly; please report this as a bug', { stack: error.stack ?? error.message });
}

/** Returns undefined without scheduled backups. The backup code is loaded lazily, to keep startup fast. */
async function scheduleOf(
  io: Io,
  node: StartedNode,
  { log, token }: OwnClientSettings,
  { backupDir, backupEvery, backupKeep, encryptionKeyFile }: StartOptions,
): Promise<BackupSchedule | undefined> {
  if (backupDir === undefined || backupEvery === undefined) return undefined;
  const { BackupSchedule, BackupSeries } = await import('@holdfast/backup');
  const nowMs = () => io.nowMs();
  const optional = definedOf({ keep: backupKeep, encryptionKeyFile });
  const series = new BackupSeries({ directory: backupDir, ...optional, log, nowMs });
  const client = await io.connect({ nodes: [node.address], timeoutMs: 10_000, token });
  return new BackupSchedule({ series, everyMs: backupEvery, node, client, log, nowMs });
}

function halfASchedule(): Error {
  const hint = 'set --backup-dir to a directory and --backup-every to an interval, such as 1h';
  return usageError('scheduled backups require both a directory and an interval', hint);
}

/** Without TLS, the dashboard shows nothing to a caller that is not on the node's loopback interface. */
function dashboardLink(address: string, { httpCert, tokenFile }: StartOptions): string {
  if (httpCert !== undefined) return `https://${address}`;
  if (isLoopback(splitHostPort(address).host)) return `http://${address}`;
  return `http://${address} (needs ${tokenFile === undefined ? '--token-file, ' : ''}--http-cert and --http-key)`;
}

function announce(io: Io, node: StartedNode, options: StartOptions): void {
  const { name, peerId, advertised: address, clusterId, http, redis } = node;
  if (options.json === true) {
    io.stdout.write(`${JSON.stringify({ event: 'ready', name, peerId, address, clusterId, http, redis })}\n`);
    return;
  }
  io.stdout.write(`ready ${name} ${address} cluster ${clusterId}\n`);
  const see = http === undefined ? '' : `  see it:      ${dashboardLink(http, options)}\n`;
  if (options.join !== undefined) {
    io.stderr.write(see);
    return;
  }
  const token = options.tokenFile === undefined ? '' : ` --token-file ${options.tokenFile}`;
  const keys = options.encryptionKeyFile === undefined ? '' : ` --encryption-key-file ${options.encryptionKeyFile}`;
  io.stderr.write(
    `  add a node:  ${asTyped('holdfast start', io.env)} --data OTHER_DIR --listen HOST:PORT --join ${address}${token}${keys}\n` +
      `  use it:      ${asTyped('holdfast status', io.env)} --node ${address}${token}\n` +
      see +
      (redis === undefined
        ? ''
        : `  as Redis:    ${options.redisCert === undefined ? 'redis' : 'rediss'}://${redis}\n`),
  );
}
