/** Commands, arguments, flags and exit codes, from the tables that the command line runs on. */
import type { CommandEntry } from '../../../packages/cli/src/command-table.ts';
import { FakeIo } from '../../../packages/cli/test/fake-io.ts';
import { importFrom, type Offer } from './offer.ts';

type Command = Awaited<ReturnType<CommandEntry['load']>>;
type ExitCodes = Record<'exitCodes' | 'exitCodeByFailure', Record<string, number>>;

export async function addCommandLine(offer: Offer, clone: string): Promise<void> {
  const { commandTable } = await importFrom<{ commandTable: CommandEntry[] }>(clone, 'cli', 'command-table.js');
  for (const { name, load } of commandTable) addCommand(offer, name, await load(new FakeIo()));
  const { exitCodes, exitCodeByFailure } = await importFrom<ExitCodes>(clone, 'cli', 'exit-codes.js');
  for (const [meaning, code] of Object.entries({ ...exitCodes, ...exitCodeByFailure })) {
    offer.add(`exit ${code} ${meaning}`);
  }
}

function addCommand(offer: Offer, path: string, command: Command): void {
  offer.add(`command ${path}`);
  // Every number of arguments that it accepts.
  const required = command.registeredArguments.filter((argument) => argument.required).length;
  for (let count = required; count <= command.registeredArguments.length; count += 1) {
    offer.add(`command ${path} with ${count} arguments`);
  }
  for (const { short, long, required, argChoices = [] } of command.options) {
    for (const flag of [short, long]) {
      if (flag !== undefined) offer.add(`flag ${path} ${flag}${required ? ' VALUE' : ''}`);
    }
    for (const choice of argChoices) offer.add(`flag ${path} ${long} ${choice}`);
  }
  for (const verb of command.commands) addCommand(offer, `${path} ${verb.name()}`, verb);
}
