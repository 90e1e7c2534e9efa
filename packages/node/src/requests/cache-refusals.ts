/**
 * Refuses policies and login records in a database that is a cache. The state machine cannot check this, because caches
 * are a setting of each node.
 */
import {
  type Command,
  databaseOf,
  decodeCommandBody,
  type Failure,
  failureOf,
  operationCodes,
} from '@holdfast/protocol';

/** SESSION.CREATE sends a transaction, which arrives wrapped if it has a limit and the token has a scope. */
const checkedCodes: readonly number[] = [
  operationCodes['set-policy'],
  operationCodes.txn,
  operationCodes['scoped-write'],
];

export function cacheFailure(
  operationCode: number,
  body: Uint8Array,
  cacheDatabases: () => readonly number[],
): Failure | undefined {
  const caches = checkedCodes.includes(operationCode) ? cacheDatabases() : [];
  if (caches.length === 0) return undefined;
  try {
    const problem = problemIn(decodeCommandBody(operationCode, body), caches);
    const hint = 'keep the sessions in another database, or remove this one from --redis-cache on every node';
    return problem === undefined ? undefined : { code: 'VALIDATION', problem, hint };
  } catch (error) {
    return failureOf(error);
  }
}

function problemIn(command: Command, caches: readonly number[]): string | undefined {
  if (command.type === 'scoped-write') return problemIn(decodeCommandBody(command.operationCode, command.body), caches);
  // Applications delete and refill a cache's keys all the time, and a policy would drop the refills.
  if (command.type === 'set-policy' && caches.includes(command.db))
    return `database ${command.db} is a cache, whose keys must be able to return after a deletion`;
  const last = command.type === 'txn' ? command.thenDo.at(-1) : undefined;
  const isLoginRecord = last?.type === 'store' && last.ifAbsent && last.user !== null;
  if (!isLoginRecord || !caches.includes(databaseOf(last.id))) return undefined;
  return `database ${databaseOf(last.id)} is a cache, which would evict the login record`;
}
