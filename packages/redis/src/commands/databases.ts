/** Commands on all keys of a database. */
import type { ClientApi } from '@holdfast/client';
import { ok, type Reply, ReplyError } from '../protocol/reply.ts';
import { databaseSign, keyOf, prefixOf } from '../values/ids.ts';
import type { Database, DatabaseCommand } from './definition.ts';
import { syntaxError } from './expiry-options.ts';
import { allKeys, everything, keysIn, pagesOf } from './key-search.ts';
import { scan } from './scan.ts';

function keys(database: Database, args: readonly Buffer[]): Promise<Reply> {
  return allKeys(database, { ...everything, ...(args[1] !== undefined && { pattern: args[1] }) });
}

/** One of the first keys: Redis promises no even chances either. */
async function randomkey(database: Database): Promise<Reply> {
  for await (const items of pagesOf(database.client, prefixOf(database.number))) {
    const found = keysIn(items, database, everything);
    if (found.length > 0) return found[Math.floor(Math.random() * found.length)] ?? null;
  }
  return null;
}

async function countKeys(client: ClientApi, database: number): Promise<number> {
  if (database !== 0) return client.count({ prefix: prefixOf(database) });
  const [{ totalSessions }, others] = await Promise.all([client.stats(), client.count({ prefix: databaseSign })]);
  return totalSessions - others;
}

/** Who writes `FLUSHDB 3` does not mean the database that is selected. */
function checkFlush(args: readonly Buffer[]): void {
  if (args.length > 1 && !/^a?sync$/i.test(args.slice(1).join(' '))) throw new ReplyError(syntaxError);
}

/** What is made meanwhile may stay, as it would if it was made a little later. */
async function flushdb({ client, number }: Database, args: readonly Buffer[]): Promise<Reply> {
  checkFlush(args);
  for await (const items of pagesOf(client, prefixOf(number))) {
    const ids = items.filter(({ id }) => keyOf(number, id) !== undefined).map(({ id }) => id);
    if (ids.length > 0) await client.delete(ids);
  }
  return ok;
}

async function flushall({ client }: Database, args: readonly Buffer[]): Promise<Reply> {
  checkFlush(args);
  await client.deleteMatching({});
  return ok;
}

export const databases: readonly DatabaseCommand[] = [
  { kind: 'database', name: 'scan', arity: -2, run: scan },
  { kind: 'database', name: 'keys', arity: 2, run: keys },
  { kind: 'database', name: 'randomkey', arity: 1, run: randomkey },
  { kind: 'database', name: 'dbsize', arity: 1, run: ({ client, number }) => countKeys(client, number) },
  { kind: 'database', name: 'flushdb', arity: -1, run: flushdb },
  { kind: 'database', name: 'flushall', arity: -1, run: flushall },
];
