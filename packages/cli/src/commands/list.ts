/** The commands `list` and `count`. */

import { itemDocument, toJson } from '@holdfast/api-json';
import { Selection } from '@holdfast/client/internal';
import {
  ADDRESS_TAG,
  ADDRESS_TIME_TAG,
  addressesIn,
  checkQuery,
  decodeStored,
  isUnusedTransition,
  type ListFilter,
  type ListItem,
  limits,
  locate,
  loginKeyOf,
  loginStateOf,
  UserTally,
} from '@holdfast/protocol';
import type { Command } from 'commander';
import { clusterCommand, warnAfterResult, withClient } from '../command.ts';
import {
  type Databases,
  databasesOf,
  type FilterOptions,
  filterByCluster,
  filterOf,
  otherDatabaseWarnings,
  withFilterOptions,
} from '../filter-options.ts';
import type { Io, SessionClient } from '../io.ts';
import { jsonCell, type Output, size, text } from '../output.ts';
import { integerOption } from '../parse.ts';
import { idCell } from '../session-ids.ts';
import { similarSessionsWarnings } from '../similar-users.ts';

interface ListOptions extends FilterOptions {
  readonly limit: number;
  readonly cursor?: string;
  readonly data?: true;
}

interface CountOptions extends FilterOptions {
  readonly distinctUsers?: true;
}

export function listCommand(io: Io): Command {
  return withFilterOptions(clusterCommand(io, 'list'))
    .description('Lists the sessions that meet all conditions, in no particular order.')
    .option('--limit <n>', 'maximum number of sessions per page', integerOption('--limit', 1, limits.listLimitMax), 50)
    .option('--cursor <cursor>', 'continue from the cursor of the previous page')
    .option('--data', 'include the data of each session; does not count as an access')
    .action(async (options: ListOptions) => {
      const request = { limit: options.limit, cursor: options.cursor ?? null, withData: options.data === true };
      checkQuery({ type: 'list', filter: filterOf(options, 0), ...request });
      await withClient(io, options, async (client, output) => {
        const filter = await filterByCluster(io, client, options);
        const databases = await databasesOf(client, filter, options);
        const { items, cursor } = await new Selection(client, filter, databases).list(request);
        if (output.json) output.document({ items: items.map((item) => documentOf(item, output)), cursor });
        else printTable(output, items, options);
        if (cursor !== null && !output.json) output.hint(`more: repeat with --cursor ${cursor}`);
        if (items.length === 0) warnAfterResult(io, options, await whyEmpty(client, filter, databases, options));
      });
    });
}

async function whyEmpty(
  client: SessionClient,
  filter: ListFilter,
  databases: Databases,
  options: FilterOptions,
): Promise<string[]> {
  return [
    ...(await otherDatabaseWarnings(client, filter, options)),
    ...(await similarSessionsWarnings(client, filter, databases)),
  ];
}

function documentOf(item: ListItem, { wallOffsetMs }: Output): object {
  const data = item.data === null ? {} : { data: toJson(decodeStored(item.data)) };
  const loginState = loginStateOf(item.id, item.metadata.tags);
  const addresses = addressesOf(item);
  return {
    id: item.id,
    ...locate(item.id),
    ...itemDocument(item, wallOffsetMs),
    ...(loginState && { loginState }),
    ...(addresses.length > 0 && { addresses }),
    ...data,
  };
}

/** The tags of other keys than login records are their application's own. */
function addressesOf({ id, metadata }: Omit<ListItem, 'data'>): string[] {
  return loginKeyOf(id) === undefined ? [] : addressesIn(metadata.tags);
}

/** Addresses have a column of their own. */
function tagsOf(item: Omit<ListItem, 'data'>): readonly string[] {
  const { tags } = item.metadata;
  if (addressesOf(item).length === 0) return tags;
  return tags.filter((tag) => !tag.startsWith(ADDRESS_TAG) && !tag.startsWith(ADDRESS_TIME_TAG));
}

function printTable(output: Output, items: readonly ListItem[], options: ListOptions): void {
  const hasAddresses = items.some((item) => addressesOf(item).length > 0);
  output.table(
    [
      'ID',
      'REVISION',
      'SIZE',
      'USER',
      'TAGS',
      'LAST ACCESS',
      'EXPIRES',
      ...(options.data ? ['DATA'] : []),
      ...(hasAddresses ? ['ADDRESSES'] : []),
    ],
    items.map(({ id, data, metadata }) => [
      idCell(id, options),
      text(metadata.revision),
      size(metadata.sizeBytes),
      text(metadata.user),
      text(tagsOf({ id, metadata }).join(',') || null),
      output.logTime(metadata.lastAccessedAt),
      output.logTime(metadata.expiresAt),
      ...(data === null ? [] : [jsonCell(toJson(decodeStored(data)))]),
      ...(hasAddresses ? [text(addressesOf({ id, metadata }).join(',') || null)] : []),
    ]),
  );
}

export function countCommand(io: Io): Command {
  return withFilterOptions(clusterCommand(io, 'count'))
    .description('Counts the sessions that meet all conditions, or all sessions if there is no condition.')
    .option('--distinct-users', 'count the users of these sessions instead; reads the metadata of them all')
    .action(async (options: CountOptions) => {
      checkQuery({ type: 'count', filter: filterOf(options, 0) });
      await withClient(io, options, async (client, output) => {
        const filter = await filterByCluster(io, client, options);
        const databases = await databasesOf(client, filter, options);
        const selection = new Selection(client, filter, databases);
        const totals = options.distinctUsers ? await countUsers(selection) : { count: await selection.count() };
        if (output.json) output.document(totals);
        else output.line(`${'users' in totals ? totals.users : totals.count}`);
        if ('users' in totals && totals.withoutUser > 0 && !output.json)
          output.hint(`sessions without a user: ${totals.withoutUser} of ${totals.count}`);
        if (totals.count === 0) warnAfterResult(io, options, await whyEmpty(client, filter, databases, options));
      });
    });
}

async function countUsers(selection: Selection): Promise<Record<'count' | 'users' | 'withoutUser', number>> {
  const users = new UserTally();
  let [count, withoutUser] = [0, 0];
  for await (const { id, metadata } of selection.items()) {
    count += 1;
    if (metadata.user === null) withoutUser += 1;
    else if (!isUnusedTransition(id, metadata.createdAt, metadata.lastAccessedAt)) users.add(id, metadata.user);
  }
  return { count, users: users.sessionsByUser.size, withoutUser };
}
