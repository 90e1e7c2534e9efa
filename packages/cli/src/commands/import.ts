/** `import URL`: copies a running Redis into the cluster. */
import { formatTime } from '@holdfast/base';
import { type ImportReport, parseSourceUrl, runImport } from '@holdfast/redis-import';
import type { Command } from 'commander';
import { type ClusterOptions, clusterCommand, withClient } from '../command.ts';
import { exitAfter } from '../exit-codes.ts';
import { printable } from '../format.ts';
import { ImportProgressLine } from '../import/import-progress.ts';
import type { Io, StopReason } from '../io.ts';
import { Output, text } from '../output.ts';
import { pathOption } from '../parse.ts';

interface ImportFlags extends ClusterOptions {
  readonly prefix?: string;
  readonly follow?: true;
  readonly again?: true;
  readonly source?: string;
  readonly allowMassDelete?: true;
  readonly redisCa?: string;
  readonly redisCert?: string;
  readonly redisKey?: string;
}

/** Skipped keys listed per reason. */
const namesMax = 5;

export function importCommand(io: Io): Command {
  return clusterCommand(io, 'import')
    .description(
      'Copies the keys of a running Redis into the cluster, with their expiry. Run it again to copy changes, ' +
        'or use --follow until the cutover. Keys written by an application or imported from another source are never overwritten.',
    )
    .argument(
      '<url>',
      'redis://HOST:PORT, redis://:PASSWORD@HOST:PORT/DATABASE or rediss://… (or - for HOLDFAST_REDIS_URL)',
    )
    .option('--prefix <prefix>', 'import only keys with this literal prefix')
    .option('--follow', 'keep copying changes; Ctrl-C copies the remaining ones and exits')
    .option(
      '--source <name>',
      'name that identifies this Redis across imports (default: detected from its IDs and address)',
    )
    .option('--again', 'import even though an application already uses the keys in the cluster')
    .option('--allow-mass-delete', 'delete imported keys even if Redis has lost most of them')
    .option('--redis-ca <file>', 'CA certificates for rediss:// (PEM)', pathOption('--redis-ca'))
    .option('--redis-cert <file>', 'client certificate for rediss:// (PEM)', pathOption('--redis-cert'))
    .option('--redis-key <file>', 'private key of the client certificate (PEM)', pathOption('--redis-key'))
    .action((url: string, flags: ImportFlags) => importRedis(io, url, flags));
}

async function importRedis(io: Io, url: string, flags: ImportFlags): Promise<void> {
  const isJson = flags.json === true;
  // A password on the command line is visible to all users of the machine.
  const source = parseSourceUrl(url === '-' ? (io.env.HOLDFAST_REDIS_URL ?? '') : url);
  const stop = new AbortController();
  let stopped: StopReason | undefined;
  const progress = new ImportProgressLine(io, !isJson);
  const notify = (message: string) => {
    progress.end();
    if (!isJson) io.stderr.write(`${printable(message)}\n`);
  };
  if (flags.follow === true) {
    io.onStop((reason) => {
      stopped = reason;
      stop.abort();
      notify('copying the remaining changes; press Ctrl-C again to abort');
    });
  }
  await withClient(io, flags, async (client) => {
    let report: ImportReport;
    try {
      report = await runImport(client, {
        source,
        caFile: flags.redisCa,
        certFile: flags.redisCert,
        keyFile: flags.redisKey,
        sourceName: flags.source,
        prefix: flags.prefix,
        follow: flags.follow,
        again: flags.again,
        allowMassDelete: flags.allowMassDelete,
        signal: stop.signal,
        onProgress: progress.show,
        onWait: (problem) => notify(`waiting: ${problem}`),
        onWarning: (message) => notify(`warning: ${message}`),
      });
    } finally {
      progress.end();
    }
    print(new Output(io, isJson, client), report);
  });
  if (stopped !== undefined) exitAfter(stopped);
}

function print(output: Output, report: ImportReport): void {
  const { sourceName, outcomes, skipped, upToDateAtMs, isExact, change, warnings } = report;
  const skippedCount = skipped.reduce((sum, { count }) => sum + count, 0);
  if (output.json) {
    const upToDateAt = formatTime(upToDateAtMs);
    output.document({
      ...outcomes,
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
    ['not taken', text(skippedCount)],
    ['up to date', output.time(upToDateAtMs)],
  ]);
  if (kept > 0) output.hint('kept: keys that an application has written or deleted in the cluster');
  for (const { reason, count, keys } of skipped) {
    const more = count > namesMax ? ', …' : '';
    const names = keys.slice(0, namesMax).map(printable).join(', ');
    output.hint(`not taken, ${printable(reason)}: ${count} (${names}${more})`);
  }
  if (change !== undefined) output.hint(`an application already uses these keys in the cluster: ${printable(change)}`);
}
