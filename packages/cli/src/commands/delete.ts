/** `delete ID...`, `--user U` or `--prefix P`: removes sessions. */
import { checkCommand, checkQuery, type ListFilter, limits } from '@holdfast/protocol';
import type { Command } from 'commander';
import { type WriteOptions, withClient, writeCommand, writeOptions } from '../command.ts';
import type { Io, SessionClient } from '../io.ts';
import type { Output } from '../output.ts';
import { usageError } from '../parse.ts';

interface DeleteOptions extends WriteOptions {
  readonly user?: string;
  readonly prefix?: string;
}

export function deleteCommand(io: Io): Command {
  return writeCommand(io, 'delete')
    .description(
      `Deletes sessions by id, user or prefix. Accepts up to ${limits.idsPerCommandMax} ids and deletes them atomically unless their data exceeds 4 MiB. Ids that do not exist are ignored.`,
    )
    .argument('[id...]', 'session ids')
    .option('--user <user>', 'delete all sessions of this user (log out everywhere)', once('--user'))
    .option('--prefix <prefix>', 'delete all sessions with this id prefix', once('--prefix'))
    .action(async (ids: readonly string[], options: DeleteOptions) => {
      const { user, prefix } = options;
      if ([ids.length > 0, user !== undefined, prefix !== undefined].filter(Boolean).length !== 1) {
        throw usageError(
          'delete requires exactly one way to select sessions',
          'specify either ids, --user or --prefix',
        );
      }
      if (user === undefined && prefix === undefined) await deleteIds(io, ids, options);
      else await deleteMany(io, options);
    });
}

/** Rejects a repeated flag, whose last value would otherwise silently win. */
function once(flag: string): (value: string, previous: string | undefined) => string {
  return (value, previous) => {
    if (previous === undefined) return value;
    throw usageError(`${flag} is given twice`, 'run delete once for each value');
  };
}

async function deleteIds(io: Io, ids: readonly string[], options: DeleteOptions): Promise<void> {
  const command = { type: 'delete', ids } as const;
  checkCommand(command);
  await withClient(io, options, async (client, output) => {
    const deleted = await client.delete(ids, writeOptions(options));
    print(output, deleted, ` of ${ids.length}`);
  });
}

async function deleteMany(io: Io, options: DeleteOptions): Promise<void> {
  const { user, prefix, requestId } = options;
  if (requestId !== undefined) {
    throw usageError(
      '--request-id retries a single request, but this deletion may need several',
      'run delete again without --request-id; it is safe to repeat',
    );
  }
  if (prefix === '')
    throw usageError('the prefix is empty, which matches every session', 'specify at least one character');
  const filter: ListFilter = user === undefined ? { prefix: prefix ?? '' } : { user };
  checkQuery({ type: 'count', filter });
  await withClient(io, options, async (client, output) => {
    let steps = 0;
    const onProgress = (deleted: number) => {
      steps += 1;
      // Sessions are deleted in batches, and a single batch needs no progress line.
      if (steps > 1) output.hint(`deleted ${deleted} so far`);
    };
    const deleted =
      user === undefined
        ? await client.deleteMatching(filter, { onProgress })
        : await client.deleteByUser(user, { onProgress });
    print(output, deleted, '');
    if (user !== undefined && deleted === 0 && !output.json && (await hasSessionsWithoutUser(client)))
      output.hint(
        'some sessions have no user: if the application does not set users, this user may still be logged in. The recipes set the account ID, and not the login name. See docs/using/redis-users.md',
      );
  });
}

/** Judges by one page of the sessions that the token may see. False if that cannot be read quickly. */
async function hasSessionsWithoutUser(client: SessionClient): Promise<boolean> {
  const query = { type: 'list', filter: {}, limit: 1_000, cursor: null } as const;
  const page = await client.execute<'list'>(query, { timeoutMs: 2_000 }).catch(() => undefined);
  return page?.items.some(({ metadata }) => metadata.user === null) === true;
}

function print(output: Output, deleted: number, ofHowMany: string): void {
  if (output.json) output.document({ deleted });
  else output.line(output.isTTY ? `deleted ${deleted}${ofHowMany}` : `${deleted}`);
}
