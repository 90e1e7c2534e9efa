/** Tells whether keys without a user may be logins, in an application that has no login package. */
import { toJson } from '@holdfast/api-json';
import { decodeStored, type ListItem, sessionsPrefixOf } from '@holdfast/protocol';
import type { Deletion } from './empty-deletion.ts';
import { isMarker, packageField, sampleOf, userField, VALUE_BYTES_MAX } from './policies/session-groups.ts';

const GROUPS_MAX = 16;
/** How JSON and PHP's serializations begin. Any other value may be encoded or encrypted. */
const readableStart = /^(\{|(s:\d+:")?a:\d+:\{|\w+\|[abdisO]:)/;

/**
 * A key counts if it looks like a session, and its value does not show that it is a visitor's.
 * @param known keys that show how the sessions with a user are named
 */
export async function hasUserlessLogin(
  { client, filter: { user = '' } }: Deletion,
  items: readonly ListItem[],
  known: readonly ListItem[],
): Promise<boolean> {
  const starts = new Set(known.flatMap(({ id, metadata }) => (metadata.user === null ? [] : startOf(id))));
  const groupOf = (item: ListItem): string | undefined => {
    if (item.metadata.user !== null || isMarker(item)) return undefined;
    const start = startOf(item.id);
    // If no session has a user, nothing shows which keys are sessions.
    return sessionsPrefixOf(item.id) ?? (starts.size === 0 || starts.has(start) ? start : undefined);
  };
  const candidates = items.filter((item) => groupOf(item) !== undefined);
  const groups = new Set(candidates.flatMap((item) => groupOf(item) ?? []));
  if (groups.size > GROUPS_MAX || candidates.some(({ metadata }) => metadata.sizeBytes > VALUE_BYTES_MAX)) return true;
  for (const group of groups) {
    let hasVisitors = false;
    for await (const item of sampleOf(client, group)) {
      if (groupOf(item) !== group) continue;
      if (mayBeLogin(item, user)) return true;
      hasVisitors = true;
    }
    if (!hasVisitors) return true;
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
