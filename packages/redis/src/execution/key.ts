import type { ChangeCause, SessionMetadata, ViewedSession } from '@holdfast/protocol';
import { NativeArray } from '../values/native-array.ts';
import { PagedValue } from '../values/paged-value.ts';
import { EncodedValue, type Value } from '../values/value.ts';

/** A key's state as it was read, and its pending changes. */
export class Key {
  /** Null: the key does not exist. Undefined: it has not been read. */
  loaded: ViewedSession | null | undefined;
  /** Undefined until a command stores or deletes the key. */
  isPresent: boolean | undefined;
  value: Value | EncodedValue | PagedValue | undefined;
  /** The size of the data newly written to this key. The total over all keys is limited. */
  newBytes = 0;
  /** Stays set if the key is deleted afterwards. */
  isValueChanged = false;
  expiresAt: number | null = null;
  areTimesChanged = false;
  /** The key was deleted at some point. Setting it again creates a new key. */
  isEnded = false;
  /** A write found the key missing. The Raft entry deletes it anyway, so that a pending restore from backup skips it. */
  isMissed = false;
  /** The key was overwritten, so it does not keep the `user`, `tags` and `lifetimeMs` of `loaded.metadata`. */
  isReplaced = false;
  labels: Pick<SessionMetadata, 'user' | 'tags' | 'lifetimeMs'> | undefined;
  cause: ChangeCause | undefined;
  /** Set while a command changes a key under a policy: whether the key existed before that command. */
  wasPresent: boolean | undefined;
  /** An earlier command deleted the key under a policy, so it cannot be created again. */
  isDeleted = false;
  /** A policy kept a command from creating the key. */
  isDropped = false;
}

/** A value's approximate memory in bytes: 0 if paged, and a fixed amount per member for a decoded hash or set. */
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
  // Encoding an array scans all of it, which must happen here, within the time limit of the commands.
  const remainder = value instanceof NativeArray ? value.remainder() : undefined;
  if (remainder !== undefined) return new EncodedValue(remainder);
  return value instanceof Map ? new Map(value) : value instanceof Set ? new Set(value) : value;
}
