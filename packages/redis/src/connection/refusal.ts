/** The one place that decides whether a connection may ask for a command. */
import type { Command } from '../commands/definition.ts';
import type { ClientSession } from './client-session.ts';

/** Undefined: it may. */
export function whyNot(
  command: Command | undefined,
  args: readonly Buffer[],
  session: ClientSession,
): string | undefined {
  const own = command?.kind === 'connection' ? command : undefined;
  if (!session.isAdmitted && own?.isForAnyone !== true) return 'NOAUTH Authentication required.';
  if (command === undefined) return unknownCommand(args);
  const { arity, name } = command;
  if (arity < 0 ? args.length < -arity : args.length !== arity) {
    return `ERR wrong number of arguments for '${name}' command`;
  }
  if (isOnlyListening(session) && own?.isForSubscribers !== true) {
    return `ERR Can't execute '${name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context`;
  }
  return undefined;
}

/** In RESP2 a subscriber could not tell replies from messages. */
export function isOnlyListening({ subscriptions, version }: ClientSession): boolean {
  return subscriptions > 0 && version === 2;
}

/** The same words as in Redis: some libraries look for them, and do without the command. */
function unknownCommand([name, ...rest]: readonly Buffer[]): string {
  let shown = '';
  for (const arg of rest) {
    if (shown.length >= 128) break;
    shown += `'${arg.toString('utf8', 0, 128 - shown.length)}' `;
  }
  return `ERR unknown command '${name?.toString('utf8', 0, 128)}', with args beginning with: ${shown}`;
}
