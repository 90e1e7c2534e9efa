/** `delete ID...`, or `delete` with the conditions of `count`: removes sessions. */
import { Selection } from '@holdfast/api-json';
import { checkCommand, checkQuery, type ListFilter, limits } from '@holdfast/protocol';
import type { Command, Option } from 'commander';
import { audited, type WriteOptions, warnAfterResult, withClient, writeCommand, writeOptions } from '../command.ts';
import {
  type FilterOptions,
  filterByCluster,
  filterOf,
  otherDatabaseWarnings,
  withFilterOptions,
} from '../filter-options.ts';
import type { Io } from '../io.ts';
import { missedSessionWarnings, usesLoginRecords } from '../missed-sessions.ts';
import type { Output } from '../output.ts';
import { usageError } from '../parse.ts';
import { idOf } from '../session-ids.ts';

type DeleteOptions = WriteOptions & FilterOptions;

/** A smaller number is a year, a date without dashes or a time in seconds. */
const TIME_MS_MIN = 1e10;

export function deleteCommand(io: Io): Command {
  const command = writeCommand(io, 'delete')
    .description(
      `Deletes sessions by id, or those that meet all conditions, which count takes too. With --user, it logs a user out everywhere. Accepts up to ${limits.idsPerCommandMax} ids and deletes them atomically unless their data exceeds 4 MiB. Ids that do not exist are ignored.`,
    )
    .argument('[id...]', 'session ids');
  return withFilterOptions(command, once).action(async (ids: readonly string[], options: DeleteOptions) => {
    const filter = filterOf(options, 0);
    if (ids.length > 0 === Object.keys(filter).length > 0) {
      throw usageError(
        'delete requires exactly one way to select sessions',
        'specify either ids, or conditions such as --user and --prefix',
      );
    }
    if (ids.length > 0) await deleteIds(io, ids, audited(options));
    else await deleteMany(io, filter, audited(options));
  });
}

/** Rejects a repeated flag, whose last value would otherwise silently win. */
function once(option: Option): Option {
  const { parseArg, long } = option;
  return option.argParser((value: string, previous: unknown) => {
    if (previous !== undefined) throw usageError(`${long} is given twice`, 'run delete once for each value');
    return parseArg === undefined ? value : parseArg(value, previous);
  });
}

async function deleteIds(io: Io, given: readonly string[], options: DeleteOptions): Promise<void> {
  const ids = given.map((id) => idOf(id, options));
  checkCommand({ type: 'delete', ids });
  await withClient(io, options, async (client, output) => {
    const deleted = await client.delete(ids, writeOptions(options));
    print(output, deleted, ` of ${ids.length}`);
  });
}

function checkConditions(filter: ListFilter, options: DeleteOptions): void {
  const { requestId, db } = options;
  if (requestId !== undefined) {
    throw usageError(
      '--request-id retries a single request, but this deletion may need several',
      'run delete again without --request-id; it is safe to repeat',
    );
  }
  if (filter.prefix === '')
    throw usageError('the prefix is empty, which matches every session', 'specify at least one character');
  if ((filter.prefix ?? filter.user ?? filter.tag ?? db) === undefined) {
    throw usageError(
      'these conditions match keys of every kind in every database, including queues and locks',
      'add --prefix, --user, --tag or --db',
    );
  }
  for (const [name, value] of Object.entries(options)) {
    if (!/(Before|After)$/.test(name) || value === 0 || value >= TIME_MS_MIN) continue;
    throw usageError(
      `the time ${value} counts as milliseconds since 1970, so it would match every session or none`,
      'write it as 2026-11-23T06:20:00Z',
    );
  }
  checkQuery({ type: 'count', filter });
}

async function deleteMany(io: Io, given: ListFilter, options: DeleteOptions): Promise<void> {
  checkConditions(given, options);
  const { user, prefix } = given;
  const { db } = options;
  await withClient(io, options, async (client, output) => {
    const filter = await filterByCluster(io, client, options);
    const byUser = user === undefined ? undefined : { user, prefix, db };
    const hasRecords = byUser !== undefined && (await usesLoginRecords(client, byUser));
    let steps = 0;
    const onProgress = (deleted: number) => {
      steps += 1;
      // Sessions are deleted in batches, and a single batch needs no progress line.
      if (steps > 1) output.hint(`deleted ${deleted} so far`);
    };
    const deleted = await new Selection(client, filter, db).delete({ onProgress });
    print(output, deleted, '');
    const warnings = await otherDatabaseWarnings(client, filter, options);
    if (byUser !== undefined) warnings.push(...(await missedSessionWarnings(client, byUser, deleted, hasRecords)));
    warnAfterResult(io, options, warnings);
  });
}

function print(output: Output, deleted: number, ofHowMany: string): void {
  if (output.json) output.document({ deleted });
  else output.line(output.isTTY ? `deleted ${deleted}${ofHowMany}` : `${deleted}`);
}
