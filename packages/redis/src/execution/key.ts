import type { ChangeCause, SessionMetadata, ViewedSession } from '@holdfast/protocol';
import { PagedValue } from '../values/paged-value.ts';
import { EncodedValue, type Value } from '../values/value.ts';

/** What is known of a key, and what is to become of it. */
export class Key {
  /** Null: there is none; undefined: not read. */
  loaded: ViewedSession | null | undefined;
  /** Undefined: as read. */
  isPresent: boolean | undefined;
  value: Value | EncodedValue | PagedValue | undefined;
  /** See `MemoryUse.hold`. */
  newBytes = 0;
  /** Stays set if the key is deleted afterwards. */
  isValueChanged = false;
  expiresAt: number | null = null;
  areTimesChanged = false;
  /** It was deleted at some point. Whatever it holds afterwards is a new session. */
  isEnded = false;
  /** A write found it missing, and that must be logged. */
  isMissed = false;
  /** It is no longer the session that was read, and has none of its labels. */
  isReplaced = false;
  labels: Pick<SessionMetadata, 'user' | 'tags' | 'lifetimeMs'> | undefined;
  cause: ChangeCause | undefined;
}

/** Members count as what their table entries take. */
export function sizeOf(value: Key['value']): number {
  if (value instanceof PagedValue) return 0;
  if (value instanceof EncodedValue) return value.data.length;
  return value instanceof Uint8Array ? value.length : 64 * (value?.size ?? 0);
}

export function treesOf({ collection }: PagedValue): number {
  return collection.kind === 'zset' ? 2 : 1;
}

export function copyOf(value: Value | EncodedValue): Value | EncodedValue {
  if (value instanceof EncodedValue) return new EncodedValue(value.data);
  return value instanceof Map ? new Map(value) : value instanceof Set ? new Set(value) : value;
}
