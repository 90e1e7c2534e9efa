import { type Reply, ReplyError, Status } from '../protocol/reply.ts';

/** Replies to the HELP subcommand. @throws {ReplyError} for any other subcommand */
export function helpFor([command, subcommand = '']: readonly (Buffer | string)[], usage: readonly string[]): Reply {
  const name = String(command).toUpperCase();
  if (!/^help$/i.test(String(subcommand))) {
    throw new ReplyError(`ERR unknown subcommand '${subcommand}'. Try ${name} HELP.`);
  }
  return [`${name} <subcommand> [<arg> ...]. Subcommands are:`, ...usage, 'HELP'].map((line) => new Status(line));
}
