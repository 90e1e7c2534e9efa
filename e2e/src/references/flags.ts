/** The reference of commands and flags, from the definitions that `--help` prints. */
import { clusterCommand } from '../../../packages/cli/src/command.ts';
import { commandTable } from '../../../packages/cli/src/command-table.ts';
import { FakeIo } from '../../../packages/cli/test/fake-io.ts';
import { escapeText, generatedNotice, table } from './markdown.ts';

type Command = ReturnType<typeof clusterCommand>;
type Row = readonly [term: string, description: string];

export async function flagsPage(): Promise<string> {
  const common = optionRows(clusterCommand(new FakeIo(), 'any'));
  const sections: string[] = [];
  for (const { name, load } of commandTable) sections.push(...sectionsOf(name, await load(new FakeIo()), common));
  return `# Commands and flags

${generatedNotice}

This page lists every command with its arguments and flags. [Command line](command-line.md) explains input and output, and
[start options](../operating/start-options.md) gives further rules for the settings of a node.
\`holdfast COMMAND --help\` adds examples and notes.

## Common flags

Every command accepts \`--help\` and \`--version\`. Many share these flags:

${table(['flag', 'description'], common)}

${sections.join('\n\n')}
`;
}

/** Returns the section of the command, followed by those of its subcommands. */
function sectionsOf(path: string, command: Command, common: readonly Row[]): string[] {
  const help = command.createHelp();
  const isCommon = (row: Row): boolean => common.some((other) => other.join() === row.join());
  const options = optionRows(command);
  const shared = options.filter(isCommon).map(([term]) => term);
  const rows = [
    ...help.visibleArguments(command).map((argument) => rowOf(argument.name(), help.argumentDescription(argument))),
    ...options.filter((row) => !isCommon(row)),
  ];
  const [prose = '', indented] = command.description().split(/\n\n( {2}.*)/s);
  const paragraphs = [
    `## ${path}`,
    `\`\`\`text\nholdfast ${path} ${command.usage()}\n\`\`\``,
    escapeText(prose).replace(/(?=.{131})(.{1,130}) (?=[A-Za-z])/g, '$1\n'),
    indented === undefined ? '' : `\`\`\`text\n${indented.replace(/^ {2}/gm, '')}\n\`\`\``,
    rows.length > 0 ? table(['argument or flag', 'description'], rows) : '',
    shared.length > 0 ? `[Common flags](#common-flags): ${shared.join(', ')}.` : '',
  ];
  return [
    paragraphs.filter((text) => text !== '').join('\n\n'),
    ...command.commands.flatMap((subcommand) => sectionsOf(`${path} ${subcommand.name()}`, subcommand, common)),
  ];
}

function optionRows(command: Command): Row[] {
  const help = command.createHelp();
  const options = command.options.filter(({ hidden }) => !hidden);
  return options.map((option) => rowOf(option.flags, help.optionDescription(option)));
}

function rowOf(term: string, description: string): Row {
  return [`\`${term}\``, escapeText(description.replace('see below', 'see `--help`'))];
}
