/**
 * The keys and tags of login records, which the frameworks' packages keep for each login. Lists and the history of ended
 * sessions carry tags, but no values, so a record has its device and its state in tags.
 *
 * The dashboard's script includes this file, so it imports nothing.
 */

/** The device's label follows. */
export const DEVICE_TAG = 'device:';
/** The user's limit follows, if there is one. */
export const PENDING_TAG = 'pending:';
export const MACHINE_TAG = 'machine';
/** An IP address follows. A record has a tag for each of its last addresses, the newest first. */
export const ADDRESS_TAG = 'address:';
/** The log time at which a check last added an address follows, in milliseconds. */
export const ADDRESS_TIME_TAG = 'address-time:';

/** A letter and 31 digits end a record's key, and identify its device. */
export const DEVICE_ID_LENGTH = 32;

const MARKER_NAME = 'transition';
const MARKER_BYTES_MAX = 32;
const recordKinds = { d: 'device', i: 'impersonation', k: 'token', t: 'transition' } as const;
const pendingTagPattern = /^pending:([1-9]\d{0,3})?$/;

/** The parts of a login record's ID or key. */
export interface LoginKey {
  readonly kind: (typeof recordKinds)[keyof typeof recordKinds];
  /** The application's prefix. In an ID, it includes the database. */
  readonly applicationPrefix: string;
  /** The start that all of the application's login records share. */
  readonly recordsPrefix: string;
  /** The start that the application's records of this kind share. */
  readonly kindPrefix: string;
}

/** `pending`: the login has not come back yet. `machine`: it never counts as a device. */
export type LoginState = 'pending' | 'machine';

/** The start that all of an application's login records share. */
export function recordsPrefixOf(applicationPrefix: string): string {
  return `${applicationPrefix}login:`;
}

/** The start that an application's transition records share. */
export function transitionsPrefixOf(applicationPrefix: string): string {
  return `${recordsPrefixOf(applicationPrefix)}t`;
}

/** Whether this prefix belongs to one user, as do those of Spring's second records. It has no transition. */
export function isPersonalPrefix(applicationPrefix: string): boolean {
  return /:[0-9a-f]{31}:$/.test(applicationPrefix);
}

/** The key whose existence closes an application's transition. */
export function markerOf(applicationPrefix: string): string {
  return applicationPrefix + MARKER_NAME;
}

/**
 * Whether FLUSHDB keeps a key, because frameworks send it to clear their caches: a login record, or a transition's marker.
 * Packages write a marker with a plain SET, so only its value tells it from a cached item with a similar name.
 * @param value returns the value of a string, and is called only if the name fits a marker
 */
export function survivesFlushdb(id: string, user: string | null, value: () => Uint8Array | undefined): boolean {
  if (user !== null) return loginKeyOf(id) !== undefined;
  if (!mayBeMarker(id)) return false;
  const text = String.fromCharCode(...(value()?.subarray(0, MARKER_BYTES_MAX) ?? []));
  return /^\d{4}-\d\d-\d\dT[\d:.+Z-]{9,20}$/.test(text) || (text === '1' && id.endsWith(`:${MARKER_NAME}`));
}

export function mayBeMarker(id: string, sizeBytes = 0): boolean {
  return sizeBytes <= MARKER_BYTES_MAX && id.endsWith(MARKER_NAME);
}

/** Undefined if this is not the ID or key of a login record. */
export function loginKeyOf(id: string): LoginKey | undefined {
  const [, applicationPrefix, letter] = /^(.*)login:([dikt])[0-9a-f]{31}$/s.exec(id) ?? [];
  if (applicationPrefix === undefined) return undefined;
  const recordsPrefix = recordsPrefixOf(applicationPrefix);
  const kind = recordKinds[letter as keyof typeof recordKinds];
  return { kind, applicationPrefix, recordsPrefix, kindPrefix: recordsPrefix + letter };
}

/** The label of a session's device. */
export function deviceIn(tags: readonly string[]): string | undefined {
  return tags.find((tag) => tag.startsWith(DEVICE_TAG))?.slice(DEVICE_TAG.length);
}

/** The addresses from which a login was last used, the newest first. */
export function addressesIn(tags: readonly string[]): string[] {
  return tags.flatMap((tag) => (tag.startsWith(ADDRESS_TAG) ? tag.slice(ADDRESS_TAG.length) : []));
}

/** Undefined for a device, and for any other key, whose tags are its application's own. */
export function loginStateOf(id: string, tags: readonly string[]): LoginState | undefined {
  const tag = tags.find(isStateTag);
  if (tag === undefined || loginKeyOf(id)?.kind !== 'device') return undefined;
  return tag === MACHINE_TAG ? 'machine' : 'pending';
}

export function isStateTag(tag: string): boolean {
  return tag === MACHINE_TAG || pendingTagPattern.test(tag);
}

/** The limit that applies when a pending login comes back. */
export function pendingLimitIn(tags: readonly string[]): number | undefined {
  const limit = tags.map((tag) => pendingTagPattern.exec(tag)?.[1]).find((digits) => digits !== undefined);
  return limit === undefined ? undefined : Number(limit);
}
