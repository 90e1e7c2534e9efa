/** What the package reads from a session, and keeps in it. */
import type { SessionData } from 'express-session';
import { userIdOf } from './core/options.ts';
import type { Login } from './core/records.ts';
import type { LoginsOptions } from './options.ts';

export type Data = SessionData & Record<string, unknown>;

export interface State {
  /** The device's own login, followed by any impersonations. All of their records must exist. */
  readonly chain: readonly Login[];
  /** The session's TTL, as the records know it. */
  readonly ttlMs: number;
  readonly authenticatedMs: number;
}

const FIELD_PREFIX = 'holdfast:';

export const anonymous: State = { chain: [], ttlMs: 0, authenticatedMs: 0 };

/** The session's field for the state. It includes the prefix, so that several guards can share a session. */
export function fieldOf({ prefix }: LoginsOptions): string {
  return FIELD_PREFIX + prefix;
}

/** @throws if the session has a user whose ID is invalid */
export function userOf(session: object | undefined, { user }: LoginsOptions): string | undefined {
  const id = session && user(session as SessionData);
  return id === undefined || id === null || id === false || id === '' ? undefined : userIdOf(id);
}

/** The fields of a session that the option `user` reads, at every level, such as `passport` and `passport.user`. */
export function userFieldsOf(session: object, { user }: LoginsOptions): Set<string> {
  const read = new Set<string>();
  // A proxy of a frozen object could not return proxies, so the target is a copy.
  const watched = (object: object, path: string): object =>
    new Proxy(
      { ...object },
      {
        get(_, name) {
          const [field, value] = [path + String(name), Reflect.get(object, name)];
          read.add(field);
          return value?.constructor === Object ? watched(value, `${field}.`) : value;
        },
      },
    );
  user(watched(session, '') as SessionData);
  return read;
}

/** A user whom the stored state does not name has a login from before the package. */
export function stateOf(stored: unknown, user: string): State {
  const state = stored as State | undefined;
  return state?.chain.at(-1)?.user === user ? state : { ...anonymous, chain: [{ user }] };
}

export function logRefusal({ user, secret }: Login, { log = console.warn }: LoginsOptions): void {
  const reason = secret === undefined ? 'it is from before the package was installed' : 'it has ended or expired';
  log(`Holdfast logins: refused a login of user ${JSON.stringify(user)}: ${reason}`);
}
