import { type Command, decodeBatch, type Effect } from '@holdfast/protocol';
import { isRedisWrite, isRoutine, namedIds, unwrapped } from '../commands/named-ids.ts';
import type { LogEntry } from '../types.ts';
import { unlessDamaged } from './unless-damaged.ts';

/** A command in the log, for reports. */
export interface LoggedWrite {
  readonly index: number;
  readonly operation: string;
  readonly ids: readonly string[];
  /** The user whose sessions it deletes. */
  readonly user?: string;
  /** The name of the token that it creates or revokes. */
  readonly token?: string;
}

/** An entry's commands, except maintenance and Redis commands that wrote nothing. */
export function writesOf(entry: LogEntry): LoggedWrite[] {
  const { index } = entry;
  const commands = commandsOf(entry);
  if (commands === undefined) return [{ index, operation: 'unreadable', ids: [] }];
  return commands.filter((command) => !isRoutine(command)).map((command) => loggedWrite(index, command));
}

/** Undefined if the entry is malformed. */
export function commandsOf({ payload }: LogEntry): Command[] | undefined {
  const commands = payload.length === 0 ? [] : unlessDamaged(() => decodeBatch(payload).commands);
  return commands?.flatMap(({ operationCode, body }) => unwrapped(operationCode, body) ?? []);
}

export function loggedWrite(index: number, command: Command): LoggedWrite {
  const write = { index, operation: isRedisWrite(command) ? 'redis' : command.type, ids: namedIds(command) };
  if (command.type === 'delete-by-user' || command.type === 'revoke-sessions') return { ...write, user: command.user };
  if (command.type === 'create-token' || command.type === 'revoke-token') return { ...write, token: command.name };
  return write;
}

/** The users whose sessions a command deletes, or to whom it assigns a session. */
export function namedUsers(command: Command | Effect): string[] {
  if (command.type === 'txn') return [...command.thenDo, ...command.elseDo].flatMap(namedUsers);
  if (command.type === 'effects') return command.operations.flatMap(namedUsers);
  const labels = command.type === 'save' ? command.labels : command.type === 'collection' ? command.store : command;
  return labels !== null && 'user' in labels && labels.user !== null ? [labels.user] : [];
}
