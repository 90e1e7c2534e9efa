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

/** A command or subcommand, with its groups and the flags that belong to none of them. */
interface Entry {
  readonly path: string;
  readonly command: Command;
  readonly groups: readonly Group[];
  readonly options: readonly string[];
}

/** Most commands have this group, so the page names the exceptions instead of linking to it. */
const commonHeading = 'Common flags';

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
    { heading: commonHeading, items: common },
    { heading: 'Conditions', items: sharedBy('delete', 'list', 'count') },
    { heading: 'Server flags', items: sharedBy('start', 'proxy') },
    { heading: 'Limit flags', items: sharedBy('store', 'set-user').filter((item) => !write.includes(item)) },
    { heading: 'Migration flags', items: sharedBy('import', 'export') },
  ];
  const entries = [...commands].flatMap(([name, command]) => entriesOf(name, command, groups));
  const shared = repeatedItems(entries.flatMap(({ options }) => options));
  const exceptions = entries
    .filter((entry) => entry.command.commands.length === 0 && !entry.groups.some(isCommon))
    .map(({ path }) => `\`${path}\``);
  const scope = `Every command takes these flags, except ${exceptions.slice(0, -1).join(', ')} and ${exceptions.at(-1)}.`;
  const sections = [
    ...groups.map(
      (group) => `## ${group.heading}\n\n${isCommon(group) ? `${scope}\n\n` : ''}${group.items.join('\n')}`,
    ),
    `## Shared flags\n\n${shared.join('\n')}`,
    ...entries.map((entry) => sectionOf(entry, shared)),
  ];
  return `# Commands and flags

${generatedNotice}

Every command accepts \`--version\`, and \`--help\`, which adds examples. [Command line](command-line.md) explains input and output.

${sections.join('\n\n')}
`;
}

/** Returns the entry of the command, followed by those of its subcommands. */
function entriesOf(path: string, command: Command, allGroups: readonly Group[]): Entry[] {
  const allOptions = optionItems(command);
  const groups = allGroups.filter(({ items }) => items.every((item) => allOptions.includes(item)));
  const options = allOptions.filter((item) => !groups.some((group) => group.items.includes(item)));
  return [
    { path, command, groups, options },
    ...command.commands.flatMap((subcommand) => entriesOf(`${path} ${subcommand.name()}`, subcommand, allGroups)),
  ];
}

/** Returns the items that occur more than once, sorted. A flag with several such texts gets only its most frequent one. */
function repeatedItems(items: readonly string[]): string[] {
  const count = (item: string): number => items.filter((other) => other === item).length;
  const repeated = items.filter((item) => count(item) > 1).sort((a, b) => count(a) - count(b));
  return [...new Map(repeated.map((item) => [flagOf(item), item])).values()].sort();
}

function sectionOf({ path, command, groups, options }: Entry, shared: readonly string[]): string {
  const help = command.createHelp();
  const items = [
    ...help.visibleArguments(command).map((argument) => itemOf(usageOf(argument), help.argumentDescription(argument))),
    ...options.filter((item) => !shared.includes(item)),
  ];
  const links = [
    ...groups
      .filter((group) => !isCommon(group))
      .map(({ heading }) => `[${heading}](#${heading.toLowerCase().replace(' ', '-')})`),
    ...options.filter((item) => shared.includes(item)).map((item) => `[\`${flagOf(item)}\`](#shared-flags)`),
  ];
  if (links.length > 0) items.push(`- ${links.join(', ')}`);
  const [prose = '', indented] = command.description().split(/\n\n( {2}.*)/s);
  const paragraphs = [
    `## ${path}`,
    escapeText(prose).replace(/(?=.{131})(.{1,130}) (?=[A-Za-z])/g, '$1\n'),
    indented === undefined ? '' : `\`\`\`text\n${indented.replace(/^ {2}/gm, '')}\n\`\`\``,
    items.join('\n'),
  ];
  return paragraphs.filter((text) => text !== '').join('\n\n');
}

function isCommon({ heading }: Group): boolean {
  return heading === commonHeading;
}

function flagOf(item: string): string {
  return /--[\w-]+/.exec(item)?.[0] ?? item;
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
