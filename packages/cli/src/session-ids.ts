/** Session IDs as users type and see them. An ID outside database 0 begins with a control character and its database. */
import {
  BYTES_SIGN,
  DATABASE_SIGN,
  DATABASES_MAX,
  databaseOf,
  isInOtherDatabase,
  locate,
  prefixOf,
} from '@holdfast/protocol';
import { Option } from 'commander';
import { escapeCell, printable, unescapeCell } from './format.ts';
import { type Cell, text } from './output.ts';
import { integerOption, usageError } from './parse.ts';

export interface DatabaseOptions {
  readonly db?: number;
}

const printedDatabase = /^\\u0010(?=(?:[1-9]|1[0-5]):)/;
/** Random IDs can begin with a sign. These call no function in a spreadsheet, and an escape would not survive `xargs`. */
const harmlessId = /^[\w+\-@][\w+\-@/=.:]*$/;
const controlLetters: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r' };

export function databaseOption(description = 'Redis database of the key (default 0)'): Option {
  return new Option('--db <n>', description).argParser(integerOption('--db', 0, DATABASES_MAX - 1));
}

/** Also takes a user as a table prints it. */
export function userOption(description: string, flags = '--user <user>'): Option {
  return new Option(flags, description).argParser(unescapeCell);
}

/**
 * The ID that an argument names: a key in the database `db`, or an ID as `idCell` prints it. With `--db 0`, a key
 * names no other database, even if it looks like a printed ID.
 * @throws {RequestError} VALIDATION
 */
export function idOf(given: string, { db }: DatabaseOptions): string {
  // An empty ID stays empty, so that it is refused.
  if (given === '') return given;
  const id = db === 0 ? given : given.replace(printedDatabase, DATABASE_SIGN);
  if (db !== undefined && isInOtherDatabase(id) && databaseOf(id) !== db)
    throw usageError(`the id names another database than --db ${db}`, 'omit --db, or specify only the key');
  const { db: named, key } = locate(id);
  return prefixOf(db ?? named ?? 0) + (key.startsWith(printable(BYTES_SIGN)) ? unescaped(key) : unescapeCell(key));
}

function unescaped(printed: string): string {
  return printed.replace(
    /\\(?:u([0-9a-f]{4})|([tnr]))/g,
    (_, code: string, letter: string) => controlLetters[letter] ?? String.fromCharCode(Number.parseInt(code, 16)),
  );
}

/** With `--db`, shows only the key. A binary key has its backslashes escaped too, so that `idOf` can read it. */
export function idCell(id: string, { db }: DatabaseOptions = {}): Cell {
  const { key } = locate(id);
  const shown = db === undefined ? id : key;
  if (harmlessId.test(shown)) return { human: shown, plain: shown };
  if (!key.startsWith(BYTES_SIGN)) return text(shown);
  const human = printable(shown.replaceAll('\\', '\\u005c'));
  return { human, plain: escapeCell(human) };
}
