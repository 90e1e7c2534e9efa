/**
 * What keys and their metadata reveal about logins, for the tools that count users and warn of missed logins.
 *
 * The dashboard's script includes this file, so it imports only files that import nothing.
 */
import { loginKeyOf } from './login-records.ts';

const SESSION_ID_LENGTH_MAX = 256;
/** The word "session", or the prefix of Symfony, Rack or Laravel's cache, whose rate limiters have no capitals. */
const sessionWord = /(?<![a-z])sess|Sess|SESS|sf_s|(?<![^:])2::|cache[_-]?:?(?=(?![\da-f]{40})[a-zA-Z\d]{40}$)/;

/**
 * If this looks like the ID of a web framework's session, returns the start that it shares with the other sessions of
 * its application. That start contains no secret.
 */
export function sessionsPrefixOf(id: string): string | undefined {
  const word = id.length > SESSION_ID_LENGTH_MAX ? null : sessionWord.exec(id);
  if (word === null) return undefined;
  const end = word.index + word[0].length;
  return /[\w-]{20}$/.test(id.slice(end)) ? id.slice(0, end) : undefined;
}

/** The transition creates a record for every account, which shows a login only once it has been used. */
export function isUnusedTransition(id: string, createdAt: number, lastAccessedAt: number): boolean {
  return lastAccessedAt <= createdAt && loginKeyOf(id)?.kind === 'transition';
}
