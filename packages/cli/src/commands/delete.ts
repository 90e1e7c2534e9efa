/** `delete ID...`, or `delete` with the conditions of `count`: removes sessions. */
import { LoginSurvey, Selection } from '@holdfast/client/internal';
import { checkCommand, checkQuery, type ListFilter, limits } from '@holdfast/protocol';
import type { Command } from 'commander';
import { severalApplications, type TypedOption, typedOptionsOf } from '../application-choices.ts';
import { audited, deletingCommand, type WriteOptions, warnAfterResult, withClient, writeOptions } from '../command.ts';
import { explainEmptyDeletion } from '../empty-deletion.ts';
import { ExitWith, exitCodes } from '../exit-codes.ts';
import {
  databasesOf,
  type FilterOptions,
  filterByCluster,
  filterOf,
  otherDatabaseWarnings,
  withFilterOptions,
} from '../filter-options.ts';
import type { Io } from '../io.ts';
import { missedSessions, sessionsBefore } from '../missed-sessions.ts';
import type { Output } from '../output.ts';
import { usageError } from '../parse.ts';
import { idOf } from '../session-ids.ts';

type DeleteOptions = WriteOptions & FilterOptions & { readonly all?: true };

/** The names of the conditions other than the user, the prefix and the database. */
const furtherCondition = /^(tag|shard|expiringIn|idleFor)$|(Before|After|Size)$/;

export function deleteCommand(io: Io): Command {
  const command = deletingCommand(io, 'delete')
    .description(
      `Deletes sessions by id, or those that meet all conditions, which count takes too. With --user, it logs a user out everywhere. Accepts up to ${limits.idsPerCommandMax} ids and deletes them atomically unless their data exceeds 4 MiB. Ids that do not exist are ignored.`,
    )
    .argument('[id...]', 'session ids');
  withFilterOptions(command, true).option(
    '--all',
    'with --user: log this user ID out of several applications, tenants, databases or kinds of users',
  );
  const typed = typedOptionsOf(command);
  return command.action(async (ids: readonly string[], options: DeleteOptions) => {
    const filter = filterOf(options, 0);
    if (ids.length > 0 === Object.keys(filter).length > 0) {
      throw usageError(
        'delete requires exactly one way to select sessions',
        'specify either ids, or conditions such as --user and --prefix',
      );
    }
    if (options.all && filter.user === undefined)
      throw usageError('--all requires --user', 'omit it; other deletions cover all that they match');
    if (ids.length > 0) await deleteIds(io, ids, audited(options));
    else await deleteMany(io, filter, audited(options), typed);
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
  checkQuery({ type: 'count', filter });
}

async function deleteMany(
  io: Io,
  given: ListFilter,
  options: DeleteOptions,
  typed: readonly TypedOption[],
): Promise<void> {
  checkConditions(given, options);
  await withClient(io, options, async (client, output) => {
    const filter = await filterByCluster(io, client, options);
    const db = await databasesOf(client, filter, options);
    const isByUser = filter.user !== undefined;
    const selection = new Selection(client, filter, db);
    const survey = isByUser && !options.all ? await LoginSurvey.of(selection) : undefined;
    if (survey !== undefined && survey.applications.length > 1)
      throw await severalApplications(selection, survey.applications, typed);
    const otherFlags = Object.keys(options)
      .filter((name) => furtherCondition.test(name))
      .map(flagOf);
    const deletion = { client, filter, db, otherFlags };
    const before = isByUser ? await sessionsBefore(deletion) : [];
    let steps = 0;
    const onProgress = (deleted: number) => {
      steps += 1;
      // Sessions are deleted in batches, and a single batch needs no progress line.
      if (steps > 1) output.hint(`deleted ${deleted} so far`);
    };
    const deleted = await (survey ?? selection).delete({ ...writeOptions(options), onProgress });
    print(output, deleted, '');
    const elsewhere = await otherDatabaseWarnings(client, filter, options);
    const warnings = deleted === 0 && elsewhere.length === 0 ? [await explainEmptyDeletion(deletion)] : elsewhere;
    const missed = isByUser ? await missedSessions(deletion, before, deleted) : undefined;
    warnAfterResult(io, options, [...warnings, ...(missed?.warnings ?? [])]);
    if (elsewhere.length > 0 || missed?.needsAttention) throw new ExitWith(exitCodes.needsAttention);
  });
}

function flagOf(name: string): string {
  return `--${name.replace(/[A-Z]/g, (capital) => `-${capital.toLowerCase()}`)}`;
}

function print(output: Output, deleted: number, ofHowMany: string): void {
  if (output.json) output.document({ deleted });
  else output.line(output.isTTY ? `deleted ${deleted}${ofHowMany}` : `${deleted}`);
}
