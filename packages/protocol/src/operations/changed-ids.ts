/** Which sessions a command may change. */
import { definitionOf } from './lookup.ts';
import type { ClientCommand, Command } from './table.ts';

/** The users whose sessions a command may count or delete without naming them. */
export function affectedUsers(command: ClientCommand): readonly string[] {
  if (command.type === 'delete-by-user' || command.type === 'revoke-sessions') return [command.user];
  if (command.type === 'txn') return [...new Set([...command.thenDo, ...command.elseDo].flatMap(affectedUsers))];
  const labels = 'labels' in command ? command.labels : command;
  return labels !== null && 'userLimit' in labels && labels.userLimit !== null && labels.user !== null
    ? [labels.user]
    : [];
}

/**
 * The sessions whose existence, data, labels or expiry a command may change. Undefined means that any session may be
 * affected: the command may change sessions that it does not name, or change how other commands are applied.
 */
export function changedIdsOf(command: Command): readonly string[] | undefined {
  const definition = definitionOf(command.type);
  if (definition.kind === 'system write') return definition.changedIdsOf?.(command);
  if (definition.kind === 'query' || definition.keys !== 'named') return undefined;
  return affectedUsers(command as ClientCommand).length === 0 ? definition.idsOf?.(command) : undefined;
}
