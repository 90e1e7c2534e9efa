/** What a session's ID and tags tell about it. */

/** The ID of a key outside Redis database 0 begins with this character, the database's number and a colon. */
const DATABASE_SIGN = '\u0010';
const DEVICE_TAG = 'device:';
const recordKinds = { d: 'device', i: 'impersonation', t: 'transition' } as const;

interface LoginRecord {
  readonly kind: (typeof recordKinds)[keyof typeof recordKinds];
  /** The application's key prefix. */
  readonly application: string;
  /** The start of the IDs of all its login records. */
  readonly idPrefix: string;
}

/** Splits an ID into its database and the key as its application knows it. */
export function locate(id: string): { readonly db: number; readonly key: string } {
  const number = id.startsWith(DATABASE_SIGN) ? /^.(\d{1,2}):/.exec(id) : null;
  return number === null ? { db: 0, key: id } : { db: Number(number[1]), key: id.slice(number[0].length) };
}

export function idIn(db: number, key: string): string {
  return db === 0 ? key : `${DATABASE_SIGN}${db}:${key}`;
}

/** Whether this is a record of an import's progress, which belongs to no database. */
export function isInternal(id: string): boolean {
  return locate(id).key.startsWith(DATABASE_SIGN);
}

export function loginRecordOf(id: string): LoginRecord | undefined {
  const [, start, letter] = /^(.*)login:([dit])[0-9a-f]{31}$/s.exec(id) ?? [];
  if (start === undefined) return undefined;
  const kind = recordKinds[letter as keyof typeof recordKinds];
  return { kind, application: locate(start).key, idPrefix: `${start}login:` };
}

export function deviceIn(tags: readonly string[]): string | undefined {
  return tags.find((tag) => tag.startsWith(DEVICE_TAG))?.slice(DEVICE_TAG.length);
}

/** Omits the device, and the tags with which an import tracks its keys. */
export function ownTags(tags: readonly string[]): readonly string[] {
  return tags.filter((tag) => !/^(device|redis-import|loaded):/.test(tag));
}
