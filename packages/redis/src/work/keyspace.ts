import type { SessionMetadata, TxnGuard, TxnOperation } from '@holdfast/protocol';
import { limits, storeCommand } from '@holdfast/protocol';
import { ReplyError } from '../protocol/reply.ts';
import {
  decodeValue,
  encodeValue,
  type Hash,
  type Members,
  typeOf,
  type Value,
  type ValueType,
} from '../values/value.ts';

/** A session as it was read. */
export interface Loaded {
  readonly metadata: SessionMetadata;
  /** Undefined when only the metadata was asked for. */
  readonly data: Uint8Array | undefined;
}

/** Thrown through a command that looks at what was not read yet: it is run again once that is there. */
export const notLoaded = new Error('a key was not read yet');

const none: ReadonlyMap<string, boolean> = new Map();

/** The same message as in Redis: programs look for it. */
const wrongType = 'WRONGTYPE Operation against a key holding the wrong kind of value';

/** What has been found out of a key, and what is to become of it. */
interface Key {
  /** Null: there is none; undefined: not read. */
  readonly loaded: Loaded | null | undefined;
  /** What the replies depend on: nothing, whether it is there, or all of it. */
  seen: 'nothing' | 'presence' | 'content';
  /** Undefined: as read. */
  isPresent: boolean | undefined;
  value: Value | undefined;
  isValueChanged: boolean;
  expiresAt: number | null;
  areTimesChanged: boolean;
  /** Whether it was there or not. */
  isDeleteAsked: boolean;
  /** It is no longer the session that was read, and has nothing of its labels. */
  isReplaced: boolean;
  labels: Pick<SessionMetadata, 'user' | 'tags' | 'lifetimeMs'> | undefined;
}

/** What has to be written, and what must still be so then. */
export interface Plan {
  readonly guards: readonly Exclude<TxnGuard, { type: 'field' }>[];
  readonly operations: readonly TxnOperation[];
  /** All its keys, if each is to go and nothing rests on what it held. */
  readonly onlyDeleted: readonly string[] | undefined;
  /** It depends on something that no guard checks, so the keys must come from a linearizable read. */
  readonly needsLatest: boolean;
}

/**
 * Some keys as they were at one moment. Commands read and change them here; what comes out is written in one step, if
 * nobody else has changed meanwhile what they have read.
 */
export class Keyspace {
  /** The cluster's time, by which keys expire. */
  readonly nowMs: number;
  /** Keys that a command asked for in vain; true: with their data. */
  missing: ReadonlyMap<string, boolean> = none;
  readonly #loaded: ReadonlyMap<string, Loaded | null>;
  readonly #keys = new Map<string, Key>();
  /** A native touch moves a sliding expiry without changing the revision. */
  #hasReadSlidingExpiry = false;

  constructor(loaded: ReadonlyMap<string, Loaded | null>, nowMs: number) {
    this.#loaded = loaded;
    this.nowMs = nowMs;
  }

  has(id: string): boolean {
    const key = this.#key(id);
    if (key.isPresent !== undefined) return key.isPresent;
    if (key.loaded === undefined) throw this.#miss(id, false);
    if (key.seen === 'nothing') key.seen = 'presence';
    return key.loaded !== null;
  }

