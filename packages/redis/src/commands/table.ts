/** Every command that there is. To add one: a definition in the file of its group. */
import { textAt } from '@holdfast/protocol';
import { clients } from './clients.ts';
import { commandOver } from './command.ts';
import { connection } from './connection.ts';
import { counters } from './counters.ts';
import { databases } from './databases.ts';
import type { Command } from './definition.ts';
import { expiry } from './expiry.ts';
import { hashes } from './hashes.ts';
import { keys } from './keys.ts';
import { messages } from './messages.ts';
import { scriptsOver } from './scripts.ts';
import { server } from './server.ts';
import { sets } from './sets.ts';
import { strings } from './strings.ts';
import { transactions } from './transactions.ts';

const groups: readonly (readonly Command[])[] = [
  strings,
  counters,
  hashes,
  sets,
  keys,
  expiry,
  transactions,
  databases,
  connection,
  clients,
  messages,
  server,
];

const commands = new Map<string, Command>(groups.flat().map((command) => [command.name, command]));
for (const command of [commandOver(commands), ...scriptsOver(commandOf)]) commands.set(command.name, command);

/** As libraries spell them. */
const asSent = new Map<string | undefined, Command>(commands);
for (const [name, command] of commands) asSent.set(name.toUpperCase(), command);

/** @param name in any letters */
export function commandOf(name: Buffer): Command | undefined {
  return asSent.get(textAt(name, 0, name.length)) ?? commands.get(name.toString('latin1').toLowerCase());
}
