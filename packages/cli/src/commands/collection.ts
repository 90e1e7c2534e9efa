import { readMembersDocument } from '@holdfast/api-json';
import { checkQuery, limits } from '@holdfast/protocol';
import type { Command } from 'commander';
import { type ClusterOptions, clusterCommand, withClient } from '../command.ts';
import type { Io } from '../io.ts';
import { type Cell, jsonCell, text } from '../output.ts';
import { integerOption } from '../parse.ts';
import { type DatabaseOptions, databaseOption, idOf } from '../session-ids.ts';

interface CollectionOptions extends ClusterOptions, DatabaseOptions {
  readonly offset: number;
  readonly limit: number;
  readonly stale?: true;
}

export function collectionCommand(io: Io): Command {
  return clusterCommand(io, 'collection')
    .description('Prints one page of a hash, set, list, sorted set or stream. Counts as an access.')
    .argument('<id>', 'session id')
    .addOption(databaseOption())
    .option('--offset <n>', 'number of members to skip', integerOption('--offset', 0, Number.MAX_SAFE_INTEGER), 0)
    .option('--limit <n>', 'maximum number of members per page', integerOption('--limit', 1, limits.listLimitMax), 50)
    .option('--stale', "read the node's local copy without a quorum; faster, but possibly stale")
    .action(async (given: string, options: CollectionOptions) => {
      const id = idOf(given, options);
      const { offset, limit, stale = false } = options;
      const query = { type: 'read-members', id, offset, limit, stale } as const;
      checkQuery(query);
      await withClient(io, options, async (client, output) => {
        const page = await readMembersDocument(query, (each) => client.execute<'read-members'>(each));
        if (output.json) return output.document(page);
        const { type, count, items, nextOffset } = page;
        const head = Object.keys(items[0] ?? {}).map((name) => name.toUpperCase());
        output.table(
          head,
          items.map((item) => Object.values(item).map(cellOf)),
        );
        output.hint(
          `${type}: ${items.length} of ${count}${nextOffset === null ? '' : `; more: repeat with --offset ${nextOffset}`}`,
        );
      });
    });
}

function cellOf(value: unknown): Cell {
  return typeof value === 'string' ? text(value) : jsonCell(value);
}
