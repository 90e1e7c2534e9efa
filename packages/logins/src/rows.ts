/** Turns a user's records into the rows of a list of devices. */
import {
  decodeStored,
  isUnusedTransition,
  type ListItem,
  type LoginKey,
  type LoginState,
  loginKeyOf,
  loginStateOf,
} from '@holdfast/protocol';

/** As many characters as the login packages keep of a header. */
const ORIGIN_CHARACTERS_MAX = 256;

/** What a login record's value says about the login. */
export interface Origin {
  readonly agent: string | null;
  readonly address: string | null;
}

export interface LoginRecord extends ListItem, Origin {
  readonly key: LoginKey;
  readonly state: LoginState | undefined;
}

/** One device, or all pending or machine logins of one origin. Its newest record comes first. */
export type Row<T> = readonly [T, ...T[]];

/**
 * Joins the records that have the same group. The newest row comes first.
 * @param groupOf returns undefined for a record that has its own row
 */
export function fold<T extends Pick<ListItem, 'id' | 'metadata'>>(
  records: readonly T[],
  groupOf: (record: T) => string | undefined,
): Row<T>[] {
  const rows = new Map<string | T, [T, ...T[]]>();
  const byAge = (left: T, right: T): number =>
    right.metadata.createdAt - left.metadata.createdAt || (left.id < right.id ? 1 : -1);
  for (const record of [...records].sort(byAge)) {
    const group = groupOf(record) ?? record;
    if (rows.get(group)?.push(record) === undefined) rows.set(group, [record]);
  }
  return [...rows.values()];
}

/**
 * The rows of the login records among these keys, the oldest first.
 * @param ownIds the records of the calling request, each of which has its own row
 */
export function rowsOf(items: readonly ListItem[], ownIds: readonly string[]): Row<LoginRecord>[] {
  const records = items.flatMap((item) => {
    const key = loginKeyOf(item.id);
    return key ? { ...item, ...originIn(item.data), key, state: loginStateOf(item.id, item.metadata.tags) } : [];
  });
  const groupOf = ({ id, state, agent, address }: LoginRecord): string | undefined =>
    state === undefined || ownIds.includes(id) ? undefined : JSON.stringify([state, agent, address]);
  return fold(records, groupOf).reverse();
}

/** The transition gives every account a record, even one that nobody is logged in to. */
export function isListed([{ id, metadata }]: Row<LoginRecord>, ownIds: readonly string[]): boolean {
  return ownIds.includes(id) || !isUnusedTransition(id, metadata.createdAt, metadata.lastAccessedAt);
}

export function originIn(data: Uint8Array | null): Origin {
  const textIn = (field: unknown): string | null =>
    typeof field === 'string' && field !== ''
      ? [...field.slice(0, 2 * ORIGIN_CHARACTERS_MAX)].slice(0, ORIGIN_CHARACTERS_MAX).join('')
      : null;
  try {
    const value = data === null ? '{}' : decodeStored(data);
    const { agent, address } = JSON.parse(
      value instanceof Uint8Array ? new TextDecoder().decode(value) : String(value),
    );
    return { agent: textIn(agent), address: textIn(address) };
  } catch {
    // An application may store any value under such a key.
    return { agent: null, address: null };
  }
}
