/** Decides whether a connection may run a command. */

import { fitsArity, wrongArity } from '../commands/call.ts';
import type { Command } from '../commands/definition.ts';
import { requireAccess, requireDatabase } from '../commands/permissions.ts';
import { subcommands } from '../commands/subcommands.ts';
import { missingSubcommandIn, reportUnsupported, unknownName, withUnsupportedHint } from '../commands/unsupported.ts';
import type { ClientSession } from './client-session.ts';
import { changesReplyCount } from './reply-mode.ts';

/** Begins with the text of Redis, by which clients recognize it. */
export const NO_AUTH =
  'NOAUTH Authentication required. Send a token as the password. To create one: holdfast token create NAME --role app';
export const NO_QUORUM = 'LOADING this node cannot reach a quorum';

/** Returns the error message, or undefined if the command is allowed. */
export function refusalOf(
  command: Command | undefined,
  args: readonly Buffer[],
  session: ClientSession,
): string | undefined {
  const own = command?.kind === 'connection' ? command : undefined;
  if (session.principal === undefined && own?.allowsUnauthenticated !== true) return NO_AUTH;
  if (command === undefined) return refuseUnknown(args, session);
  const { arity, name } = command;
  if (!fitsArity(arity, args)) return wrongArity(name).message;
  if (isOnlyListening(session) && own?.isForSubscribers !== true) {
    // Redis refuses a subscriber's CLIENT REPLY too, so its client counts on this error.
    if (name === 'client') session.replyMode.closesIfRefused = false;
    const subcommand = args[1]?.toString('latin1', 0, 32).toLowerCase() ?? '';
    const fullName = subcommands.get(name)?.has(subcommand) ? `${name}|${subcommand}` : name;
    return `ERR Can't execute '${fullName}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context`;
  }
  // Redis would queue CLIENT REPLY, and then send EXEC's array with fewer elements than it announces.
  if (name === 'client' && session.transaction !== undefined && changesReplyCount(args))
    return 'ERR Command not allowed inside a transaction: send CLIENT REPLY before MULTI or after EXEC';
  // The command itself replies to a subcommand that it lacks.
  const missing = missingSubcommandIn(name, args);
  if (missing !== undefined) report(missing, session);
  return undefined;
}

/**
 * Checks permissions, except for commands on keys, which the `Call` constructor checks later.
 * @throws {ReplyError} NOAUTH, NOPERM
 */
export function authorize(command: Command, args: readonly Buffer[], session: ClientSession): void {
  if (command.kind === 'database') {
    requireAccess(session.requester, command.name, command.access);
    requireDatabase(session.requester, command.name, session.database);
  } else if (command.kind === 'connection' && command.allowsUnauthenticated !== true) {
    const subcommand = command.subcommandAccess === undefined ? '' : String(args[1]).toLowerCase();
    const access = command.isSatisfied?.(session, args) ? undefined : command.subcommandAccess?.get(subcommand);
    requireAccess(
      session.requester,
      access === undefined ? command.name : `${command.name}|${subcommand}`,
      access ?? command.access,
    );
  }
}

export function bringsPassword(args: readonly Buffer[]): boolean {
  const [name, ...rest] = args.slice(0, 7).map((arg) => arg.toString('latin1', 0, 6).toLowerCase());
  return name === 'auth' || (name === 'hello' && rest.includes('auth'));
}

export function needsQuorum({ kind, name }: Command): boolean {
  return kind !== 'connection' || name === 'watch';
}

/** A RESP2 subscriber may send only a few commands, because it cannot tell replies from messages. */
export function isOnlyListening({ subscriptions, version }: ClientSession): boolean {
  return subscriptions > 0 && version === 2;
}

function refuseUnknown(args: readonly Buffer[], session: ClientSession): string {
  report(unknownName(args), session);
  return withUnsupportedHint(unknownCommand(args), args[0]);
}

function report(name: string | undefined, session: ClientSession): void {
  if (reportUnsupported(session.requester, name)) session.server.cluster.reportUnsupported?.(session, name ?? 'other');
}

/** Uses Redis's exact wording, by which some libraries detect a missing command and fall back. */
function unknownCommand([name, ...rest]: readonly Buffer[]): string {
  let shown = '';
  for (const arg of rest) {
    if (shown.length >= 128) break;
    shown += `'${arg.toString('utf8', 0, 128 - shown.length)}' `;
  }
  return `ERR unknown command '${name?.toString('utf8', 0, 128)}', with args beginning with: ${shown}`;
}
