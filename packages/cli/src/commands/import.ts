/** `import URL`: copies a running Redis into the cluster. */
import { formatTime } from '@holdfast/base';
import { type ImportReport, parseSourceUrl, RedisImport } from '@holdfast/redis-import';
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
  readonly redisCa?: string;
}

/** Names of keys that were not taken, on a terminal. */
const namesMax = 5;

export function importCommand(io: Io): Command {
  return clusterCommand(io, 'import')
    .description(
      'Copies the keys of a running Redis into the cluster, with their expiry. Run it again to bring over what has changed, ' +
        'or let it go on with --follow until the application has moved. What applications change in the cluster is never overwritten.',
    )
    .argument(
      '<url>',
      'redis://HOST:PORT, redis://:PASSWORD@HOST:PORT/DATABASE or rediss://… (or - for HOLDFAST_REDIS_URL)',
    )
    .option('--prefix <prefix>', 'only keys that begin with this')
    .option('--follow', 'go on with what changes; Ctrl-C ends it when all is there')
    .option('--again', 'import although applications work with the sessions in the cluster already')
    .option('--redis-ca <file>', 'certificates to trust for rediss://, as PEM', pathOption('--redis-ca'))
    .action((url: string, flags: ImportFlags) => importRedis(io, url, flags));
}

async function importRedis(io: Io, url: string, flags: ImportFlags): Promise<void> {
  const isJson = flags.json === true;
  // A password on the command line is seen by all users of the machine.
  const source = parseSourceUrl(url === '-' ? (io.env.HOLDFAST_REDIS_URL ?? '') : url);
  const stop = new AbortController();
  let stopped: StopReason | undefined;
  const progress = new ImportProgressLine(io, !isJson);
  if (flags.follow === true) {
    io.onStop((reason) => {
      stopped = reason;
      stop.abort();
      progress.end();
      if (!isJson) io.stderr.write('bringing over what is left; Ctrl-C again ends at once\n');
    });
  }
  await withClient(io, flags, async (client) => {
    let report: ImportReport;
    try {
      report = await RedisImport.run(client, {
        source,
        caFile: flags.redisCa,
        prefix: flags.prefix,
        isFollowing: flags.follow === true,
        isAsked: flags.again === true,
        signal: stop.signal,
        onProgress: progress.show,
        onInterruption: (problem) => {
          progress.end();
          if (!isJson) io.stderr.write(`waiting: ${printable(problem)}\n`);
        },
      });
    } finally {
      progress.end();
    }
    print(new Output(io, isJson, client), report);
  });
  if (stopped !== undefined) exitAfter(stopped);
}

function print(output: Output, { outcomes, refused, upToDateAtMs, isExact, change }: ImportReport): void {
  const refusedCount = refused.reduce((sum, { count }) => sum + count, 0);
  if (output.json) {
    const upToDateAt = formatTime(upToDateAtMs);
    output.document({ ...outcomes, refused, upToDateAt, exact: isExact, changedHere: change ?? null });
    return;
  }
  const { created, updated, deleted, unchanged, kept } = outcomes;
  output.fields([
    ['created', text(created)],
    ['updated', text(updated)],
    ['deleted', text(deleted)],
    ['unchanged', text(unchanged)],
    ['kept', text(kept)],
    ['not taken', text(refusedCount)],
    ['up to date', output.time(upToDateAtMs)],
  ]);
  if (kept > 0) output.hint('kept: sessions that others have written in the cluster');
  for (const { reason, count, keys } of refused) {
    const more = count > namesMax ? ', …' : '';
    const names = keys.slice(0, namesMax).map(printable).join(', ');
    output.hint(`not taken, ${printable(reason)}: ${count} (${names}${more})`);
  }
  if (!isExact)
    output.hint('this Redis does not tell its changes: stop what writes there, then run the import once more');
  if (change !== undefined) output.hint(`an application works with the cluster already: ${printable(change)}`);
}
