/** `history --user NAME`: shows when and why a user's sessions ended. */
import { describeEnding, historyDocument } from '@holdfast/api-json';
import { formatTime } from '@holdfast/base';
import { DATABASES_MAX, type HistoryItem, limits, type UserHistory } from '@holdfast/protocol';
import type { Command } from 'commander';
import { clusterCommand, warnAfterResult, withClient } from '../command.ts';
import { printable } from '../format.ts';
import type { Io } from '../io.ts';
import { type Cell, type Output, text } from '../output.ts';
import { filterTimeOption, integerOption, usageError } from '../parse.ts';
import { userOption } from '../session-ids.ts';
import { similarHistoryWarnings } from '../similar-users.ts';
import { listSince, type SinceOptions } from './history-since.ts';

interface HistoryOptions extends Omit<SinceOptions, 'since'>, Partial<Pick<SinceOptions, 'since'>> {
  readonly limit: number;
}

const COLUMNS = ['ENDED', 'CAUSE', 'DEVICE', 'DB', 'CREATED', 'LAST USED', 'ADDRESSES', 'DESCRIPTION', 'APPLICATION'];

const tokenNames = (value: string, earlier: readonly string[] = []): string[] => [...earlier, ...value.split(',')];

export function historyCommand(io: Io): Command {
  return clusterCommand(io, 'history')
    .description(
      "Prints when and why a user's sessions ended, newest first, and since when that history is complete. " +
        'With --since, it lists those of all users. It shows no session IDs or data.',
    )
    .addOption(userOption('the user (required without --since)', '--user <name>'))
    .option(
      '--since <time>',
      'all sessions that ended since this time (2026-11-23T06:20:00Z, or 7d for a week ago)',
      filterTimeOption('--since', 'createdAfter'),
    )
    .option(
      '--by <token,...>',
      'with --since: only those that these tokens ended (names, separated by commas)',
      tokenNames,
    )
    .option(
      '--not-by <token,...>',
      'with --since: omit expiries, evictions and those that these tokens ended',
      tokenNames,
    )
    .option('--db <n>', 'only this Redis database (default: all)', integerOption('--db', 0, DATABASES_MAX - 1))
    .option('--prefix <prefix>', 'only keys with this prefix')
    .option(
      '--limit <n>',
      'number of sessions; with --since, all unless this is given',
      integerOption('--limit', 1, limits.listLimitMax),
      50,
    )
    .option('--cursor <cursor>', 'continue with the sessions that ended earlier')
    .action(async (options: HistoryOptions, command: Command) => {
      const { user, db, prefix, limit, cursor, since, by, notBy } = options;
      const hasLimit = command.getOptionValueSource('limit') !== 'default';
      if (since !== undefined) return listSince(io, { ...options, since, limit: hasLimit ? limit : undefined });
      if (by !== undefined || notBy !== undefined)
        throw usageError('--by and --not-by require --since', 'add a time, as in history --since 7d --by alice');
      if (user === undefined)
        throw usageError(
          'history requires a user',
          'specify one, as in history --user ann, or list all users with --since 7d',
        );
      await withClient(io, options, async (client, output) => {
        const history = await client.endedSessions(user, { db, prefix, limit, cursor });
        if (output.json) output.document(historyDocument(user, history, output.wallOffsetMs));
        else print(output, user, history);
        if (cursor === undefined && history.items.every((item) => item.user === null))
          warnAfterResult(io, options, await similarHistoryWarnings(client, user, { db, prefix }));
      });
    });
}

function print(output: Output, user: string, { items, completeSince, cursor }: UserHistory): void {
  if (completeSince === null) {
    output.hint('This node keeps no history, because its --history-retention is 0.');
    return;
  }
  if (items.length === 0)
    output.hint(`No ended sessions are recorded for the user ${printable(JSON.stringify(user))}.`);
  else {
    const rows = items.map((item) => rowOf(output, item));
    output.table(COLUMNS, rows);
  }
  output.hint(`The history is complete since ${output.logTime(completeSince).human}.`);
  if (cursor !== null) output.hint(`To see earlier sessions, add --cursor ${cursor}`);
}

function rowOf(output: Output, item: HistoryItem): Cell[] {
  const { endedAt, cause, device, db, createdAt, lastAccessedAt, addresses } = item;
  const time = (timeMs: number | null): Cell => text(timeMs === null ? null : formatTime(timeMs + output.wallOffsetMs));
  const details = [text(addresses.join(',') || null), descriptionOf(item), text(item.application ?? null)];
  return [time(endedAt), text(cause), text(device), text(db), time(createdAt), time(lastAccessedAt), ...details];
}

/** A pipe gets the reason in single quotes, which need no escape. */
function descriptionOf(item: HistoryItem): Cell {
  const description = describeEnding(item);
  return { ...text(description), plain: text(description.replace(/"(.*)"/s, "'$1'")).plain };
}
