/** The command line of a stress test. A mistake ends the process with 2. */
import { parseArgs } from 'node:util';

function refuse(problem: string): never {
  console.error(`error: ${problem}`);
  process.exit(2);
}

/**
 * @param defaults of the options that take a positive integer
 * @param lists the options that take names, for `chosen`
 */
export function integerOptions<Integer extends string, List extends string = never>(
  defaults: Readonly<Record<Integer, number>>,
  lists: readonly List[] = [],
  args: string[] = process.argv.slice(2),
): Record<Integer, number> & Partial<Record<List, string>> {
  const names = [...Object.keys(defaults), ...lists];
  const options = Object.fromEntries(names.map((name) => [name, { type: 'string' } as const]));
  const { values, positionals } = parseArgs({ args, options, strict: false });
  const isKnown = ([name, value]: [string, unknown]) => names.includes(name) && typeof value === 'string';
  if (positionals.length > 0 || !Object.entries(values).every(isKnown))
    refuse(`the options are --${names.join(', --')}, each with a value`);
  const integers = Object.entries(defaults).map(([name, otherwise]) => {
    const value = Number(values[name] ?? otherwise);
    return [name, Number.isSafeInteger(value) && value > 0 ? value : refuse(`--${name} takes a positive integer`)];
  });
  return { ...values, ...Object.fromEntries(integers) };
}

/** The entries of `all` that an option's comma-separated list names. Without one, all of them. */
export function chosen<T>(option: string, list: string | undefined, all: Readonly<Record<string, T>>): [string, T][] {
  const names = list?.split(',') ?? Object.keys(all);
  if (!names.every((name) => Object.hasOwn(all, name))) refuse(`--${option} takes ${Object.keys(all).join(', ')}`);
  return names.map((name) => [name, all[name] as T]);
}
