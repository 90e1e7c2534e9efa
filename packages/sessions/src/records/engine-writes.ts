import type { EngineWrite } from '@holdfast/storage';
import { dataKey, expiryBucketMs, expiryKey, sessionKey, tagKey, userKey } from '../engine/keys.ts';
import type { SessionRecord } from '../types.ts';
import { encodeSession, isApart } from './record-codec.ts';

/** What the engine tells of a session besides its value. */
export interface KnownToEngine {
  /** The time that the expiry index tells. */
  readonly indexedMs: number | null;
  /** That time has come, and the session lives on. */
  readonly isIndexedTooEarly: boolean;
  readonly user: string | null;
  readonly tags: readonly string[];
  /** It has data under a key of its own. */
  readonly hasData: boolean;
  /** That data is still right. */
  readonly hasSameData: boolean;
}

const nothing = new Uint8Array(0);
const timeBytes = new Uint8Array(8);
const timeView = new DataView(timeBytes.buffer);
const unknown: KnownToEngine = {
  indexedMs: null,
  isIndexedTooEarly: false,
  user: null,
  tags: [],
  hasData: false,
  hasSameData: false,
};

type SessionName = Pick<SessionRecord, 'id' | 'shard'>;
const unlabelled: Pick<SessionRecord, 'expiresAt' | 'user' | 'tags'> = { expiresAt: null, user: null, tags: [] };

/** All keys of a session that is new to the engine: its value, its data when apart, and the indexes. */
export function pushWrites(writes: EngineWrite[], record: SessionRecord): void {
  writes.push({ type: 'put', key: sessionKey(record.shard, record.id), value: encodeSession(record) });
  pushDataWrites(writes, record, record, unknown);
  pushIndexWrites(writes, record, record, unknown);
}

/** Of data that is, or was, kept apart. @param record undefined: the session is gone */
export function pushDataWrites(
  writes: EngineWrite[],
  { id, shard }: SessionName,
  record: SessionRecord | undefined,
  known: KnownToEngine,
): void {
  if (record !== undefined && isApart(record)) {
    if (!known.hasSameData) writes.push({ type: 'put', key: dataKey(shard, id), value: record.data });
  } else if (known.hasData) writes.push({ type: 'del', key: dataKey(shard, id) });
}

/** Brings the indexes from what they tell to a session. @param record undefined: it is gone */
export function pushIndexWrites(
  writes: EngineWrite[],
  { id, shard }: SessionName,
  record: SessionRecord | undefined,
  known: KnownToEngine,
): void {
  const { expiresAt, user, tags } = record ?? unlabelled;
  pushExpiry(writes, id, known.indexedMs, indexedAfter(known, expiresAt));
  if (known.user !== user) {
    if (known.user !== null) writes.push({ type: 'del', key: userKey(known.user, shard, id) });
    if (user !== null) writes.push({ type: 'put', key: userKey(user, shard, id), value: nothing });
  }
  for (const tag of known.tags) if (!tags.includes(tag)) writes.push({ type: 'del', key: tagKey(tag, shard, id) });
  for (const tag of tags) {
    if (!known.tags.includes(tag)) writes.push({ type: 'put', key: tagKey(tag, shard, id), value: nothing });
  }
}

/**
 * What the expiry index tells of a session once it is written: a time that is never later than its expiry. It stays as the
 * session is used, or every touch would move it, and is put right when that time has come: see `RecordStore.expiryOf`.
 */
export function indexedAfter(
  { indexedMs, isIndexedTooEarly }: Pick<KnownToEngine, 'indexedMs' | 'isIndexedTooEarly'>,
  expiresAt: number | null,
): number | null {
  if (expiresAt === null || indexedMs === null || isIndexedTooEarly) return expiresAt;
  return Math.min(indexedMs, expiresAt);
}

/** An entry of the index stands in the bucket of the time that it tells. */
function pushExpiry(writes: EngineWrite[], id: string, before: number | null, after: number | null): void {
  if (before === after) return;
  const isSameKey =
    before !== null && after !== null && Math.floor(before / expiryBucketMs) === Math.floor(after / expiryBucketMs);
  if (before !== null && !isSameKey) writes.push({ type: 'del', key: expiryKey(before, id) });
  if (after === null) return;
  timeView.setFloat64(0, after);
  writes.push({ type: 'put', key: expiryKey(after, id), value: timeBytes.slice() });
}
