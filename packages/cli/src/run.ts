/** One run of the command line: parse, carry out, report. Returns the exit code and never throws. */
import { Command, CommanderError } from 'commander';
import { refuseOtherEncodings } from './argument-bytes.ts';
import { baseCommand, warningsOf } from './command.ts';
import { withExamples } from './command-examples.ts';
import { commandTable, helpGroupOf } from './command-table.ts';
import { EXIT_CODES_TEXT, ExitWith, exitCodes, isExitWith } from './exit-codes.ts';
import type { Io } from './io.ts';
import { deferJsonWarnings, endJsonWarnings } from './json-stderr.ts';
import { flagWarnings, recordFlags, variableWarnings } from './option-warnings.ts';
import { VERSION } from './version.ts';

/** These commands write their warnings to their log, in `withVariables`. */
const servers = ['start', 'proxy'];

/** @param argv what follows the program's name */
export async function run(argv: readonly string[], io: Io): Promise<number> {
  let named: Command | undefined;
  const finish = (exitCode: number): number => {
    endJsonWarnings(io);
    return exitCode;
  };
  try {
    refuseOtherEncodings(argv, io.commandLine);
    const program = await programFor(argv, io);
    // Report `help WORD` as an unknown command if WORD is not a command. Commander would print the general help.
    const wanted = commandIn(argv);
    // In `holdfast --node X get`, `wanted` is X. Treat it as known, so that Commander reports the misplaced option.
    const isKnown =
      wanted === undefined || argv[0]?.startsWith('-') || commandTable.some(({ name }) => name === wanted);
    named = program.commands.find((command) => command.name() === wanted);
    recordFlags(program);
    program.hook('preAction', (_, command) => {
      if (servers.includes(command.name())) return;
      const warnings = [...flagWarnings(command), ...variableWarnings(command, io.env)];
      if (command.getOptionValue('json') === true) deferJsonWarnings(io, warnings);
      else warnings.forEach(warningsOf(io, {}));
    });
    await program.parseAsync(isKnown ? [...argv] : [wanted], { from: 'user' });
    return finish(exitCodes.ok);
  } catch (error) {
    if (isExitWith(error)) return finish(error.exitCode);
    if (error instanceof CommanderError && error.exitCode === 0) return exitCodes.ok;
    // The command needs a subcommand, but none was given.
    if (error instanceof CommanderError && error.code === 'commander.help' && named !== undefined) {
      io.stderr.write(named.helpInformation());
      return exitCodes.usage;
    }
    const { reportError, takesRequestId } = await import('./report-error.ts');
    const command = argv[0]?.startsWith('-') ? undefined : commandIn(argv);
    return reportError(io, error, {
      json: wantsJson(argv) || named?.getOptionValue('json') === true,
      command,
      takesWords: (named?.registeredArguments.length ?? 0) > 0,
      takesRequestId: named !== undefined && takesRequestId(named),
    });
  }
}

/** Loads only the command that `argv` names. The others are stubs, which suffice for `--help` and suggestions. */
async function programFor(argv: readonly string[], io: Io): Promise<Command> {
  const wanted = commandIn(argv);
  const program = baseCommand(io, 'holdfast')
    .description('A fault-tolerant session store, replicated with Raft.')
    .version(VERSION, '-V, --version', 'print the version')
    .usage('COMMAND [options]')
    .commandsGroup(helpGroupOf('help'))
    .helpCommand('help [command]', 'show help for a command')
    .addHelpText('after', `\n${EXIT_CODES_TEXT}\n\nRun holdfast COMMAND --help for its options and examples.`);
  for (const entry of commandTable) {
    const command = entry.name === wanted ? withExamples(await entry.load(io)) : new Command(entry.name);
    program.addCommand(command.summary(entry.summary).helpGroup(helpGroupOf(entry.name)));
  }
  if (wanted === undefined && argv.length === 0) {
    program.action(() => {
      io.stderr.write(program.helpInformation());
      throw new ExitWith(exitCodes.usage);
    });
  }
  return program;
}

/** Returns the first argument that is not an option, or the second in `help COMMAND`. */
function commandIn(argv: readonly string[]): string | undefined {
  const words = argv.filter((word) => !word.startsWith('-'));
  return words[0] === 'help' ? words[1] : words[0];
}

/** Detects `--json` even if the arguments cannot be parsed. */
export function wantsJson(argv: readonly string[]): boolean {
  const end = argv.indexOf('--');
  return (end < 0 ? argv : argv.slice(0, end)).includes('--json');
}
