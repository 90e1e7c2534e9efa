/** Commands, arguments, flags, variables and exit codes, from the tables that the command line runs on. */
import type { CommandEntry } from '../../../packages/cli/src/command-table.ts';
import { FakeIo } from '../../../packages/cli/test/fake-io.ts';
import { importFrom, type Offer } from './offer.ts';

type Command = Awaited<ReturnType<CommandEntry['load']>>;
type ExitCodes = Record<'exitCodes' | 'exitCodeByFailure', Record<string, number>>;

/** Each run ends early, at its missing file or at the fake client, after it has read its variables. */
const readersOfVariables = new Map([
  ['start', ['--token-file', '/missing/token']],
  ['proxy', ['--local-token-file', '/missing/token']],
  ['status', []],
  ['recover', ['--data', '/missing/data', '--dry-run']],
  ['import', ['-']],
]);

export async function addCommandLine(offer: Offer, clone: string): Promise<void> {
  const { commandTable } = await importFrom<{ commandTable: CommandEntry[] }>(clone, 'cli', 'command-table.js');
  for (const { name, load } of commandTable) {
    const io = new FakeIo();
    const command = await load(Object.assign(io, { env: recordingEnvironment(offer, name) }));
    addCommand(offer, name, command);
    const words = readersOfVariables.get(name);
    if (words !== undefined) await command.parseAsync(words, { from: 'user' }).catch(() => {});
  }
  const { exitCodes, exitCodeByFailure } = await importFrom<ExitCodes>(clone, 'cli', 'exit-codes.js');
  for (const [meaning, code] of Object.entries({ ...exitCodes, ...exitCodeByFailure })) {
    offer.add(`exit ${code} ${meaning}`);
  }
}

/** An empty environment, which notes the variables that a command looks up. */
function recordingEnvironment(offer: Offer, command: string): Record<string, string> {
  const get = (_: object, name: string | symbol): undefined => {
    if (String(name).startsWith('HOLDFAST_')) offer.add(`variable ${command} ${String(name)}`);
  };
  return new Proxy({}, { get });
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
