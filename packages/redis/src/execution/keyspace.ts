import { isDeepStrictEqual } from 'node:util';
import type { Requester } from '@holdfast/frontend';
import type { ChangeCause, FlushCommand, MemberChange, StateView } from '@holdfast/protocol';
import { collectionPageBytes, IdMap, limits, memberChangeBytes } from '@holdfast/protocol';
import type { ScriptCache } from '../cluster/script-cache.ts';
import type { SubscriberCounts } from '../cluster/subscriber-counts.ts';
import type { Publication } from '../messages/channels.ts';
import { changedMembers } from '../protocol/limits.ts';
import { ReplyError } from '../protocol/reply.ts';
import type { HashValue, ListValue, SetValue, SortedSetValue } from '../values/collections.ts';
import { InlineHash, InlineSet } from '../values/inline-collections.ts';
import { encodeSum } from '../values/numbers.ts';
import { PagedHash, type PagedKey, PagedList, PagedSet, PagedSortedSet } from '../values/paged-collections.ts';
import { PagedValue } from '../values/paged-value.ts';
import type { StreamKey } from '../values/stream.ts';
import {
  decodeValue,
  EncodedValue,
  encodeValue,
  type Hash,
  type Members,
  typeOf,
  type ValueType,
} from '../values/value.ts';
import { type Abort, type Listing, ListingNeeded } from './interruptions.ts';
import { copyOf, Key, sizeOf, treesOf } from './key.ts';
import { MemoryUse, type OnGrowth, type ValueLimits } from './memory-use.ts';
import { type Plan, planOf } from './plan.ts';
import { type EndedCall, PolicyGuard } from './policy-guard.ts';
import { pastByteLimit, pastMemberLimit, WRONG_TYPE } from './problems.ts';
import { requestStall } from './stalls.ts';

/** Once a write changes this many collection members, the leader warns its followers that it may miss heartbeats. */
const BULK_MEMBERS = 10_000;
/** Before it decodes a hash or set of this size, the leader warns its followers that it may miss heartbeats. */
const BULK_BYTES = 262_144;

/** The services that commands may use besides keys, on whichever node executes them. */
export interface ExecutionEnvironment {
  /** The Raft tick. A longer tick extends the time limit of scripts. */
  readonly tickMs?: number | undefined;
  /** The page size of new collections. Tests lower it, so that small collections span pages. */
  readonly collectionPageBytes?: number | undefined;
  /** The memory budget's limits on the values that a command or transaction reads, and on its reply. */
  readonly valueBytesMax?: ValueLimits | undefined;
  /** Keeps the scripts that this node runs, so that later requests can omit their texts. */
  readonly scripts?: ScriptCache | undefined;
  readonly random: () => number;
  readonly subscribers?: SubscriberCounts | undefined;
  readonly subscriberCount: (publication: Publication) => number;
  /** The reply of this node to INFO with these arguments. */
  readonly info: (requester: Requester, args: readonly Buffer[]) => string;
}

/** Returns the IDs that a key search found, given its `Listing.name`. */
export type Listings = (name: string) => readonly string[] | Abort | undefined;

/** A key at the time of WATCH. */
export interface WatchedKey {
  readonly id: string;
  /** The revision of the whole state. */
  readonly revision: number;
  /**
   * The key's expiry, or 0 if it was absent. WATCH needs it, because the key's revision is unchanged when its TTL
   * elapses, or a Holdfast client's `touch` renews it.
   */
  readonly expiresAt: number | null;
}

/** The keys as commands see them: a view of the state, plus their own changes. */
export class Keyspace {
  /** The cluster's time, by which keys expire. */
  readonly nowMs: number;
  readonly view: StateView;
  readonly environment: ExecutionEnvironment;
  /** Collects the keys that read-only commands name, for CLIENT TRACKING. */
  readIds: IdMap<true> | undefined;
  /** Reads do not count as accesses, for CLIENT NO-TOUCH. */
  isNoTouch = false;
  flushes: FlushCommand[] | undefined;
  /** Undefined unless this is the leader, and the cluster has a policy. */
  readonly guard: PolicyGuard | undefined;
  readonly #memory: MemoryUse;
  readonly #listings: Listings | undefined;
  readonly #keys = new IdMap<Key>();
  #publications: Publication[] | undefined;
  #changedMembers = 0;
  #treeChanges = 0;

  constructor(view: StateView, environment: ExecutionEnvironment, listings?: Listings, onGrowth?: OnGrowth) {
    this.view = view;
    this.nowMs = view.nowMs;
    this.environment = environment;
    this.#listings = listings;
    this.guard = view.leader?.policies && new PolicyGuard(view.leader.policies);
    this.#memory = new MemoryUse(environment.valueBytesMax, onGrowth);
  }

