/** A list cursor is a checksum and the ID of the page's last item. Callers abbreviate long IDs. */
import { invalid, type ListFilter, type Narrowed, prefixOf } from '@holdfast/protocol';
import { finish, murmur3 } from '@holdfast/tables';
import { textOf, utf8, utf8Copy } from '../bytes.ts';

/**
 * The checksum keeps a cursor from being used with another filter or cluster by mistake. It need not be secure, because
 * a cursor only says where to continue within the filter's own range.
 */

export function encodeCursor(id: string, filter: ListFilter, secret: string): string {
  return checkOf(id, filter, secret) + Buffer.from(utf8Copy(id)).toString('hex');
}

/** @throws {RequestError} VALIDATION */
export function decodeCursor(cursor: string, filter: ListFilter, secret: string): string {
  const id = idOf(cursor);
  if (id !== undefined && cursor.slice(0, 16) === checkOf(id, filter, secret)) return id;
  throw invalid(
    'the cursor is not valid for this query',
    "use the previous page's cursor with the same filters, or omit the cursor to start again",
  );
}

function idOf(cursor: string): string | undefined {
  if (!/^[0-9a-f]{16}(?:[0-9a-f]{2})+$/.test(cursor)) return undefined;
  try {
    return textOf(Buffer.from(cursor.slice(16), 'hex'));
  } catch {
    return undefined;
  }
}

function checkOf(id: string, filter: Narrowed<ListFilter>, secret: string): string {
  const { scope } = filter;
  const conditions = Object.entries(
    scope?.prefix ? { ...filter, scope: undefined, prefix: prefixOf(scope.db) + scope.prefix } : filter,
  )
    .filter(([, value]) => value !== undefined)
    // A scope is hashed as the previous release narrows a filter, so that a cursor stays valid through an upgrade.
    .map(([name, value]): [string, unknown] => (name === 'scope' ? ['excludedPrefix', '\u0010'] : [name, value]))
    .sort(([left], [right]) => (left < right ? -1 : 1));
  const { bytes, length } = utf8(JSON.stringify([secret, conditions, id]));
  const lane1 = murmur3(bytes, length, 0x2545f491);
  const lane2 = finish(murmur3(bytes, length, lane1) ^ lane1);
  return lane1.toString(16).padStart(8, '0') + lane2.toString(16).padStart(8, '0');
}
