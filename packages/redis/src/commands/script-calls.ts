import type { Keyspace } from '../execution/keyspace.ts';
import { ok, type Reply, ReplyError } from '../protocol/reply.ts';
import { atomicCommands } from './atomic-commands.ts';
import { Call, fitsArity } from './call.ts';
import { databaseIn } from './connection.ts';
import type { Command } from './definition.ts';
import { idsOfKeys } from './key-positions.ts';
import { missingSubcommandIn, reportUnsupported, unknownName, withUnsupportedHint } from './unsupported.ts';

/**
 * Builds `redis.call` for one execution of a script. The script may catch any `ReplyError` from a call, except for
 * `Abort`. Every other exception must end the script.
 */
export function scriptCaller(
  keyspace: Keyspace,
  script: Call,
  commandOf: (name: Buffer) => Command | undefined,
): (args: readonly Buffer[]) => Reply {
  const { requester } = script;
  let { database } = script;
  return (args) => {
    if (args[0] === undefined) throw new ReplyError('ERR Please specify at least one argument for this redis.call()');
    const named = commandOf(args[0]);
    if (named === undefined) {
      reportUnsupported(requester, unknownName(args));
      throw new ReplyError(withUnsupportedHint('ERR Unknown Redis command called from script', args[0]));
    }
    const { arity, name } = named;
    if (!fitsArity(arity, args)) throw new ReplyError('ERR Wrong number of args calling Redis command from script');
    if (name === 'select') {
      database = databaseIn(requester, args);
      return ok;
    }
    const command = named.kind === 'keys' ? named : atomicCommands.get(name);
    const missing = missingSubcommandIn(name, args);
    if (missing !== undefined) reportUnsupported(requester, missing);
    if (command === undefined || name.startsWith('eval')) {
      if (missing === undefined) reportUnsupported(requester, `${name} in a script`);
      throw new ReplyError('ERR This Redis command is not allowed from script');
    }
    if (script.isRead && command.access !== 'read') {
      throw new ReplyError('ERR Write commands are not allowed from read-only scripts.');
    }
    return new Call(requester, command, args, idsOfKeys(command, args, database), database).run(keyspace);
  };
}
