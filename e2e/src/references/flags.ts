/** The reference of commands and flags, from the definitions that `--help` prints. */
import { clusterCommand } from '../../../packages/cli/src/command.ts';
import { commandTable } from '../../../packages/cli/src/command-table.ts';
import { FakeIo } from '../../../packages/cli/test/fake-io.ts';
import { escapeText, generatedNotice } from './markdown.ts';

type Command = ReturnType<typeof clusterCommand>;

/** Flags that several commands share. The page describes them once, and a command that has them all links to them. */
interface Group {
  readonly heading: string;
  readonly items: readonly string[];
}

export async function flagsPage(): Promise<string> {
  const commands = new Map<string, Command>();
  for (const { name, load } of commandTable) commands.set(name, await load(new FakeIo()));
  const common = optionItems(clusterCommand(new FakeIo(), 'any'));
  const sharedBy = (...names: string[]): string[] =>
    names
      .map((name) => optionItems(commands.get(name) as Command))
      .reduce((shared, items) => shared.filter((item) => items.includes(item)))
      .filter((item) => !common.includes(item));
  const write = sharedBy('store', 'touch');
  const groups: Group[] = [
    { heading: 'Common flags', items: common },
    { heading: 'Write flags', items: write },
    { heading: 'Conditions', items: sharedBy('delete', 'list', 'count') },
    { heading: 'Server flags', items: sharedBy('start', 'proxy') },
    { heading: 'Limit flags', items: sharedBy('store', 'set-user').filter((item) => !write.includes(item)) },
    { heading: 'Migration flags', items: sharedBy('import', 'export') },
  ];
  const sections = [
    ...groups.map(({ heading, items }) => `## ${heading}\n\n${items.join('\n')}`),
    ...[...commands].flatMap(([name, command]) => sectionsOf(name, command, groups)),
  ];
  return `# Commands and flags

${generatedNotice}

Every command accepts \`--version\`, and \`--help\`, which adds examples. [Command line](command-line.md) explains input and output.

${sections.join('\n\n')}
`;
}

/** Returns the section of the command, followed by those of its subcommands. */
function sectionsOf(path: string, command: Command, groups: readonly Group[]): string[] {
  const help = command.createHelp();
  const options = optionItems(command);
  const own = groups.filter(({ items }) => items.every((item) => options.includes(item)));
  const items = [
    ...help.visibleArguments(command).map((argument) => itemOf(usageOf(argument), help.argumentDescription(argument))),
    ...options.filter((item) => !own.some((group) => group.items.includes(item))),
  ];
  const links = own.map(({ heading }) => `[${heading}](#${heading.toLowerCase().replace(' ', '-')})`);
  if (links.length > 0) items.push(`- ${links.join(', ')}`);
  const [prose = '', indented] = command.description().split(/\n\n( {2}.*)/s);
  const paragraphs = [
    `## ${path}`,
    escapeText(prose).replace(/(?=.{131})(.{1,130}) (?=[A-Za-z])/g, '$1\n'),
    indented === undefined ? '' : `\`\`\`text\n${indented.replace(/^ {2}/gm, '')}\n\`\`\``,
    items.join('\n'),
  ];
  return [
    paragraphs.filter((text) => text !== '').join('\n\n'),
    ...command.commands.flatMap((subcommand) => sectionsOf(`${path} ${subcommand.name()}`, subcommand, groups)),
  ];
}

function usageOf(argument: Command['registeredArguments'][number]): string {
  const name = argument.name() + (argument.variadic ? '...' : '');
  return argument.required ? `<${name}>` : `[${name}]`;
}

function optionItems(command: Command): string[] {
  const help = command.createHelp();
  const options = command.options.filter(({ hidden }) => !hidden);
  return options.map((option) => itemOf(option.flags, help.optionDescription(option)));
}

function itemOf(term: string, description: string): string {
  return `- \`${term}\`: ${escapeText(description.replace('see below', 'see `--help`'))}`;
}
