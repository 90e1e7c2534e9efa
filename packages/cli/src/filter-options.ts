/** The options with which `list`, `count` and `delete` select sessions. */

import { type FilterTimes, hasTimes, inLogTime, type TimeName } from '@holdfast/api-json';
import { Selection } from '@holdfast/client/internal';
import { DATABASES_MAX, isInOtherDatabase, type ListFilter, locate } from '@holdfast/protocol';
import { type Command, Option } from 'commander';
import type { ClusterOptions } from './command.ts';
import type { Io, SessionClient } from './io.ts';
import { definedOf, durationOption, filterTimeOption, integerOption, sizeOption, usageError } from './parse.ts';
import { type DatabaseOptions, databaseOption, idOf, userOption } from './session-ids.ts';
import { scopedDatabaseOf } from './token-scope.ts';

export interface FilterOptions
  extends ClusterOptions,
    DatabaseOptions,
    FilterTimes,
    Omit<ListFilter, `sizeBytes${string}` | TimeName> {
  readonly expiringIn?: number;
  readonly idleFor?: number;
  readonly minSize?: number;
  readonly maxSize?: number;
}

/** Advice must not delay a command for long. */
export const ADVICE_TIMEOUT_MS = 2_000;

/** Rejects a repeated flag, whose last value would otherwise silently win. */
function once(option: Option): Option {
  const { parseArg, long } = option;
  return option.argParser((value: string, previous: unknown) => {
    if (previous !== undefined) throw usageError(`${long} is given twice`, 'run delete once for each value');
    return parseArg === undefined ? value : parseArg(value, previous);
  });
}

/** @param isDeletion refuses a repeated flag */
export function withFilterOptions(command: Command, isDeletion = false): Command {
  const parsed = (flags: string, description: string, parserOf: (flag: string) => (value: string) => unknown) =>
    new Option(flags, description).argParser(parserOf(flags.replace(/ .*/, '')));
  const duration = (flag: string) => durationOption(flag, 0);
  const times = Object.entries({ created: 'created', accessed: 'last accessed', expires: 'expiring' });
  const options = [
    userOption('belonging to this user; in any database, unless --db is given'),
    new Option('--prefix <prefix>', 'with this id prefix; in database 0, unless --db or --user is given'),
    databaseOption('in this Redis database'),
    new Option('--tag <tag>', 'with this tag'),
    ...times.flatMap(([name, what]) =>
      ['Before', 'After'].map((side) => {
        const example = `2026-11-23T06:20:00Z${side === 'After' && name !== 'expires' ? ', or 5m for five minutes ago' : ''}`;
        return parsed(
          `--${name}-${side.toLowerCase()} <time>`,
          `${what} ${side.toLowerCase()} this time (${example})`,
          (flag) => filterTimeOption(flag, `${name}${side}` as TimeName),
        );
      }),
    ),
    parsed('--expiring-in <duration>', 'expiring within this time', duration),
    parsed('--idle-for <duration>', 'not accessed for this long', duration),
    parsed('--min-size <size>', 'minimum size in bytes (10k, 1M)', sizeOption),
    parsed('--max-size <size>', 'maximum size in bytes', sizeOption),
    parsed('--shard <n>', 'in this shard', (flag) => integerOption(flag, 0, 65_535)),
  ];
  for (const option of options) command.addOption(isDeletion ? once(option) : option);
  return command;
}

/**
 * Converts durations to times by the cluster's clock, because the local clock may be wrong by hours. The client learns
 * the cluster's time from its first response.
 */
export async function filterByCluster(io: Io, client: SessionClient, options: FilterOptions): Promise<ListFilter> {
  if (options.expiringIn === undefined && options.idleFor === undefined && !hasTimes(options))
    return filterOf(options, 0);
  if (client.clusterNowMs() === undefined) await client.execute<'status'>({ type: 'status' });
  return filterOf(options, client.clusterNowMs() ?? io.nowMs(), client.wallOffsetMs());
}

export function filterOf(given: FilterOptions, nowMs: number, wallOffsetMs = 0): ListFilter {
  const options = inLogTime(given, wallOffsetMs, () => nowMs);
  const earliest = (...times: (number | undefined)[]): number | undefined => {
    const defined = times.filter((time) => time !== undefined);
    return defined.length === 0 ? undefined : Math.min(...defined);
  };
  const expiringBefore = options.expiringIn === undefined ? undefined : nowMs + options.expiringIn;
  const idleBefore = options.idleFor === undefined ? undefined : Math.max(0, nowMs - options.idleFor);
  const prefix = options.prefix && idOf(options.prefix, options);
  return definedOf({
    prefix: prefix && options.db !== undefined ? locate(prefix).key : prefix,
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

/** The databases that a filter covers, for a `Selection`. */
export type Databases = number | 'all' | undefined;

/** With a user and without `--db`, a prefix covers every database that the token may read. */
export async function databasesOf(
  client: SessionClient,
  filter: ListFilter,
  { db }: FilterOptions,
): Promise<Databases> {
  const { user, prefix } = filter;
  if (db !== undefined || user === undefined || !prefix || isInOtherDatabase(prefix)) return db;
  return (await scopedDatabaseOf(client)) ?? 'all';
}

/** Warns if a prefix without `--db` and `--user`, which selects database 0, has matches in other databases too. */
export async function otherDatabaseWarnings(
  client: SessionClient,
  { prefix, user }: ListFilter,
  options: FilterOptions,
): Promise<string[]> {
  if (!prefix || isInOtherDatabase(prefix) || user !== undefined || options.db !== undefined) return [];
  const others = await otherDatabases(client, prefix).catch(() => []);
  return others.map(
    (db) => `this covered only database 0, but database ${db} has keys with this prefix: add --db ${db}`,
  );
}

async function otherDatabases(client: SessionClient, prefix: string): Promise<number[]> {
  const firstOf = async (selection: Selection, limit: number) =>
    (await selection.list({ limit, cursor: null, withData: false }, { timeoutMs: ADVICE_TIMEOUT_MS })).items;
  const others = Array.from({ length: DATABASES_MAX - 1 }, (_, at) => at + 1);
  // A token that is confined to database 0 sees no other one here, and so is spared refusals in the audit log. In each
  // shard, the keys of other databases come first.
  const sample = await firstOf(new Selection(client, {}, undefined), 1_000);
  if (!sample.some(({ id }) => isInOtherDatabase(id))) return [];
  const pages = await Promise.all(others.map((db) => firstOf(new Selection(client, { prefix }, db), 1)));
  return others.filter((_, at) => pages[at]?.length === 1);
}
