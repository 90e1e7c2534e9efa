/** The commands `stats` and `cleanup`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Answers, limits } from '@holdfast/protocol';
import type { Command } from 'commander';
import { type ClusterOptions, clusterCommand, withClient } from '../command.ts';
import type { Io, SessionClient } from '../io.ts';
import { type Cell, type Output, size, text } from '../output.ts';

export function statsCommand(io: Io): Command {
  return clusterCommand(io, 'stats')
    .description('Prints exact totals, session counts per shard, and storage statistics of the queried node.')
    .action(async (options: ClusterOptions) => {
      await withClient(io, options, async (client, output) => {
        const stats = await client.execute<'stats'>({ type: 'stats' });
        const { totalSessions, totalSizeBytes, conflictsTotal, shardDistribution, backendStats } = stats;
        if (output.json) {
          output.document({ totalSessions, totalSizeBytes, conflictsTotal, shardDistribution, backendStats });
          return;
        }
        const backend = Object.entries(backendStats).map(([name, value]): [string, Cell] => [
          `backendStats.${text(name).plain}`,
          text(value),
        ]);
        output.fields([
          ['totalSessions', text(totalSessions)],
          ['totalSizeBytes', size(totalSizeBytes)],
          ['conflictsTotal', text(conflictsTotal)],
          ...shardRows(output, shardDistribution),
          ...backend,
        ]);
      });
    });
}

/** Shows the range of shard sizes on a terminal, and every shard in a pipe. */
function shardRows(output: Output, shards: Readonly<Record<string, number>>): [string, Cell][] {
  if (!output.isTTY) {
    return Object.entries(shards).map(([shard, sessions]) => [`shardDistribution.${shard}`, text(sessions)]);
  }
  const counts = Object.values(shards);
  if (counts.length === 0) return [];
  return [['shards', text(`${counts.length}, ${Math.min(...counts)} to ${Math.max(...counts)} sessions in each`)]];
}

export function cleanupCommand(io: Io): Command {
  return clusterCommand(io, 'cleanup')
    .description(
      'Removes all expired sessions now. Reads never return expired sessions, even before cleanup. Without ' +
        '--timeout, waits as long as the cluster responds.',
    )
    .action(async (options: ClusterOptions, command: Command) => {
      await withClient(io, options, async (client, output) => {
        const { removed, removedSinceLastCleanup } =
          command.getOptionValueSource('timeout') === 'default'
            ? await cleanUpWhileResponsive(client)
            : await client.execute<'cleanup'>({ type: 'cleanup' });
        if (output.json) {
          output.document({ removed, removedSinceLastCleanup });
          return;
        }
        output.fields([
          ['removed', text(removed)],
          ['removedSinceLastCleanup', text(removedSinceLastCleanup)],
        ]);
      });
    });
}

/** Runs a cleanup, which can take minutes, while polling with a linearizable read to fail early if the cluster is down. */
async function cleanUpWhileResponsive(client: SessionClient): Promise<Answers['cleanup']> {
  const done = new AbortController();
  const probe = async (): Promise<never> => {
    for (;;) {
      await sleep(250, undefined, { signal: done.signal });
      await client.execute<'watch'>({ type: 'watch', from: null, filter: {}, waitMs: 0 });
    }
  };
  const cleanup = client.execute<'cleanup'>({ type: 'cleanup' }, { timeoutMs: limits.timeoutMsMax });
  return Promise.race([cleanup, probe()]).finally(() => done.abort());
}
