/**
 * What keys and their metadata reveal about logins, for the tools that count users and warn of missed logins.
 *
 * The dashboard's script includes this file, so it imports only files that import nothing.
 */
import { DEVICE_ID_LENGTH, loginKeyOf } from './login-records.ts';

const SESSION_ID_LENGTH_MAX = 256;
/** The word "session", or the prefix of Symfony, Rack or Laravel's cache, whose rate limiters have no capitals. */
const sessionWord = /(?<![a-z])sess|Sess|SESS|sf_s|(?<![^:])2::|cache[_-]?:?(?=(?![\da-f]{40})[a-zA-Z\d]{40}$)/;
/** Every package keeps a field with such a name in the session of a user who is logged in. Host names differ. */
export const packageField = /(?<![@/])holdfast(?:_\w|:\S|\.(?:\w+\.)?login)/;

/** A shorter part of a key is taken for a name, unless it is the last. */
const RANDOM_LENGTH_MIN = 16;
/** The forms of the IDs that frameworks and stores generate. */
const USUAL_ID =
  '(?:[\\w-]{32}|[\\w-]{43}|[\\w-]{64}|[A-Za-z\\d]{26}|[A-Za-z\\d]{40}|[a-v\\d]{48}|[\\da-f]{8}(?:-[\\da-f]{4}){4}[\\da-f]{8})$';
/** What can precede an ID after the last colon. The first match counts, so no part of a usual ID passes for a name. */
const namesBeforeId = [
  `^(?=[\\da-f]+$|${USUAL_ID})`,
  `^(?:[a-z][a-z\\d_.-]*?|[A-Z][A-Z\\d_.-]*?|[A-Z][a-z]{2,})[_.-](?=${USUAL_ID})`,
  `^[a-z_.-]{3,}?(?=${USUAL_ID})`,
].map((source) => new RegExp(source));

/** What precedes the random ID in the key of a user's session, such as `sess:` or `shop_`. It may be empty. */
export function prefixOfSession(key: string): string {
  const parts = key.split(':');
  const [id = ''] = parts.splice(parts.findLastIndex((part) => part.length >= RANDOM_LENGTH_MIN));
  const forms = id.length > SESSION_ID_LENGTH_MAX ? [] : namesBeforeId;
  const [name = ''] = forms.flatMap((form) => form.exec(id) ?? []);
  return [...parts, name].join(':');
}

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

/**
 * Counts each user's sessions. Spring's starter can keep a second record of a login, under the principal's ID or an LDAP
 * name in another case, and with the digits of its key reversed. Such a pair counts once, for the user's usual name.
 */
export class UserTally {
  readonly sessionsByUser = new Map<string, number>();
  /** Login records by the digits that their partner would have. */
  readonly #unpaired = new Map<string, { readonly user: string; readonly keyLength: number }>();

  add(id: string, user: string): void {
    this.#count(user, 1);
    if (loginKeyOf(id) === undefined) return;
    const digits = id.slice(1 - DEVICE_ID_LENGTH);
    const partner = this.#unpaired.get(digits);
    if (partner === undefined) {
      const reversed = [...digits].reverse().join('');
      if (reversed !== digits) this.#unpaired.set(reversed, { user, keyLength: id.length });
      return;
    }
    this.#unpaired.delete(digits);
    // The key of an ID's record also names the principal's class.
    const isSecond = id.length === partner.keyLength ? user !== user.toLowerCase() : id.length > partner.keyLength;
    this.#count(isSecond ? user : partner.user, -1);
  }

  #count(user: string, change: number): void {
    const sessions = (this.sessionsByUser.get(user) ?? 0) + change;
    if (sessions === 0) this.sessionsByUser.delete(user);
    else this.sessionsByUser.set(user, sessions);
  }
}
