/** Decodes the commands that a proxy sends. A node trusts a proxy no more than a Redis client, and repeats its checks. */
import type { Requester } from '@holdfast/frontend';
import { checkQuery, invalid } from '@holdfast/protocol';
import { fitsArity, type KeyCommand, wrongArity } from '../commands/call.ts';
import { requireAccess, requireKeys } from '../commands/permissions.ts';
import { SCRIPT_BYTES_MAX } from '../commands/scripts.ts';
import { executableOf } from '../commands/table.ts';
import { WATCHED_KEYS_MAX } from '../commands/transactions.ts';
import { COMMANDS_MAX } from '../connection/transaction.ts';
import { decodeUnits } from '../execution/codec.ts';
import { runUnits } from '../execution/run-dispatcher.ts';
import type { Unit } from '../execution/unit.ts';
import { ARGUMENTS_MAX, REQUEST_BYTES_MAX } from '../protocol/limits.ts';
import { DATABASES_MAX } from '../values/ids.ts';

const HINT = 'send only what a Redis connection would accept';

/**
 * @param requester carries the identity with which the proxy's connection authenticated
 * @throws {ReplyError} for a command or key that is invalid, or that this identity may not use
 * @throws {RequestError} VALIDATION, TOO_LARGE
 */
export function checkedUnits(encoded: Uint8Array, requester: Requester): Unit[] {
  let sizeBytes = 0;
  const units = decodeUnits(encoded, requester, (name, args) => {
    const command = executableOf(name);
    sizeBytes += checkedBytesOf(command, args);
    // Limit the decoded size: a repeated argument is sent only once, so a short request could expand to any size.
    if (sizeBytes > 2 * REQUEST_BYTES_MAX) throw invalid(`the arguments exceed ${2 * REQUEST_BYTES_MAX} bytes`, HINT);
    return command;
  });
  if (units.length === 0 || units.length > runUnits.defaultValue)
    throw invalid(`the request has ${units.length} units`, `send 1 to ${runUnits.defaultValue}`);
  for (const { calls, watched } of units) {
    if (watched === undefined ? calls.length !== 1 : calls.length > COMMANDS_MAX || watched.length > WATCHED_KEYS_MAX)
      throw invalid(`a unit has ${calls.length} commands and ${watched?.length ?? 0} watched keys`, HINT);
    if (watched !== undefined && watched.length > 0) {
      const ids = watched.map(({ id }) => id);
      checkQuery({ type: 'redis-watch', ids });
      requireAccess(requester, 'watch', 'read');
      requireKeys(requester, 'watch', ids);
    }
    for (const { database } of calls) checkDatabase(database);
  }
  return units;
}

/** @throws {RequestError} VALIDATION */
export function checkDatabase(database: number): void {
  if (database < 0 || database >= DATABASES_MAX)
    throw invalid(`there is no database ${database}`, `use 0 to ${DATABASES_MAX - 1}`);
}

/**
 * Checks the number of arguments, and returns their total size. A script's text does not count, because the client may
 * have sent only its SHA-1.
 */
function checkedBytesOf(command: KeyCommand, args: readonly Buffer[]): number {
  if (!fitsArity(command.arity, args) || args.length > ARGUMENTS_MAX) throw wrongArity(command.name);
  const scriptBytes = command.name.startsWith('eval') ? Math.min(args[1]?.length ?? 0, SCRIPT_BYTES_MAX) : 0;
  return args.reduce((sum, { length }) => sum + length, -scriptBytes);
}
