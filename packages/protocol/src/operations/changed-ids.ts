/** Which sessions a command may change. */
import { definitionOf } from './lookup.ts';
import type { Command } from './table.ts';

/** The users whose sessions a client's command may count or delete without naming them. */
export function affectedUsers(command: Command): readonly string[] {
  const definition = definitionOf(command.type);
  if (definition.kind !== 'write') return [];
  const changes = definition.usersOf(command).filter((change) => change.action === 'revoke' || change.limit !== null);
  return changes.length === 0 ? [] : [...new Set(changes.map(({ user }) => user))];
}

/**
 * The sessions whose existence, data, labels or expiry a command may change. Undefined means that any session may be
 * affected: the command may change sessions that it does not name, or change how other commands are applied.
 */
export function changedIdsOf(command: Command): readonly string[] | undefined {
  const definition = definitionOf(command.type);
  if (definition.kind === 'system write') return definition.changedIdsOf?.(command);
  if (definition.kind === 'query' || definition.keys !== 'named') return undefined;
  return affectedUsers(command).length === 0 ? definition.idsOf?.(command) : undefined;
}
