/** What a session's ID and tags tell about it. */
import { ADDRESS_TIME_TAG, DEVICE_TAG, loginKeyOf } from '@holdfast/protocol/login-records';

/** The ID of a key outside Redis database 0 begins with this character, the database's number and a colon. */
const DATABASE_SIGN = '\u0010';

interface LoginRecord {
  /** The start of the IDs of all its application's login records. */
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
  const key = loginKeyOf(id);
  return key && { idPrefix: key.recordsPrefix };
}

/** Omits the device, the time of its last new address, and the tags with which an import tracks its keys. */
export function ownTags(tags: readonly string[]): readonly string[] {
  return tags.filter(
    (tag) => !tag.startsWith(DEVICE_TAG) && !tag.startsWith(ADDRESS_TIME_TAG) && !/^(redis-import|loaded):/.test(tag),
  );
}