  get(id: string): Value | undefined {
    if (!this.has(id)) return undefined;
    const key = this.#key(id);
    if (key.value === undefined) key.value = decodeValue(this.#dataOf(id, key));
    return key.value;
  }

  typeOf(id: string): ValueType | undefined {
    if (!this.has(id)) return undefined;
    const key = this.#key(id);
    if (key.value === undefined) return typeOf(this.#dataOf(id, key));
    return key.value instanceof Map ? 'hash' : key.value instanceof Set ? 'set' : 'string';
  }

  /** @throws {ReplyError} WRONGTYPE */
  string(id: string): Buffer | undefined {
    const value = this.get(id);
    if (value instanceof Map || value instanceof Set) throw new ReplyError(wrongType);
    return value;
  }

  /** @throws {ReplyError} WRONGTYPE */
  hash(id: string): Hash | undefined {
    const value = this.get(id);
    if (value !== undefined && !(value instanceof Map)) throw new ReplyError(wrongType);
    return value;
  }

  /** @throws {ReplyError} WRONGTYPE */
  members(id: string): Members | undefined {
    const value = this.get(id);
    if (value !== undefined && !(value instanceof Set)) throw new ReplyError(wrongType);
    return value;
  }

  /** When a key that is there expires, by the cluster's time; null: never. */
  expiresAt(id: string): number | null {
    const key = this.#key(id);
    if (key.areTimesChanged || !this.has(id)) return key.expiresAt;
    key.seen = 'content';
    if (key.loaded?.metadata.ttlMs) this.#hasReadSlidingExpiry = true;
    return key.loaded?.metadata.expiresAt ?? null;
  }

  /** Of a key that nothing here has changed; null: there is none. */
  revision(id: string): number | null {
    const isThere = this.has(id);
    const key = this.#key(id);
    key.seen = 'content';
    return isThere ? (key.loaded?.metadata.revision ?? null) : null;
  }

  /** @param expiresAt null: never; undefined: as before */
  set(id: string, value: Value, expiresAt?: number | null): void {
    const key = this.#key(id);
    const isKept = expiresAt === undefined && this.has(id);
    if (expiresAt !== undefined && expiresAt !== null && expiresAt <= this.nowMs) {
      this.#remove(key);
      return;
    }
    key.isPresent = true;
    key.value = value;
    key.isValueChanged = true;
    if (isKept) return;
    key.isReplaced = true;
    key.expiresAt = expiresAt ?? null;
    key.areTimesChanged = true;
    key.labels = undefined;
  }

  /** Whether it was there. */
  delete(id: string): boolean {
    this.#key(id).isDeleteAsked = true;
    if (!this.has(id)) return false;
    this.#remove(this.#key(id));
    return true;
  }

  /** Of a key that is there. What lies in the past ends it. */
  expire(id: string, expiresAt: number | null): void {
    const key = this.#key(id);
    if (expiresAt !== null && expiresAt <= this.nowMs) {
      this.#remove(key);
      return;
    }
    // The operation is derived from the stored TTL and labels.
    if (!key.isReplaced) key.seen = 'content';
    key.expiresAt = expiresAt;
    key.areTimesChanged = true;
  }

  /** A key that is there gets another name, with all that belongs to it. */
  rename(from: string, to: string): void {
    const value = this.get(from);
    if (value === undefined || from === to) return;
    const { labels, loaded, isReplaced } = this.#key(from);
    this.set(to, value, this.expiresAt(from));
    this.#key(to).labels = labels ?? (isReplaced ? undefined : this.#labelsOf(loaded?.metadata));
    this.delete(from);
  }

  plan(): Plan {
    const guards: Plan['guards'][number][] = [];
    const operations: TxnOperation[] = [];
    let onlyDeletes = true;
    for (const [id, key] of this.#keys) {
      const { loaded, seen } = key;
      onlyDeletes &&= key.isDeleteAsked && key.isPresent !== true && seen !== 'content';
      if (loaded === null && seen !== 'nothing') guards.push({ type: 'absent', id });
      else if (loaded && seen === 'presence') guards.push({ type: 'exists', id });
      else if (loaded && seen === 'content') guards.push({ type: 'revision', id, revision: loaded.metadata.revision });
      const operation = this.#operationOn(id, key);
      if (operation !== undefined) operations.push(operation);
    }
    const needsLatest = this.#hasReadSlidingExpiry || this.#keys.size > limits.txnOperationsMax;
    return { guards, operations, needsLatest, onlyDeleted: onlyDeletes ? [...this.#keys.keys()] : undefined };
  }

  #operationOn(id: string, key: Key): TxnOperation | undefined {
    const { loaded, isPresent, value, expiresAt } = key;
    // The delete is redundant only if a guard checks that the key is still absent.
    if (isPresent === false)
      return loaded === null && key.seen !== 'nothing' ? undefined : { type: 'delete', ids: [id] };
    // Who gives a time beyond the limit means for ever.
    const ttlMs = expiresAt === null ? null : Math.min(expiresAt - this.nowMs, limits.ttlMsMax);
    if (key.isValueChanged && value !== undefined) {
      const labels = key.isReplaced ? key.labels : loaded?.metadata;
      const { user, tags, lifetimeMs } = labels ?? { user: null, tags: [], lifetimeMs: null };
      const times = key.areTimesChanged
        ? {
            ...(ttlMs !== null && { ttlMs }),
            ...(user !== null && { user }),
            ...(lifetimeMs !== null && { lifetimeMs }),
            tags,
          }
        : { keepTtl: true };
      return storeCommand(id, encodeValue(value), times);
    }
    if (!key.areTimesChanged) return undefined;
    if (ttlMs === null) return { type: 'persist', id };
    if (ttlMs !== loaded?.metadata.ttlMs) return { type: 'touch', id, ttlMs };
    // A touch with the stored TTL keeps the revision, so guards and WATCH would miss it. One millisecond off, it does not.
    return { type: 'touch', id, ttlMs: ttlMs === 1 ? 2 : ttlMs - 1 };
  }

  #key(id: string): Key {
    let key = this.#keys.get(id);
    if (key === undefined) {
      key = {
        loaded: this.#loaded.get(id),
        seen: 'nothing',
        isPresent: undefined,
        value: undefined,
        isValueChanged: false,
        expiresAt: null,
        areTimesChanged: false,
        isDeleteAsked: false,
        isReplaced: false,
        labels: undefined,
      };
      this.#keys.set(id, key);
    }
    return key;
  }

  #remove(key: Key): void {
    key.isPresent = false;
    key.value = undefined;
    key.isValueChanged = false;
    key.areTimesChanged = false;
    key.expiresAt = null;
    key.labels = undefined;
  }

  #dataOf(id: string, key: Key): Uint8Array {
    if (key.loaded?.data === undefined) throw this.#miss(id, true);
    key.seen = 'content';
    return key.loaded.data;
  }

  #miss(id: string, withData: boolean): Error {
    this.missing = new Map([...this.missing, [id, withData || this.missing.get(id) === true]]);
    return notLoaded;
  }

  /** The absolute limit counts from now on, since the new session begins now. */
  #labelsOf(metadata: SessionMetadata | undefined): Key['labels'] {
    if (metadata === undefined) return undefined;
    const { user, tags, lifetimeMs, createdAt } = metadata;
    return { user, tags, lifetimeMs: lifetimeMs === null ? null : Math.max(1, createdAt + lifetimeMs - this.nowMs) };
  }
}
