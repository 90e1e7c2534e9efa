/** A wrong TTL or a leftover key shows in no reply if a later command overwrites it. */

import type { RespClient } from '../../../test-kit/src/resp-client.ts';
import type { Command } from './random-commands.ts';

/** Returns the commands that read each key and its TTL. DBSIZE shows keys that only the other server has. */
const listReads = `local readers = {
  string = {'GET'}, hash = {'HGETALL'}, set = {'SMEMBERS'},
  list = {'LRANGE', '0', '-1'}, zset = {'ZRANGE', '0', '-1', 'WITHSCORES'},
}
local reads = {}
for database = tonumber(ARGV[1]), 0, -1 do
  redis.call('SELECT', database)
  local keys = redis.call('KEYS', '*')
  if #keys > 0 or database < 2 then
    table.insert(reads, {'SELECT', tostring(database)})
    table.insert(reads, {'DBSIZE'})
  end
  for _, key in ipairs(keys) do
    local reader = readers[redis.call('TYPE', key).ok]
    table.insert(reads, reader and {reader[1], key, unpack(reader, 2)} or {'XINFO', 'STREAM', key, 'FULL', 'COUNT', '0'})
    table.insert(reads, {'TTL', key})
  end
end
return reads`;

/**
 * Follows each command, script and transaction with reads of the whole state.
 * @param reference runs the commands once, to find out which keys exist after each
 */
export async function withStateReads(commands: readonly Command[], reference: RespClient): Promise<Command[]> {
  const trial: Command[] = [];
  let isInTransaction = false;
  for (const [at, command] of commands.entries()) {
    // Most commands must either keep or clear a TTL, but few random ones set one.
    const keys = isInTransaction || at % 3 === 0 ? [] : command.args.filter((arg) => /^[a-z]+:\d$/.test(arg));
    trial.push(...keys.map((key, i) => ({ args: ['EXPIRE', key, `6${i}00`] })), command);
    const [name = ''] = command.args;
    if (/^(MULTI|EXEC|DISCARD)$/.test(name)) isInTransaction = name === 'MULTI';
    // Only these commands reach the databases above 1.
    const reachesAll = (command.parts ?? [command]).some(({ args }) => args.includes('MOVE') || args.includes('DB'));
    if (!isInTransaction) trial.push({ args: ['EVAL', listReads, '0', reachesAll ? '15' : '1'] });
  }
  const replies = await reference.send([...trial.map(({ args }) => args), ['UNWATCH'], ['FLUSHALL']]);
  return trial.flatMap<Command>((command, at) => {
    if (command.args[1] !== listReads) return command;
    const [, ...reads] = replies[at] ?? [];
    return reads.map(([, ...words]) => ({ args: words.map((word) => String(word).slice(1)) }));
  });
}
