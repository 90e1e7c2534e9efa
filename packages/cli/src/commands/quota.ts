/** `quota`: sets, lists and removes quotas. Each covers a scope: a Redis database, or a key prefix within one. */
import { formatBytes, formatDuration } from '@holdfast/base';
import { describeScope, type QuotaLimits, type Scope } from '@holdfast/protocol';
import type { Command } from 'commander';
import { type ClusterOptions, clusterCommand, newCommand, withClient } from '../command.ts';
import { printable } from '../format.ts';
import type { Io, SessionClient } from '../io.ts';
import { text } from '../output.ts';
import { integerOption, usageError } from '../parse.ts';
import {
  changeQuota,
  hasQuotaOptions,
  listQuotas,
  type QuotaOptions,
  quotaCells,
  quotaColumns,
  scopeOf,
  sendQuota,
  withQuotaOptions,
} from '../quota-options.ts';

interface ScopeOptions extends ClusterOptions {
  readonly prefix?: string;
  readonly db?: number;
}

export function quotaCommand(io: Io): Command {
  const scoped = (name: string) =>
    clusterCommand(io, name)
      .argument('[token]', 'the name of a token, which stands for its scope')
      .option('--prefix <prefix>', 'the scope: ids and keys with this prefix')
      .option('--db <n>', 'the scope: this Redis database (default with --prefix: 0)', integerOption('--db', 0, 15));
  const set = withQuotaOptions(scoped('set'))
    .description('Creates or changes the quota of a scope. Settings that are omitted stay as they are.')
    .action((token: string | undefined, options: ScopeOptions & QuotaOptions) => setQuota(io, token, options));
  const list = clusterCommand(io, 'list')
    .description('Lists the quotas and their usage.')
    .action((options: ClusterOptions) => printQuotas(io, options));
  const remove = scoped('remove')
    .description('Removes the quota of a scope. Its sessions stay.')
    .action((token: string | undefined, options: ScopeOptions) => removeQuota(io, token, options));
  return newCommand(io, 'quota')
    .description('Limits the sessions of a scope, whichever token writes them.')
    .addCommand(set)
    .addCommand(list)
    .addCommand(remove);
}

function setQuota(io: Io, token: string | undefined, options: ScopeOptions & QuotaOptions): Promise<void> {
  if (!hasQuotaOptions(options))
    throw usageError('nothing to set', 'specify --max-sessions, --max-bytes or --evict-after');
  return withClient(io, options, async (client, output) => {
    const limits = await changeQuota(client, await findScope(client, token, options), options);
    if (output.json) output.document(limits);
    else output.line(`quota for ${printable(describeScope(limits))}: ${describeLimits(limits)}`);
  });
}

function printQuotas(io: Io, options: ClusterOptions): Promise<void> {
  return withClient(io, options, async (client, output) => {
    const items = await listQuotas(client);
    if (output.json) return output.document({ items });
    output.table(
      ['PREFIX', 'DB', ...quotaColumns, 'EVICTED'],
      items.map((quota) => [
        text(quota.prefix || null),
        text(quota.db),
        ...quotaCells(quota),
        text(quota.evictedTotal),
      ]),
    );
  });
}

function removeQuota(io: Io, token: string | undefined, options: ScopeOptions): Promise<void> {
  return withClient(io, options, async (client, output) => {
    const scope = await findScope(client, token, options);
    const unlimited = { sessionsMax: null, sizeBytesMax: null, evictAfterMs: null };
    const existed = await sendQuota(client, { ...scope, ...unlimited });
    if (!existed) throw usageError(`there is no quota for ${describeScope(scope)}`, 'see holdfast quota list');
    if (output.json) output.document({ ...scope, removed: true });
    else output.line(`removed the quota for ${printable(describeScope(scope))}`);
  });
}

async function findScope(client: SessionClient, name: string | undefined, options: ScopeOptions): Promise<Scope> {
  const given = scopeOf({ prefix: options.prefix ?? null, db: options.db ?? null });
  // An empty prefix, as from an unset shell variable, would select the whole database.
  if (options.prefix === '') throw usageError('the prefix is empty', 'use --db alone for a whole database');
  if (name === undefined && given !== undefined) return given;
  if (name === undefined || given !== undefined)
    throw usageError('specify one scope', 'give either the name of a token, or --prefix and --db');
  const { items } = await client.execute<'list-tokens'>({ type: 'list-tokens' });
  const token = items.find((each) => each.name === name);
  // The error omits the name, because the user may have passed the secret token by mistake.
  if (token === undefined) throw usageError('there is no token with this name', 'see holdfast token list');
  const scope = scopeOf(token);
  if (scope === undefined)
    throw usageError(
      `token ${name} has no scope`,
      'specify --prefix or --db instead; --db 0 covers all native sessions',
    );
  return scope;
}

function describeLimits({ sessionsMax, sizeBytesMax, evictAfterMs }: QuotaLimits): string {
  return [
    ...(sessionsMax === null ? [] : [`${sessionsMax} sessions`]),
    ...(sizeBytesMax === null ? [] : [formatBytes(sizeBytesMax)]),
    evictAfterMs === null ? 'no eviction' : `eviction after ${formatDuration(evictAfterMs)}`,
  ].join(', ');
}
