/** Refuses a deletion by user that would log different people out, and offers a command for each of them. */
import { type Application, recordsPrefixOf } from '@holdfast/protocol';
import type { Command } from 'commander';
import { shellWord } from './command-name.ts';
import { usageError } from './parse.ts';

const CHOICES_MAX = 20;

/** An option as it was typed. */
export type TypedOption = readonly [flag: string, value: string | undefined];

/** The array fills while the command parses its arguments. Parsed values could not be printed again. */
export function typedOptionsOf(command: Command): readonly TypedOption[] {
  const typed: TypedOption[] = [];
  for (const option of command.options)
    command.on(`option:${option.name()}`, (value?: string) => typed.push([`--${option.name()}`, value]));
  return typed;
}

/** @param prefix the given key prefix, which no choice widens */
export function severalApplications(
  applications: readonly Application[],
  prefix: string,
  typed: readonly TypedOption[],
): Error {
  const commandOf = (options: readonly TypedOption[]): string =>
    ['holdfast delete', ...options.flat().flatMap((word) => (word === undefined ? [] : shellWord(word)))].join(' ');
  const others = typed.filter(([flag]) => flag !== '--db' && flag !== '--prefix');
  const choices = applications.slice(0, CHOICES_MAX).map((application) =>
    prefixesOf(application, applications, prefix)
      .map((each) =>
        commandOf([...others, ['--db', `${application.db}`], ...(each ? [['--prefix', each] as const] : [])]),
      )
      .join('; '),
  );
  const more = applications.length > CHOICES_MAX ? ` holdfast list --user shows the keys of the others.` : '';
  const error = usageError(
    `nothing was deleted, because this user ID has logins in ${applications.length} applications or tenants, and can be a different person in each`,
    `choose one, or add --all to log them all out.${more}`.replace(/\.$/, ''),
  );
  return Object.assign(error, { commands: [...choices, commandOf([...typed, ['--all', undefined]])] });
}

/** An application's prefix also covers its tenants. Then only the prefixes of its own records leave them out. */
function prefixesOf(application: Application, all: readonly Application[], given: string): readonly string[] {
  const prefix = application.prefix.startsWith(given) ? application.prefix : given;
  const coversOthers = all.some(
    (other) =>
      other !== application && other.db === application.db && other.guards.some((guard) => guard.startsWith(prefix)),
  );
  return coversOthers ? application.guards.map(recordsPrefixOf) : [prefix];
}
