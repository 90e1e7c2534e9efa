import { type Reply, ReplyError, Status } from '../protocol/reply.ts';

/**
 * The reply to a subcommand that the caller does not handle, which must be HELP.
 * @throws {ReplyError} for any other
 */
export function helpFor([command, subcommand = '']: readonly (Buffer | string)[], usage: readonly string[]): Reply {
  const name = String(command).toUpperCase();
  if (!/^help$/i.test(String(subcommand))) {
    throw new ReplyError(`ERR unknown subcommand '${subcommand}'. Try ${name} HELP.`);
  }
  return [`${name} <subcommand> [<arg> ...]. Subcommands are:`, ...usage, 'HELP'].map((line) => new Status(line));
}
