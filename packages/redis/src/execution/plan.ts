/** Turns the changes that Redis commands made to keys into state machine operations. */
import {
  type CollectionKind,
  collectionEffect,
  type Effect,
  type Effects,
  encodeMemberChanges,
  type IdMap,
  limits,
  type MemberChange,
  type RequestOf,
  type StateView,
  storeCommand,
} from '@holdfast/protocol';
import { changedMembers } from '../protocol/limits.ts';
import { NativeArray } from '../values/native-array.ts';
import { checkChange, PagedValue } from '../values/paged-value.ts';
import { encodeString, encodeText } from '../values/text-value.ts';
import { EncodedValue, encodeValue, type Hash, type Members, noValue } from '../values/value.ts';
import type { Key } from './key.ts';
import { pastByteLimit, pastMemberLimit } from './problems.ts';

export interface Plan extends Omit<Effects, 'output'> {
  /** Deletions of the keys that `operations` recreate. They are applied first. */
  readonly endings: readonly Effect[];
}

class ValueWriter {
  readonly #pageBytes: number;
  #changedMembers = 0;
  #sizeBytes = 0;

  constructor(pageBytes: number) {
    this.#pageBytes = pageBytes;
  }

  /**
   * Adds an encoded value to the total, and aborts if that exceeds the limit of a log entry. Checking only at the end
   * would be too late: copies of a key share memory until each is encoded.
   */
  #counted(data: Uint8Array): Uint8Array {
    this.#sizeBytes += data.length;
    if (this.#sizeBytes > limits.commandBytesMax) throw pastByteLimit();
    return data;
  }

  effectOf(value: NonNullable<Key['value']>, store: Store): Effect {
    if (value instanceof PagedValue) {
      this.#count(value.changes.length);
      return this.#treeEffect(value.collection.kind, value.source, value.changes, store);
    }
    // Pages hold only text, so a native array stays one value while it only loses members.
    const remainder = value instanceof NativeArray ? value.remainder() : undefined;
    if (remainder !== undefined) return store(this.#counted(remainder));
    if (value instanceof Uint8Array || value instanceof EncodedValue || fitsInline(value, this.#pageBytes)) {
      return store(this.#counted(encodeValue(value)));
    }
    this.#count(value.size);
    return this.#treeEffect(value instanceof Map ? 'hash' : 'set', null, changesToBuild(value), store);
  }

  #treeEffect(kind: CollectionKind, source: string | null, changes: readonly MemberChange[], store: Store): Effect {
    return collectionEffect(store(this.#counted(encodeMemberChanges(changes))), kind, source, this.#pageBytes);
  }

  #count(members: number): void {
    this.#changedMembers += members;
    if (changedMembers.isExceededBy(this.#changedMembers)) throw pastMemberLimit();
  }
}

type Store = (data: Uint8Array) => RequestOf<'store'>;

function fitsInline(value: Hash | Members, pageBytes: number): boolean {
  if (value.size > pageBytes / 32) return false;
  let sizeBytes = 0;
  for (const name of value.keys()) sizeBytes += name.length;
  if (value instanceof Map) for (const { length } of value.values()) sizeBytes += length;
  return sizeBytes <= pageBytes;
}

function changesToBuild(inline: Hash | Members): MemberChange[] {
  const put = (name: Uint8Array, value: Uint8Array): MemberChange =>
    checkChange({ type: 'put', name, value, score: 0 });
  return inline instanceof Map
    ? Array.from(inline, ([name, value]) => put(encodeString(name), value))
    : Array.from(inline, (member) => put(encodeText(Buffer.from(member, 'latin1')), noValue));
}

/** @param pageBytes the page size of new collections. A hash or set that outgrows one page is split into pages. */
export function planOf(keys: IdMap<Key>, view: StateView, pageBytes: number): Plan {
  const writer = new ValueWriter(pageBytes);
  const causes: Plan['causes'][number][] = [];
  const operations: Effect[] = [];
  const endings: Effect[] = [];
  for (const [id, key] of keys) {
    const { loaded, cause } = key;
    if (cause !== undefined) causes.push({ id, cause });
    if (key.isDropped) causes.push({ id, cause: 'dropped' });
    // While a backup is being restored, log the deletion even of a missing key, or the restore could bring it back.
    const hasEnded = key.isMissed || (key.isEnded && (loaded !== null || view.leader?.recordsMisses === true));
    if (hasEnded && key.isPresent === true) endings.push({ type: 'delete', ids: [id] });
    operations.push(...operationsOn(id, key, view, writer));
  }
  return { endings, operations, causes };
}

function operationsOn(id: string, key: Key, view: StateView, writer: ValueWriter): readonly Effect[] {
  const { loaded, value, expiresAt } = key;
  if (key.isPresent === false || (key.isPresent === undefined && key.isMissed)) {
    const remove: Effect = { type: 'delete', ids: [id] };
    // For a key that was created and deleted again, log both changes, so that WATCH sees them.
    const isTransient = key.isValueChanged && view.read(id, false) === null;
    return isTransient ? [storeCommand(id, encodeValue(Buffer.alloc(0)), {}), remove] : [remove];
  }
  const ttlMs = expiresAt === null ? null : Math.min(expiresAt - view.nowMs, limits.ttlMsMax);
  if (key.isValueChanged && value !== undefined) {
    const effect = writer.effectOf(value, (data) => {
      const store = storeCommand(id, data, { keepTtl: !key.areTimesChanged });
      const { user, tags, lifetimeMs } = (key.isReplaced ? key.labels : loaded?.metadata) ?? store;
      return key.areTimesChanged ? { ...store, ttlMs, user, tags, lifetimeMs } : store;
    });
    return [effect];
  }
  if (!key.areTimesChanged) return [];
  if (ttlMs === null) return [{ type: 'persist', id }];
  return [{ type: 'touch', id, ttlMs }];
}
