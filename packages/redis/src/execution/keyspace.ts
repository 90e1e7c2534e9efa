import type { ChangeCause, SessionMetadata, StateView, ViewedSession } from '@holdfast/protocol';
import { IdMap } from '@holdfast/protocol';
import { ReplyError } from '../protocol/reply.ts';
import { decodeValue, type Hash, type Members, typeOf, type Value, type ValueType } from '../values/value.ts';
import { Abort, type Listing, ListingNeeded } from './interruptions.ts';
import { type Key, type Plan, planOf } from './plan.ts';
import { wrongType } from './problems.ts';

/** Of the values that one unit reads, writes and deletes. All of them are in memory at once. */
const sizeBytesMax = 512 * 1_048_576;

/** What commands may use besides keys, on whichever node executes them. */
export interface ExecutionEnvironment {
  /** Of Raft. A longer tick extends the time limit of scripts. */
  readonly tickMs?: number | undefined;
  readonly random: () => number;
  readonly subscriberCount: (channel: Buffer, database: number) => number;
}

/** The ids that searches found in the view, by the names of the searches. */
export type Listings = (name: string) => readonly string[] | Abort | undefined;

export interface Publication {
  readonly channel: Buffer;
  readonly message: Buffer;
  readonly database: number;
}

/** A key at the time of WATCH. */
export interface WatchedKey {
  readonly id: string;
  /** Of the whole state. */
  readonly revision: number;
  /** 0: it was absent. Expiry and native touches change it without a new revision. */
  readonly expiresAt: number | null;
}

/** The keys as commands see them: a view of the state, plus their own changes. */
export class Keyspace {
  /** The cluster's time, by which keys expire. */
  readonly nowMs: number;
  readonly view: StateView;
  readonly environment: ExecutionEnvironment;
  /** Approximate size of the values used so far. */
  sizeBytes = 0;
  readonly #listings: Listings | undefined;
  readonly #keys = new IdMap<Key>();
  #publications: Publication[] | undefined;
  /** Something was read that can change without a new revision of the key. */
  #isUnguarded = false;

  constructor(view: StateView, environment: ExecutionEnvironment, listings?: Listings) {
    this.view = view;
    this.nowMs = view.nowMs;
    this.environment = environment;
    this.#listings = listings;
  }

  /** @param withData the value is needed next */
  has(id: string, withData = false): boolean {
    const key = this.#key(id);
    if (key.isPresent !== undefined) return key.isPresent;
    if (key.loaded === undefined) this.#load(id, key, withData);
    if (key.seen === 'nothing') key.seen = 'presence';
    return key.loaded !== null;
  }

  get(id: string): Value | undefined {
    if (!this.has(id, true)) return undefined;
    const key = this.#key(id);
    if (key.value === undefined) key.value = decodeValue(this.#dataOf(id, key));
    return key.value;
  }

  typeOf(id: string): ValueType | undefined {
    if (!this.has(id, true)) return undefined;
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
    if (key.loaded?.metadata.ttlMs) this.#isUnguarded = true;
    return key.loaded?.metadata.expiresAt ?? null;
  }

  hasChanged({ id, revision, expiresAt }: WatchedKey): boolean {
    const { isPresent, areTimesChanged } = this.#key(id);
    if (isPresent !== undefined || areTimesChanged) return true;
    return (this.has(id) ? this.expiresAt(id) : 0) !== expiresAt || this.view.wasWrittenAfter(id, revision);
  }

  /** @throws {ListingNeeded} the first time */
  list(listing: Listing): string[] {
    const listed = this.#listings?.(listing.name) ?? new ListingNeeded(listing);
    if (listed instanceof Error) throw listed;
    const ids = listed.filter((id) => this.#keys.get(id)?.isPresent === undefined);
    for (const [id, { isPresent }] of this.#keys) if (isPresent === true && listing.matches(id)) ids.push(id);
    return ids;
  }

  publish(publication: Publication): void {
    this.#count(publication.channel.length + publication.message.length);
    this.#publications ??= [];
    this.#publications.push(publication);
  }

  /** Those since the last call. */
  takePublications(): readonly Publication[] | undefined {
    const publications = this.#publications;
    this.#publications = undefined;
    return publications;
  }

  /** @param expiresAt null: never; undefined: as before */
  set(id: string, value: Value, expiresAt?: number | null): void {
    const key = this.#key(id);
    const isKept = expiresAt === undefined && this.has(id);
    if (expiresAt !== undefined && expiresAt !== null && expiresAt <= this.nowMs) {
      this.#remove(key);
      return;
    }
    if (value !== key.value) this.#count(sizeOf(value) - (key.isValueChanged ? sizeOf(key.value) : 0));
    key.cause = undefined;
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
  delete(id: string, cause?: ChangeCause): boolean {
    const key = this.#key(id);
    key.isDeleteAsked = true;
    if (!this.has(id)) return false;
    // The event of a deletion carries the last value.
    if (key.value === undefined) this.#count(key.loaded?.metadata.sizeBytes ?? 0);
    this.#remove(key);
    key.cause = cause;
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
    this.#key(to).cause = 'rename_to';
    this.delete(from, 'rename_from');
  }

  plan(): Plan {
    return planOf(this.#keys, this.view, this.#isUnguarded);
  }

  #key(id: string): Key {
    let key = this.#keys.get(id);
    if (key === undefined) {
      key = {
        loaded: undefined,
        cause: undefined,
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
    key.cause = undefined;
    key.areTimesChanged = false;
    key.expiresAt = null;
    key.labels = undefined;
  }

  #dataOf(id: string, key: Key): Uint8Array {
    const data = key.loaded?.data ?? this.#load(id, key, true)?.data;
    if (data === undefined) throw new Error('a key vanished from a view of the state');
    key.seen = 'content';
    return data;
  }

  #load(id: string, key: Key, withData: boolean): ViewedSession | null {
    key.loaded = this.view.read(id, withData);
    this.#count(key.loaded?.data?.length ?? 0);
    return key.loaded;
  }

  #count(sizeBytes: number): void {
    this.sizeBytes += sizeBytes;
    if (this.sizeBytes <= sizeBytesMax) return;
    throw new Abort(
      `ERR the values involved exceed ${sizeBytesMax} bytes, and nothing was written: use fewer keys at once`,
    );
  }

  /** The absolute limit counts from now on, since the new session begins now. */
  #labelsOf(metadata: SessionMetadata | undefined): Key['labels'] {
    if (metadata === undefined) return undefined;
    const { user, tags, lifetimeMs, createdAt } = metadata;
    return { user, tags, lifetimeMs: lifetimeMs === null ? null : Math.max(1, createdAt + lifetimeMs - this.nowMs) };
  }
}

/** Members count as what their table entries take. */
function sizeOf(value: Value | undefined): number {
  return value instanceof Uint8Array ? value.length : 64 * (value?.size ?? 0);
}
