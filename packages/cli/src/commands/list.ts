/** The commands `list` and `count`. */

import { hasTimes, inLogTime, itemDocument, toJson } from '@holdfast/api-json';
import { checkQuery, decodeStored, type ListFilter, type ListItem, limits } from '@holdfast/protocol';
import type { Command } from 'commander';
import { type ClusterOptions, clusterCommand, withClient } from '../command.ts';
import type { Io, SessionClient } from '../io.ts';
import { size, text } from '../output.ts';
import { definedOf, durationOption, integerOption, sizeOption, timeOption } from '../parse.ts';

interface FilterOptions extends ClusterOptions, Omit<ListFilter, 'sizeBytesMin' | 'sizeBytesMax'> {
  readonly expiringIn?: number;
  readonly idleFor?: number;
  readonly minSize?: number;
  readonly maxSize?: number;
}

interface ListOptions extends FilterOptions {
  readonly limit: number;
  readonly cursor?: string;
  readonly data?: true;
}

function filtered(command: Command): Command {
  for (const [name, what] of [
    ['created', 'created'],
    ['accessed', 'last accessed'],
    ['expires', 'expiring'],
  ]) {
    for (const side of ['before', 'after']) {
      const flag = `--${name}-${side}`;
      command.option(`${flag} <time>`, `${what} ${side} this time (2026-11-23T06:20:00Z)`, timeOption(flag));
    }
  }
  return command
    .option('--prefix <prefix>', 'with this id prefix')
    .option('--user <user>', 'belonging to this user')
    .option('--tag <tag>', 'with this tag')
    .option('--expiring-in <duration>', 'expiring within this time', durationOption('--expiring-in', 0))
    .option('--idle-for <duration>', 'not accessed for this long', durationOption('--idle-for', 0))
    .option('--min-size <size>', 'minimum size in bytes (10k, 1M)', sizeOption('--min-size'))
    .option('--max-size <size>', 'maximum size in bytes', sizeOption('--max-size'))
    .option('--shard <n>', 'in this shard', integerOption('--shard', 0, 65_535));
}

/**
 * Builds the filter, converting durations to times by the cluster's clock, because the local clock may be wrong by
 * hours. The client learns the cluster's time from its first response.
 */
async function filterByCluster(io: Io, client: SessionClient, options: FilterOptions): Promise<ListFilter> {
  if (options.expiringIn === undefined && options.idleFor === undefined && !hasTimes(options))
    return filterOf(options, 0);
  if (client.clusterNowMs() === undefined) await client.execute<'status'>({ type: 'status' });
  return filterOf(inLogTime(options, client.wallOffsetMs()), client.clusterNowMs() ?? io.nowMs());
}

function filterOf(options: FilterOptions, nowMs: number): ListFilter {
  const earliest = (...times: (number | undefined)[]): number | undefined => {
    const given = times.filter((time) => time !== undefined);
    return given.length === 0 ? undefined : Math.min(...given);
  };
  const expiringBefore = options.expiringIn === undefined ? undefined : nowMs + options.expiringIn;
  const idleBefore = options.idleFor === undefined ? undefined : Math.max(0, nowMs - options.idleFor);
  return definedOf({
    prefix: options.prefix,
    user: options.user,
    tag: options.tag,
    shard: options.shard,
    sizeBytesMin: options.minSize,
    sizeBytesMax: options.maxSize,
    createdBefore: options.createdBefore,
    createdAfter: options.createdAfter,
    accessedBefore: earliest(options.accessedBefore, idleBefore),
    accessedAfter: options.accessedAfter,
    expiresBefore: earliest(options.expiresBefore, expiringBefore),
    expiresAfter: options.expiresAfter,
  });
}

export function listCommand(io: Io): Command {
  return filtered(clusterCommand(io, 'list'))
    .description('Lists the sessions that meet all conditions, in no particular order.')
    .option('--limit <n>', 'maximum number of sessions per page', integerOption('--limit', 1, limits.listLimitMax), 50)
    .option('--cursor <cursor>', 'continue from the cursor of the previous page')
    .option('--data', 'include the data of each session; does not count as an access')
    .action(async (options: ListOptions) => {
      const query = {
        type: 'list',
        filter: filterOf(options, 0),
        limit: options.limit,
        cursor: options.cursor ?? null,
        withData: options.data === true,
      } as const;
      checkQuery(query);
      await withClient(io, options, async (client, output) => {
        const { items, cursor } = await client.execute<'list'>({
          ...query,
          filter: await filterByCluster(io, client, options),
        });
        if (output.json) {
          output.document({
            items: items.map((item) => ({ ...itemDocument(item, output.wallOffsetMs), ...dataDocument(item) })),
            cursor,
          });
          return;
        }
        output.table(
          ['ID', 'REVISION', 'SIZE', 'USER', 'TAGS', 'LAST ACCESS', 'EXPIRES', ...(query.withData ? ['DATA'] : [])],
          items.map(({ id, data, metadata }) => [
            text(id),
            text(metadata.revision),
            size(metadata.sizeBytes),
            text(metadata.user),
            text(metadata.tags.length === 0 ? null : metadata.tags.join(',')),
            output.logTime(metadata.lastAccessedAt),
            output.logTime(metadata.expiresAt),
            ...(data === null ? [] : [text(JSON.stringify(toJson(decodeStored(data))))]),
          ]),
        );
        if (cursor !== null) output.hint(`more: repeat with --cursor ${cursor}`);
      });
    });
}

function dataDocument({ data }: ListItem): { readonly data?: unknown } {
  return data === null ? {} : { data: toJson(decodeStored(data)) };
}

export function countCommand(io: Io): Command {
  return filtered(clusterCommand(io, 'count'))
    .description('Counts the sessions that meet all conditions, or all sessions if there is no condition.')
    .action(async (options: FilterOptions) => {
      const query = { type: 'count', filter: filterOf(options, 0) } as const;
      checkQuery(query);
      await withClient(io, options, async (client, output) => {
        const { count } = await client.execute<'count'>({
          ...query,
          filter: await filterByCluster(io, client, options),
        });
        if (output.json) output.document({ count });
        else output.line(`${count}`);
      });
    });
}
