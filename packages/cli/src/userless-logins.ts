/** Tells whether keys without a user may be logins, in an application that has no login package. */
import { toJson } from '@holdfast/api-json';
import { Selection } from '@holdfast/client/internal';
import { decodeStored, type ListItem, locate, packageField, sessionsPrefixOf } from '@holdfast/protocol';
import type { Deletion } from './empty-deletion.ts';
import { definedOf } from './parse.ts';
import { isMarker, userField, VALUE_BYTES_MAX, valuesAt } from './policies/session-groups.ts';

const GROUPS_MAX = 16;
/** How JSON and PHP's serializations begin. Any other value may be encoded or encrypted. */
const readableStart = /^(\{|(s:\d+:")?a:\d+:\{|\w+\|[abdisO]:)/;

/**
 * A key counts if it looks like a session, and its value does not show that it is a visitor's. This reads the metadata of
 * all selected keys, and the values of those that look like sessions without a user, until it finds one.
 * @param known keys that show how the sessions with a user are named
 * @param isIgnored keys that another check covers
 */
export async function hasUserlessLogin(
  { client, filter: { user = '', prefix }, db }: Deletion,
  known: readonly ListItem[],
  isIgnored: (item: ListItem) => boolean,
): Promise<boolean> {
  const starts = new Set(known.flatMap(({ id, metadata }) => (metadata.user === null ? [] : startOf(id))));
  const groupOf = (item: ListItem): string | undefined => {
    if (item.metadata.user !== null || locate(item.id).db === null || isMarker(item) || isIgnored(item))
      return undefined;
    const start = startOf(item.id);
    // If no session has a user, nothing shows which keys are sessions.
    return sessionsPrefixOf(item.id) ?? (starts.size === 0 || starts.has(start) ? start : undefined);
  };
  const groups = new Set<string>();
  for await (const candidate of new Selection(client, definedOf({ prefix }), db).items()) {
    const group = groupOf(candidate);
    if (group === undefined) continue;
    if (candidate.metadata.sizeBytes > VALUE_BYTES_MAX) return true;
    if (groups.has(group)) continue;
    if (groups.add(group).size > GROUPS_MAX) return true;
    for await (const item of valuesAt(client, group))
      if (groupOf(item) === group && mayBeLogin(item, user)) return true;
  }
  return false;
}

function startOf(id: string): string {
  return id.slice(0, id.lastIndexOf(':') + 1);
}

function mayBeLogin({ data }: ListItem, user: string): boolean {
  const value = data === null ? '' : decodeStored(data);
  const text =
    typeof value === 'string'
      ? value
      : value instanceof Uint8Array
        ? Buffer.from(value).toString()
        : JSON.stringify(toJson(value));
  // A package's session is worthless without its record.
  if (packageField.test(text)) return false;
  const mentions = [JSON.stringify(user), `:${user},`, `:${user}}`, `i:${user};`];
  return !readableStart.test(text) || userField.test(text) || mentions.some((each) => text.includes(each));
}
