/** The table of all commands. Define a new command in its group's file. */

import { textAt } from '@holdfast/protocol';
import { ReplyError } from '../protocol/reply.ts';
import { atomicCommands } from './atomic-commands.ts';
import { bitmaps } from './bitmaps.ts';
import type { KeyCommand } from './call.ts';
import { clients } from './clients.ts';
import { clusterCommands } from './cluster-mode.ts';
import { blockingListPops, blockingSortedSetPops } from './collections/blocking-pops.ts';
import { hashes } from './collections/hashes.ts';
import { listSearch } from './collections/list-search.ts';
import { lists } from './collections/lists.ts';
import { setAlgebra } from './collections/set-algebra.ts';
import { sets } from './collections/sets.ts';
import { sort } from './collections/sort.ts';
import { sortedSetAlgebra } from './collections/sorted-set-algebra.ts';
import { sortedSetRanges } from './collections/sorted-set-ranges.ts';
import { sortedSets } from './collections/sorted-sets.ts';
import { commandOver } from './command.ts';
import { connection } from './connection.ts';
import { counters } from './counters.ts';
import { databases } from './databases.ts';
import type { Command } from './definition.ts';
import { expiry } from './expiry.ts';
import { hyperLogLogs } from './hyperloglogs.ts';
import { keys } from './keys.ts';
import { messages } from './messages.ts';
import { scriptsOver } from './scripts.ts';
import { server } from './server.ts';
import { sessionCommands } from './sessions/index.ts';
import { slowlog } from './slowlog.ts';
import { streamEntries } from './streams/entries.ts';
import { xgroup } from './streams/groups.ts';
import { xinfo } from './streams/info.ts';
import { pendingEntries } from './streams/pending.ts';
import { streamProbe, streamReads } from './streams/reads.ts';
import { strings } from './strings.ts';
import { transactions } from './transactions.ts';
import { replicasAt, wait } from './wait.ts';

const commands = new Map<string, Command>();

/** Keyed by the manual's headings. After a change, run `npm run references` to update the manual. */
export const commandGroups: Readonly<Record<string, readonly Command[]>> = {
  Strings: [...strings, ...counters, ...bitmaps, ...hyperLogLogs],
  Hashes: hashes,
  Lists: [...lists, ...listSearch, ...blockingListPops],
  Sets: [...sets, ...setAlgebra],
  'Sorted sets': [...sortedSets, ...sortedSetRanges, ...sortedSetAlgebra, ...blockingSortedSetPops],
  Streams: [...streamEntries, ...streamReads, xgroup, ...pendingEntries, xinfo],
  Keys: [...keys, ...sort],
  Expiry: expiry,
  Databases: databases,
  "Sessions' users": sessionCommands,
  Transactions: transactions,
  Scripts: scriptsOver(commandOf),
  'Pub/sub': messages,
  Connection: [...connection, ...clients],
  Server: [...server, ...clusterCommands, slowlog, wait, commandOver(commands)],
};
for (const command of Object.values(commandGroups).flat()) commands.set(command.name, command);

/** A fast lookup by all-lowercase or all-uppercase name, as libraries send it. */
const asSent = new Map<string | undefined, Command>(commands);
for (const [name, command] of commands) asSent.set(name.toUpperCase(), command);

/** @param name case-insensitive */
export function commandOf(name: Buffer): Command | undefined {
  return asSent.get(textAt(name, 0, name.length)) ?? commands.get(name.toString('latin1').toLowerCase());
}

/**
 * The command's implementation on a `Keyspace`. For an unknown name, which a newer node may forward, it returns a
 * command that always fails.
 */
export function executableOf(name: Buffer): KeyCommand {
  const command = commandOf(name) ?? [replicasAt, streamProbe].find((internal) => internal.name === String(name));
  return command?.kind === 'keys' ? command : (atomicCommands.get(command?.name ?? '') ?? unknown);
}

const unknown: KeyCommand = {
  kind: 'keys',
  name: 'unknown',
  access: 'read',
  arity: -1,
  keys: [1, 0, 1],
  run(_, call) {
    throw new ReplyError(`ERR unknown command '${call.word(0)}': the leader runs an older version; upgrade it`);
  },
};
