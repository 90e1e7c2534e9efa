/**
 * Empties the session of an impersonation that ends without a return. The application may keep the administrator's ID there, and its way
 * back would then look like a fresh login, even after the administrator's deletion.
 */
import type { LoginsOptions } from './options.ts';
import { userFieldsOf } from './session-state.ts';

/** The fields of a session as JSON. */
export type Snapshot = ReadonlyMap<string, string | undefined>;

/** express-session's own field, and the messages of connect-flash and Passport. */
const keptFields = ['cookie', 'flash', 'messages'];

export function snapshotOf(session: object): Snapshot {
  const fields = Object.entries(session).filter(([name]) => !keptFields.includes(name));
  return new Map(fields.map(([name, value]) => [name, JSON.stringify(value)]));
}

/** Keeps only the fields that the request has added. */
export function emptyAfterLogout(session: Record<string, unknown>, before: Snapshot): void {
  for (const name of before.keys()) delete session[name];
}

/** Also keeps the fields that the request has changed, and those that name the new user. */
export function emptyAfterLogin(session: Record<string, unknown>, before: Snapshot, options: LoginsOptions): void {
  const read = userFieldsOf(session, options);
  for (const [name, json] of before) {
    if (!read.has(name) && JSON.stringify(session[name]) === json) delete session[name];
  }
}
