/** `history --user NAME`: shows when and why a user's sessions ended. */
import { describeEnding, historyDocument } from '@holdfast/api-json';
import { formatTime } from '@holdfast/base';
import { DATABASES_MAX, type HistoryItem, limits, type UserHistory } from '@holdfast/protocol';
import type { Command } from 'commander';
import { type ClusterOptions, clusterCommand, withClient } from '../command.ts';
import { printable } from '../format.ts';
import type { Io } from '../io.ts';
import { type Cell, type Output, text } from '../output.ts';
import { integerOption, usageError } from '../parse.ts';

interface HistoryOptions extends ClusterOptions {
  readonly user?: string;
  readonly db?: number;
  readonly prefix?: string;
  readonly limit: number;
  readonly cursor?: string;
}

export function historyCommand(io: Io): Command {
  return clusterCommand(io, 'history')
    .description(
      "Prints when and why a user's sessions ended, newest first, and since when that history is complete. " +
        'It shows no session IDs or data.',
    )
    .option('--user <name>', 'the user (required)')
    .option('--db <n>', 'only this Redis database (default: all)', integerOption('--db', 0, DATABASES_MAX - 1))
    .option('--prefix <prefix>', 'only keys with this prefix')
    .option('--limit <n>', 'number of sessions', integerOption('--limit', 1, limits.listLimitMax), 50)
    .option('--cursor <cursor>', 'continue with the sessions that ended earlier')
    .action(async (options: HistoryOptions) => {
      const { user, db, prefix, limit, cursor } = options;
      if (user === undefined) throw usageError('history requires a user', 'specify one, as in history --user ann');
      await withClient(io, options, async (client, output) => {
        const history = await client.endedSessions(user, { db, prefix, limit, cursor });
        if (output.json) output.document(historyDocument(user, history, output.wallOffsetMs));
        else print(output, user, history);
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
    output.table(['ENDED', 'CAUSE', 'DEVICE', 'DB', 'CREATED', 'LAST USED', 'ADDRESSES', 'DESCRIPTION'], rows);
  }
  output.hint(`The history is complete since ${output.logTime(completeSince).human}.`);
  if (cursor !== null) output.hint(`To see earlier sessions, add --cursor ${cursor}`);
}

function rowOf(output: Output, item: HistoryItem): Cell[] {
  const { endedAt, cause, device, db, createdAt, lastAccessedAt, addresses } = item;
  const time = (timeMs: number | null): Cell => text(timeMs === null ? null : formatTime(timeMs + output.wallOffsetMs));
  const details = [text(addresses.join(',') || null), text(describeEnding(item))];
  return [time(endedAt), text(cause), text(device), text(db), time(createdAt), time(lastAccessedAt), ...details];
}
