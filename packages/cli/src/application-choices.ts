/** Refuses a deletion by user that would log different people out, and offers a command for each of them. */
import type { Selection } from '@holdfast/client/internal';
import {
  type Application,
  isPersonalPrefix,
  locate,
  loginKeyOf,
  prefixOfSession,
  recordsPrefixOf,
} from '@holdfast/protocol';
import type { Command } from 'commander';
import { shellWord } from './command-name.ts';
import { usageError } from './parse.ts';

const CHOICES_MAX = 20;
/** A personal prefix has only a hash of the name, so the choices do not show who is who. */
const BY_NAME = ' In Spring, each name with this ID counts as one, so give --user the name, and then any former name.';

/** An option as it was typed. */
export type TypedOption = readonly [flag: string, value: string | undefined];

/** The array fills while the command parses its arguments. Parsed values could not be printed again. */
export function typedOptionsOf(command: Command): readonly TypedOption[] {
  const typed: TypedOption[] = [];
  for (const option of command.options)
    command.on(`option:${option.name()}`, (value?: string) => typed.push([`--${option.name()}`, value]));
  return typed;
}

/** No choice widens the selection's prefix. */
export async function severalApplications(
  selection: Selection,
  applications: readonly Application[],
  typed: readonly TypedOption[],
): Promise<Error> {
  const sessionIds: string[] = [];
  for await (const { id } of selection.items()) if (loginKeyOf(id) === undefined) sessionIds.push(id);
  const commandOf = (options: readonly TypedOption[]): string =>
    ['holdfast delete', ...options.flat().flatMap((word) => (word === undefined ? [] : shellWord(word)))].join(' ');
  const others = typed.filter(([flag]) => flag !== '--db' && flag !== '--prefix');
  const choices = applications.slice(0, CHOICES_MAX).map((application) =>
    prefixesOf(application, applications, sessionIds, selection.keyPrefix)
      .map((each) =>
        commandOf([...others, ['--db', `${application.db}`], ...(each ? [['--prefix', each] as const] : [])]),
      )
      .join('; '),
  );
  const more = applications.length > CHOICES_MAX ? ` holdfast list --user shows the keys of the others.` : '';
  const byName = applications.some(({ guards }) => guards.some(isPersonalPrefix)) ? BY_NAME : '';
  const error = usageError(
    `nothing was deleted, because this user ID has logins in ${applications.length} applications, tenants or kinds of users, and can be a different person in each`,
    `choose one, or add --all to log them all out.${byName}${more}`.replace(/\.$/, ''),
  );
  return Object.assign(error, { commands: [...choices, commandOf([...typed, ['--all', undefined]])] });
}

/** The key prefixes that select an application and no other. Its own prefix may also cover its tenants, or be empty. */
function prefixesOf(
  application: Application,
  all: readonly Application[],
  sessionIds: readonly string[],
  given: string,
): readonly string[] {
  const startsOf = ({ guards, sessionPrefixes }: Application) => [...guards.map(recordsPrefixOf), ...sessionPrefixes];
  const foreign = all.filter((other) => other !== application && other.db === application.db).flatMap(startsOf);
  const narrowed = (prefix: string): string => (prefix.startsWith(given) ? prefix : given);
  const isOwn = (prefix: string): boolean => !foreign.some((start) => start.startsWith(prefix));
  if (isOwn(narrowed(application.prefix))) return [narrowed(application.prefix)];
  // If another application's prefix continues that of a session, the first characters of its ID tell them apart.
  const ofSessions = sessionIds.map(locate).flatMap(({ db, key }) => {
    let prefix = prefixOfSession(key);
    if (db !== application.db || !application.sessionPrefixes.includes(prefix)) return [];
    for (const character of key.slice(prefix.length)) if (!isOwn(prefix)) prefix += character;
    return prefix;
  });
  return [...new Set([...application.guards.map(recordsPrefixOf), ...ofSessions].map(narrowed))];
}
