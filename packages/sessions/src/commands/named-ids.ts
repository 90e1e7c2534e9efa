/** Finds the session IDs in a logged command, for the record of missed deletions and for a salvage. */
import {
  type ClientCommand,
  type Command,
  changedIdsOf,
  decodeCommandBody,
  idsOf,
  isRequestError,
} from '@holdfast/protocol';

/** Maintenance commands, which the cluster repeats by itself or can do without. */
const routineTypes: readonly string[] = ['access', 'expire', 'reclaim', 'mark', 'quota-baseline', 'evict'];

/** Effects without operations only carry a reply. */
export function isRoutine(command: Command): boolean {
  return command.type === 'effects' ? command.operations.length === 0 : routineTypes.includes(command.type);
}

/** A scoped token's write is returned without its scope. Undefined for a command that every node refuses. */
export function unwrapped(operationCode: number, body: Uint8Array): Command | undefined {
  try {
    const command = decodeCommandBody(operationCode, body);
    return 'operationCode' in command ? unwrapped(command.operationCode, command.body) : command;
  } catch (error) {
    if (isRequestError(error)) return undefined;
    throw error;
  }
}

export function namedIds(command: Command): readonly string[] {
  if (command.type === 'expire' || command.type === 'evict') return command.ids;
  const ids = isRedisWrite(command) ? changedIdsOf(command) : idsOf(command as ClientCommand);
  return [...new Set(ids)];
}

export function isRedisWrite({ type }: Command): boolean {
  return type === 'effects' || type === 'refresh';
}
