import { invalid } from '@holdfast/protocol';
import { describeValue } from './check-options.ts';

/** Identifies a session's user. Non-string values, such as numbers and database ids, are converted to strings. */
export type UserName = string | number | bigint | { toString(): string };

/** Returns undefined for null, undefined, '' and false. @throws {RequestError} VALIDATION for an unusable name */
export function userNameOf(user: unknown): string | undefined {
  if (user === undefined || user === null || user === '' || user === false) return undefined;
  const name = typeof user === 'function' || user === true ? '' : String(user);
  if (name !== '' && !name.startsWith('[object ') && name !== 'NaN') return name;
  throw invalid(
    `the user of the session is ${describeValue(user)}`,
    'the user function must synchronously return a string or a number',
  );
}
