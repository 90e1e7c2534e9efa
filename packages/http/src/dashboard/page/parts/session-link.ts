import { locate } from '../feeds/keys.ts';
import { shortened, visible } from '../markup/text.ts';
import type { Child } from '../markup/vnode.ts';
import { link, searchTarget, sessionTarget } from '../pages/address.ts';

/** Undefined for database 0, which most applications use. */
export function databaseLabel(id: string): string | undefined {
  const { db } = locate(id);
  return db === 0 ? undefined : `Redis database ${db}`;
}

/** A table cell that leads to a session. */
export function sessionLink(id: string): { readonly shown: Child; readonly below: string | undefined } {
  return { shown: link(sessionTarget(id), { class: 'id' }, shortened(locate(id).key)), below: databaseLabel(id) };
}

export function userLink(user: string): Child {
  return link(searchTarget('sessions', { user }), {}, visible(user));
}