  /** Approximate size of the values used so far. */
  get sizeBytes(): number {
    return this.#memory.sizeBytes;
  }

  /** @param withData load the value too, because the caller needs it next */
  has(id: string, withData = false): boolean {
    const key = this.#key(id);
    if (key.isPresent !== undefined) return key.isPresent;
    const { loaded } = key;
    // Read again if only the metadata was loaded. Only a read with data updates the key's access statistics.
    const lacksData = withData && loaded !== null && (loaded?.data ?? loaded?.collection) === undefined;
    if (loaded === undefined || lacksData) {
      key.loaded = this.view.read(id, withData, withData && !this.isNoTouch);
      this.#memory.count(key.loaded?.data?.length ?? 0);
    }
    return key.loaded !== null;
  }

  /** Like `has`, but counts as an access. */
  touch(id: string): boolean {
    if (!this.has(id)) return false;
    if (this.#key(id).isPresent === undefined) this.view.read(id, false, true);
    return true;
  }

  typeOf(id: string): ValueType | undefined {
    if (!this.has(id, true)) return undefined;
    const key = this.#key(id);
    const { value } = key;
    if (value === undefined) return key.loaded?.collectionKind ?? typeOf(this.#dataOf(key));
    if (value instanceof PagedValue) return value.collection.kind;
    if (value instanceof EncodedValue) return typeOf(value.data);
    return value instanceof Map ? 'hash' : value instanceof Set ? 'set' : 'string';
  }

  userOf(id: string): string | null {
    return (this.has(id) ? this.#labelsOf(this.#key(id))?.user : null) ?? null;
  }

  /** The value's size as MessagePack, or an upper bound for a stream. */
  valueBytes(id: string): number | undefined {
    const value = this.#get(id);
    return value instanceof PagedValue ? value.collection.sizeBytes : value && encodeValue(value).length;
  }

  /** A key's value as it is stored, without decoding it. The caller must not change it. */
  storedValue(id: string): Key['value'] {
    return this.#get(id);
  }

  undecodedBytes(id: string): number {
    const value = this.#get(id);
    return value instanceof EncodedValue && value.decoded === undefined ? value.data.length : 0;
  }

  /** @throws {ReplyError} WRONGTYPE, as do the methods for the other types */
  string(id: string): Buffer | undefined {
    return this.#typed(id, 'string') as Buffer | undefined;
  }

  hashAt(id: string): HashValue {
    const value = (this.#typed(id, 'hash') ?? new Map()) as Hash | PagedValue;
    if (value instanceof PagedValue) return new PagedHash(this.#pagedKey(id, value));
    return new InlineHash(value, (added, freed) => this.#changed(id, value, added, freed));
  }

  setAt(id: string): SetValue {
    const value = (this.#typed(id, 'set') ?? new Set()) as Members | PagedValue;
    if (value instanceof PagedValue) return new PagedSet(this.#pagedKey(id, value));
    return new InlineSet(value, (added, freed) => this.#changed(id, value, added, freed));
  }

  listAt(id: string): ListValue {
    return new PagedList(this.#alwaysPaged(id, 'list'));
  }

  sortedSetAt(id: string): SortedSetValue {
    return new PagedSortedSet(this.#alwaysPaged(id, 'zset'));
  }

  streamAt(id: string): StreamKey {
    const { value, apply, onRead } = this.#alwaysPaged(id, 'stream');
    return { collection: value.collection, apply, onRead };
  }

  /** An existing key's expiry in cluster time. Null: never. */
  expiresAt(id: string): number | null {
    const key = this.#key(id);
    if (key.areTimesChanged || !this.has(id)) return key.expiresAt;
    return key.loaded?.metadata.expiresAt ?? null;
  }

  hasChanged({ id, revision, expiresAt }: WatchedKey): boolean {
    const { isPresent, areTimesChanged } = this.#key(id);
    this.guard?.noteTested(id);
    if (isPresent !== undefined || areTimesChanged) return true;
    return (this.has(id) ? this.expiresAt(id) : 0) !== expiresAt || this.view.wasWrittenAfter(id, revision);
  }

  /** @throws {ListingNeeded} until the leader has listed these keys */
  list(listing: Listing): string[] {
    const listed = this.#listings?.(listing.name) ?? new ListingNeeded(listing);
    if (listed instanceof Error) throw listed;
    const ids = listed.filter((id) => this.#keys.get(id)?.isPresent === undefined);
    for (const [id, { isPresent }] of this.#keys) if (isPresent === true && listing.matches(id)) ids.push(id);
    return ids;
  }

  publish(publication: Publication): void {
    const sizeBytes = publication.channel.length + publication.message.length;
    this.#memory.count(sizeBytes);
    this.#memory.hold({ newBytes: 0 }, sizeBytes);
    this.#publications ??= [];
    this.#publications.push(publication);
  }

  takePublications(): readonly Publication[] | undefined {
    const publications = this.#publications;
    this.#publications = undefined;
    return publications;
  }

  /** @param expiresAt null: never; undefined: as before */
  set(id: string, value: NonNullable<Key['value']>, expiresAt?: number | null): void {
    const key = this.#key(id);
    const user = this.#noteChange(id, key) && this.has(id) ? this.#labelsOf(key)?.user : null;
    const isKept = expiresAt === undefined && this.has(id);
    if (expiresAt !== undefined && expiresAt !== null && expiresAt <= this.nowMs) {
      this.#remove(key);
      return;
    }
    if (value !== key.value) this.#memory.count(sizeOf(value) - (key.isValueChanged ? sizeOf(key.value) : 0));
    if (value !== key.value) this.#memory.hold(key, value instanceof Uint8Array ? value.length : 0);
    if (key.cause === 'rename_to') key.cause = undefined;
    key.isPresent = true;
    key.value = value;
    key.isValueChanged = true;
    if (isKept) return;
    key.isReplaced = true;
    key.expiresAt = expiresAt ?? null;
    key.areTimesChanged = true;
    // Under a policy, the user stays with the session.
    key.labels = user ? { user, tags: [], lifetimeMs: null } : undefined;
  }

  /** Stores an increment's result, and returns it as GET would. A value stored as a MessagePack number keeps that type. */
  setSum(id: string, sum: Buffer): Buffer {
    const before = this.#get(id);
    this.set(id, before instanceof EncodedValue ? new EncodedValue(encodeSum(sum, before.data)) : sum);
    return this.string(id) ?? sum;
  }

  /** Returns whether the key existed. */
  delete(id: string, cause?: ChangeCause): boolean {
    const key = this.#key(id);
    this.noteIfMissing(id);
    if (!this.has(id)) return false;
    // The deleted value counts as memory in use, because the deletion's change event may carry it. A paged collection
    // does not count, because its event has a lower size limit.
    if (key.value === undefined && key.loaded?.collectionKind === undefined)
      this.#memory.countDeleted(key.loaded?.metadata.sizeBytes ?? 0);
    this.#noteChange(id, key);
    this.#remove(key);
    key.cause = cause;
    return true;
  }

  /** While a restore from backup is pending, records a missing key as deleted, so that it is not restored. */
  noteIfMissing(id: string): void {
    if (this.view.leader?.recordsMisses && !this.has(id)) this.#key(id).isMissed = true;
  }

  /** Records a flush, so that it also covers keys that a running restore would bring back. */
  noteFlush(flush: FlushCommand): void {
    if (!this.view.leader?.recordsMisses) return;
    const others = this.flushes?.filter(
      ({ scope, database }) => database !== flush.database || !isDeepStrictEqual(scope, flush.scope),
    );
    this.flushes = [...(others ?? []), flush];
  }

  /** Sets an existing key's expiry. A time in the past deletes the key. */
  expire(id: string, expiresAt: number | null): void {
    const key = this.#key(id);
    if (expiresAt !== null && expiresAt <= this.nowMs) {
      this.#noteChange(id, key);
      this.#remove(key);
      return;
    }
    key.expiresAt = expiresAt;
    key.areTimesChanged = true;
  }

  /** Moves a key with its expiry, user, tags and lifetime. */
  rename(from: string, to: string): void {
    const value = this.#get(from);
    if (value === undefined || from === to) return;
    const { newBytes } = this.#key(from);
    if (value instanceof Map || value instanceof Set) this.#countMembers(value.size);
    this.delete(to);
    this.set(to, value, this.expiresAt(from));
    this.#key(to).labels = this.#labelsOf(this.#key(from));
    this.#key(to).cause = 'rename_to';
    this.delete(from, 'rename_from');
    this.#memory.hold(this.#key(to), newBytes);
  }

  /**
   * Copies the value and expiry time of an existing key to another key.
   * @param onMember called for each member, if the value is a paged collection
   */
  copy(from: string, to: string, onMember: () => void): void {
    const value = this.#get(from);
    if (value === undefined) return;
    const expiresAt = this.expiresAt(from);
    this.delete(to);
    if (!(value instanceof PagedValue)) {
      if (value instanceof Map || value instanceof Set) this.#countMembers(value.size);
      this.set(to, copyOf(value), expiresAt);
      this.#memory.hold(this.#key(to), this.#key(from).newBytes);
      return;
    }
    const { kind, size, sizeBytes } = value.collection;
    if (changedMembers.isExceededBy(size * treesOf(value))) throw pastMemberLimit();
    if (sizeBytes > limits.commandBytesMax) throw pastByteLimit();
    // `value.members` sorts into insertion order without yielding, so warn the followers that heartbeats may pause.
    if (size >= BULK_MEMBERS) requestStall(this.view);
    const copy = new PagedValue(this.view.newCollection(kind), null);
    this.set(to, copy, expiresAt);
    for (const member of value.members(size)) {
      onMember();
      if (kind === 'list') this.#apply(to, copy, { type: 'insert', rank: copy.size, value: member.value });
      else this.#apply(to, copy, { type: 'put', ...member, score: kind === 'zset' ? member.score : 0 });
    }
  }

  /** Discards the keys that the command has created although a policy keeps them deleted. @throws {Abort} */
  endCommand(call: EndedCall): void {
    this.guard?.endCommand(call, (key) => {
      this.#remove(key);
      key.isDropped = true;
      // A key that was created and deleted earlier in the run must still be logged, to leave its tombstone.
      key.isValueChanged &&= key.isDeleted;
    });
  }

  plan(): Plan {
    const pageBytes = this.environment.collectionPageBytes ?? collectionPageBytes.standard;
    return planOf(this.#keys, this.view, pageBytes);
  }

  #get(id: string): Key['value'] {
    if (!this.has(id, true)) return undefined;
    const key = this.#key(id);
    if (key.value !== undefined) return key.value;
    const collection = key.loaded?.collection;
    key.value = collection ? new PagedValue(collection, id) : new EncodedValue(this.#dataOf(key));
    return key.value;
  }

  #typed(id: string, type: ValueType): Key['value'] {
    if ((this.typeOf(id) ?? type) !== type) throw new ReplyError(WRONG_TYPE);
    const value = this.#get(id);
    if (!(value instanceof EncodedValue)) return value;
    if (value.decoded === undefined && type !== 'string' && value.data.length >= BULK_BYTES) requestStall(this.view);
    value.decoded ??= decodeValue(value.data);
    return value.decoded;
  }

  #alwaysPaged(id: string, kind: 'list' | 'zset' | 'stream'): PagedKey {
    const value = this.#typed(id, kind) as PagedValue | undefined;
    return this.#pagedKey(id, value ?? new PagedValue(this.view.newCollection(kind), null));
  }

  #pagedKey(id: string, value: PagedValue): PagedKey {
    return {
      value,
      apply: (change) => this.#apply(id, value, change),
      onRead: (sizeBytes) => this.#memory.count(sizeBytes),
    };
  }

  #apply(id: string, value: PagedValue, change: MemberChange): void {
    this.#treeChanges += treesOf(value);
    if (changedMembers.isExceededBy(this.#treeChanges)) throw pastMemberLimit();
    value.apply(change);
    this.#changed(id, value, memberChangeBytes(change));
  }

  #changed(id: string, value: Hash | Members | PagedValue, sizeBytes: number, freedBytes = 0): void {
    const key = this.#key(id);
    const isFirst = key.value !== value || !key.isValueChanged;
    this.#memory.count(sizeBytes);
    // A hash or set stored as one value is rewritten whole, so its first change counts all its members.
    this.#countMembers(isFirst && !(value instanceof PagedValue) ? value.size : 1);
    if (value.size === 0) return void this.delete(id);
    this.set(id, value);
    this.#memory.hold(key, Math.max(0, key.newBytes + sizeBytes - freedBytes));
  }

  #countMembers(members: number): void {
    const wasBulk = this.#changedMembers >= BULK_MEMBERS;
    this.#changedMembers += members;
    if (!wasBulk && this.#changedMembers >= BULK_MEMBERS) requestStall(this.view);
  }

  #key(id: string): Key {
    let key = this.#keys.get(id);
    if (key === undefined) {
      key = new Key();
      this.#keys.set(id, key);
    }
    return key;
  }

  /** Returns whether a policy covers the key. */
  #noteChange(id: string, key: Key): boolean {
    if (this.guard?.covers(id) !== true) return false;
    this.guard.noteChange(id, key, this.has(id));
    return true;
  }

  #remove(key: Key): void {
    key.isPresent = false;
    key.isEnded = true;
    this.#memory.hold(key, 0);
    key.value = undefined;
    key.cause = undefined;
    key.areTimesChanged = false;
    key.expiresAt = null;
    key.labels = undefined;
  }

  #dataOf({ loaded }: Key): Uint8Array {
    const data = loaded?.data;
    if (data === undefined) throw new Error('a key vanished from a view of the state');
    return data;
  }

  /** A key's user, tags and remaining lifetime, which it needs when renaming resets its creation time. */
  #labelsOf({ labels, loaded, isReplaced }: Key): Key['labels'] {
    if (isReplaced || !loaded) return labels;
    const { user, tags, lifetimeMs, createdAt } = loaded.metadata;
    return { user, tags, lifetimeMs: lifetimeMs === null ? null : Math.max(1, createdAt + lifetimeMs - this.nowMs) };
  }
}
