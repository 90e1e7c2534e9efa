/** SLOWLOG. It covers the whole cluster, because a script that writes runs on the leader, whichever node received it. */
import type { SlowEntry, SlowLogPage } from '@holdfast/protocol';
import type { ClientSession } from '../connection/client-session.ts';
import { ok, type Reply, ReplyError } from '../protocol/reply.ts';
import { wrongArity } from './call.ts';
import type { ConnectionCommand } from './definition.ts';
import { helpFor } from './help.ts';
import { integerIn } from './numbers-in-text.ts';

const DEFAULT_COUNT = 10;
const help = [
  'GET [<count>]',
  '    Return the newest <count> entries of all nodes and protocols (default: 10, -1 means all).',
  'LEN',
  '    Return the number of entries.',
  'RESET',
  '    Empty the log.',
];

async function run({ requester, server }: ClientSession, args: readonly Buffer[]): Promise<Reply> {
  const read = async (limit: number, reset = false): Promise<SlowLogPage> =>
    (await requester.execute<'slowlog'>({ type: 'slowlog', limit, token: null, reset })).page;
  const subcommand = String(args[1]).toLowerCase();
  if (!['get', 'len', 'reset'].includes(subcommand)) return helpFor(args, help);
  if (args.length > (subcommand === 'get' ? 3 : 2)) throw wrongArity(`slowlog|${subcommand}`);
  if (subcommand === 'len') return (await read(0)).total;
  if (subcommand === 'reset') return read(0, true).then(() => ok);
  const count = args[2] === undefined ? DEFAULT_COUNT : Number(integerIn(args[2]));
  if (!(count >= -1)) throw new ReplyError('ERR count should be greater than or equal to -1');
  // Read all entries, even beyond `count`, because `renumber` must see each one to give consecutive IDs.
  const entries = server.slowLogNumbers.renumber((await read(Number.MAX_SAFE_INTEGER)).entries);
  return entries.slice(0, count === -1 ? undefined : count).map(replyOf);
}

/**
 * The client name field holds the name of the client's access token. Details for which Redis has no field are added as
 * a last argument.
 */
function replyOf(entry: SlowEntry): Reply {
  const { id, atMs, durationMs, operation, script, key, address, token, phases } = entry;
  const details = {
    reason: entry.reason,
    outcome: entry.outcome,
    node: entry.node,
    protocol: entry.protocol,
    ...(key !== null && { db: entry.database }),
    bytes: entry.sizeBytes,
    execution_ms: Math.round(phases.executionMs),
    busy_ms: Math.round(phases.busyMs),
    disk_ms: Math.round(phases.diskMs),
    quorum_ms: Math.round(phases.quorumMs),
  };
  const note = Object.entries(details).map(([name, value]) => `${name}=${value}`);
  const words = [operation, script, key?.replace(/…$/, '...') ?? null, `(${note.join(' ')})`];
  const args = words.filter((word) => word !== null).map((word) => Buffer.from(word));
  return [id, Math.floor(atMs / 1_000), Math.round(durationMs * 1_000), args, address, token];
}

export const slowlog: ConnectionCommand = {
  kind: 'connection',
  name: 'slowlog',
  access: 'monitor',
  subcommandAccess: new Map([['reset', 'admin']]),
  arity: -2,
  isAlone: true,
  run,
};
