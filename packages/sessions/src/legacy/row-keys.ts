/**
 * The engine keys of version 0.1.0, which stored one row per session: u16 area, u8 kind, rest. A session's area is its
 * shard. Data over 1 KiB is in area 0x8000 + shard, and everything else is in area 0xffff.
 */
import type { EngineRange, KeyPart } from '@holdfast/storage';

export type RowRange = Pick<EngineRange, 'from' | 'to'>;

const kinds = {
  session: 1,
  data: 5,
  state: 16,
  client: 17,
  userIndex: 18,
  events: 19,
  staged: 22,
  tombstone: 23,
} as const;
const secretKinds: readonly unknown[] = [kinds.session, kinds.data, kinds.userIndex, kinds.tombstone];
export const PREFIX_BYTES = 3;
export const stateKey = startOf(kinds.state);

/** The key ranges to read. The secondary indexes for scans by expiry, user and tag are derived data, and are skipped. */
export const rowRanges = {
  sessions: { from: Uint8Array.of(0, 0), to: Uint8Array.of(0x80, 0) },
  clients: rangeOf(kinds.client),
  userIndexes: rangeOf(kinds.userIndex),
  events: rangeOf(kinds.events, 3),
  staged: rangeOf(kinds.staged),
  tombstones: rangeOf(kinds.tombstone),
} as const;

export function dataKeyOf(sessionKey: Uint8Array): Uint8Array {
  const key = new Uint8Array(sessionKey);
  key[0] = (key[0] ?? 0) | 0x80;
  key[2] = kinds.data;
  return key;
}

/** Locates the session IDs and user names in a key. An encrypted engine stored an HMAC in their place. */
export function secretParts(key: Uint8Array): readonly KeyPart[] {
  return key.length > PREFIX_BYTES && secretKinds.includes(key[2]) ? [{ start: PREFIX_BYTES, end: key.length }] : [];
}

function rangeOf(firstKind: number, kindCount = 1): RowRange {
  return { from: startOf(firstKind), to: startOf(firstKind + kindCount) };
}

function startOf(kind: number): Uint8Array {
  return Uint8Array.of(0xff, 0xff, kind);
}
