import { decodeCommandBody, type Failure, failureOf, operationCodes } from '@holdfast/protocol';

/**
 * Refuses a policy for a database that is a cache. Applications delete and refill a cache's keys all the time, and a
 * policy would drop the refills. The state machine cannot check this, because caches are a setting of each node.
 */
export function cachePolicyFailure(
  operationCode: number,
  body: Uint8Array,
  cacheDatabases: () => readonly number[],
): Failure | undefined {
  if (operationCode !== operationCodes['set-policy']) return undefined;
  try {
    const command = decodeCommandBody(operationCode, body);
    if (command.type !== 'set-policy' || !cacheDatabases().includes(command.db)) return undefined;
    return {
      code: 'VALIDATION',
      problem: `database ${command.db} is a cache, whose keys must be able to return after a deletion`,
      hint: 'keep the sessions in another database, or remove this one from --redis-cache on every node',
    };
  } catch (error) {
    return failureOf(error);
  }
}
