import { type Child, vnode } from '../markup/vnode.ts';
import { sessionAddress } from '../pages/address.ts';

/** The ID of a key outside Redis database 0 begins with this character, the database's number and a colon. */
const DATABASE_SIGN = '\u0010';

/** Splits an ID into the key as its application knows it, and a label for its database unless that is 0. */
export function keyOf(id: string): { readonly key: string; readonly database: string | undefined } {
  const number = id.startsWith(DATABASE_SIGN) ? /^.(\d{1,2}):/.exec(id) : null;
  if (number === null) return { key: id, database: undefined };
  return { key: id.slice(number[0].length), database: `Redis database ${number[1]}` };
}

/** A table cell that leads to a session. */
export function sessionLink(id: string): { readonly shown: Child; readonly below: string | undefined } {
  const { key, database } = keyOf(id);
  return { shown: vnode('a', { class: 'id', href: sessionAddress(id) }, key), below: database };
}
