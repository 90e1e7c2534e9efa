/**
 * A simple in-memory keyspace on which the reference model runs Redis commands, without the product's paged storage,
 * caches, limits or WATCH.
 */
import { type CollectionMember, limits, STREAM_ROW_OVERHEAD_BYTES } from '@holdfast/protocol';
import {
  EncodedValue,
  encodeSum,
  InlineHash,
  InlineSet,
  type Keyspace,
  type Listing,
  type ListValue,
  type ScoredMember,
  type SortedSetValue,
} from '@holdfast/redis/simulated';
import { decodeText, decodeValue, encodeText, ReplyError, typeOf } from '@holdfast/redis/values';
import type { Session, State } from './history.ts';
import { isDeletion, policyOf, staysDeleted } from './policies.ts';
import { changeMembers } from './trees.ts';

type Hash = Map<string, Uint8Array>;
/** Strings stay in MessagePack form, because a number stored by a native client must remain a number after INCR. */
type Value =
  | { readonly type: 'string'; readonly content: Uint8Array }
  | { readonly type: 'hash'; readonly content: Hash }
  | { readonly type: 'set'; readonly content: Set<string> }
  | { readonly type: 'list'; readonly content: Buffer[] }
  | { readonly type: 'stream'; readonly content: CollectionMember[] }
  | { readonly type: 'zset'; readonly content: ScoredMember[] };
type Content<T extends Value['type']> = Extract<Value, { type: T }>['content'];

export interface Key {
  readonly value: Value;
  readonly expiresAt: number | null;
  /**
   * The owner of a session stored by a native client. `endsAt` is when its maximum lifetime ends. Modifying the value
   * in place keeps both.
   */
  readonly user: string | null;
  readonly endsAt: number | null;
}

export class PlainKeyspace {
  readonly nowMs: number;
  readonly view: { readonly nowMs: number; readonly wallOffsetMs: number };
  readonly environment = { random: (): number => 0, subscriberCount: (): number => 0 };
  /** Every key that a command has accessed. The value is undefined if the key does not exist. */
  readonly keys = new Map<string, Key | undefined>();
  /** The key of each change, in order. `ended` holds the keys that were deleted at some point. */
  readonly written: string[] = [];
  readonly ended = new Set<string>();
  /** The keys that a policy has kept a command from creating. */
  readonly dropped = new Set<string>();
  /** The keys that commands have deleted under a policy. */
  readonly #deleted = new Set<string>();
  /** For each key that the running command has changed, whether it existed before. */
  readonly #existed = new Map<string, boolean>();
  readonly #state: State;

  constructor(state: State) {
    this.#state = state;
    this.nowMs = state.timeMs;
    this.view = { nowMs: state.timeMs, wallOffsetMs: state.wallOffsetMs };
  }

  has(id: string): boolean {
    return this.#get(id) !== undefined;
  }

  /** Does nothing, because the model applies policies itself, in `applyPolicies`. */
  endCommand(): void {}

  /** Call it after each command. Discards the keys that it created although they stay deleted, and returns them. */
  applyPolicies(): { readonly id: string; readonly type: Value['type'] | undefined }[] {
    const dropped = [...this.#existed].flatMap(([id, existed]) => {
      if (existed && !this.has(id) && isDeletion(this.#state, id, this.#state.get(id)?.tags ?? []))
        this.#deleted.add(id);
      return !existed && this.has(id) && this.#wasDeleted(id) ? { id, type: this.typeOf(id) } : [];
    });
    this.#existed.clear();
    for (const { id } of dropped) {
      this.keys.set(id, undefined);
      this.dropped.add(id);
    }
    return dropped;
  }

  staysDeleted(id: string): boolean {
    return !this.has(id) && this.#wasDeleted(id);
  }

  touch(id: string): boolean {
    return this.has(id);
  }

  typeOf(id: string): Value['type'] | undefined {
    return this.#get(id)?.value.type;
  }

  userOf(id: string): string | null {
    return this.#get(id)?.user ?? null;
  }

  valueBytes(id: string): number | undefined {
    return this.has(id) ? 1 : undefined;
  }

  /** The model checks only whether DUMP finds its key, because a payload depends on how the value is stored. */
  storedValue(id: string): Buffer | undefined {
    return this.has(id) ? Buffer.alloc(0) : undefined;
  }

  undecodedBytes(): number {
    return 0;
  }

  /** Does nothing, because the simulated clients report their FLUSHDB and FLUSHALL calls to the model themselves. */
  noteFlush(): void {}

  expiresAt(id: string): number | null {
    return this.#get(id)?.expiresAt ?? null;
  }

  list({ prefixes, matches }: Listing): string[] {
    const ids = [...new Set([...this.#state.ids(), ...this.keys.keys()])];
    return ids.filter((id) => prefixes.some((prefix) => id.startsWith(prefix)) && matches(id) && this.has(id));
  }

  string(id: string): Buffer | undefined {
    const content = this.#content(id, 'string');
    return content && decodeText(content);
  }

  hashAt(id: string): InlineHash {
    const content = this.#content(id, 'hash') ?? new Map();
    return new InlineHash(content, () => this.#changed(id, { type: 'hash', content }, content.size));
  }

  setAt(id: string): InlineSet {
    const content = this.#content(id, 'set') ?? new Set();
    return new InlineSet(content, () => this.#changed(id, { type: 'set', content }, content.size));
  }

  listAt(id: string): ListValue {
    const content = this.#content(id, 'list') ?? [];
    return new PlainList(content, () => this.#changed(id, { type: 'list', content }, content.length));
  }

  sortedSetAt(id: string): SortedSetValue {
    const content = this.#content(id, 'zset') ?? [];
    return new PlainSortedSet(content, () => this.#changed(id, { type: 'zset', content }, content.length));
  }

  streamAt(id: string): ReturnType<Keyspace['streamAt']> {
    const content = this.#content(id, 'stream') ?? [];
    return {
      collection: new PlainRows(content, () => {}),
      onRead: () => {},
      apply: (change) => {
        changeMembers('stream', content, [change]);
        this.#changed(id, { type: 'stream', content }, content.length);
      },
    };
  }

  /** @param expiresAt undefined keeps the current expiry */
  set(id: string, given: Buffer | EncodedValue, expiresAt?: number | null): void {
    const value = valueOfData(given instanceof EncodedValue ? given.data : encodeText(given));
    const user = (policyOf(this.#state, id) && this.#get(id)?.user) ?? null;
    if (expiresAt === undefined) this.#changed(id, value, 1);
    else this.#put(id, { value, expiresAt, user, endsAt: null });
  }

  setSum(id: string, sum: Buffer): Buffer | undefined {
    this.#changed(id, { type: 'string', content: encodeSum(sum, this.#content(id, 'string')) }, 1);
    return this.string(id);
  }

  delete(id: string): boolean {
    const existed = this.has(id);
    if (existed) this.#put(id, undefined);
    return existed;
  }

  expire(id: string, expiresAt: number | null): void {
    const key = this.#get(id);
    this.#put(id, key && { ...key, expiresAt });
  }

  rename(from: string, to: string): void {
    const key = this.#get(from);
    if (from === to) return;
    this.delete(to);
    this.#put(to, key);
    this.delete(from);
  }

  copy(from: string, to: string): void {
    const key = this.#get(from);
    this.delete(to);
    if (key === undefined) return;
    const { type, content } = key.value;
    const copy =
      content instanceof Map ? new Map(content) : content instanceof Set ? new Set(content) : content.slice();
    this.#put(to, { value: { type, content: copy } as Value, expiresAt: key.expiresAt, user: null, endsAt: null });
  }

  #wasDeleted(id: string): boolean {
    return this.#deleted.has(id) || staysDeleted(this.#state, id);
  }

  #get(id: string): Key | undefined {
    if (!this.keys.has(id)) this.keys.set(id, keyOfSession(this.#state.get(id)));
    return this.keys.get(id);
  }

  #content<T extends Value['type']>(id: string, type: T): Content<T> | undefined {
    const value = this.#get(id)?.value;
    if (value !== undefined && value.type !== type) throw new ReplyError('WRONGTYPE');
    return value?.content as Content<T> | undefined;
  }

  #changed(id: string, value: Value, size: number): void {
    if (size === 0) this.delete(id);
    else this.#put(id, { expiresAt: null, user: null, endsAt: null, ...this.#get(id), value });
  }

  #put(id: string, key: Key | undefined): void {
    const isLive = key !== undefined && (key.expiresAt === null || key.expiresAt > this.nowMs);
    if (!isLive) this.ended.add(id);
    if (!this.#existed.has(id)) this.#existed.set(id, this.has(id));
    this.keys.set(id, isLive ? key : undefined);
    this.written.push(id);
  }
}

export function keyOfSession(session: Session | undefined): Key | undefined {
  if (session === undefined) return undefined;
  const { expiresAt, user, createdAt, lifetimeMs } = session;
  return { value: valueOfSession(session), expiresAt, user, endsAt: lifetimeMs && createdAt + lifetimeMs };
}

function valueOfSession({ data, tree }: Session): Value {
  if (tree?.kind === 'list') return { type: 'list', content: tree.members.map(({ value }) => decodeText(value)) };
  if (tree?.kind === 'stream') return { type: 'stream', content: [...tree.members] };
  if (tree?.kind === 'zset')
    return { type: 'zset', content: tree.members.map(({ name, score }) => ({ member: Buffer.from(name), score })) };
  return valueOfData(data);
}

function valueOfData(data: Uint8Array): Value {
  const type = typeOf(data);
  return { type, content: type === 'string' ? data : decodeValue(data) } as Value;
}

export function describeKey(key: Key | undefined, nowMs: number): string {
  if (key === undefined) return 'nothing';
  const { value, user, endsAt } = key;
  const ownMs = key.expiresAt && Math.min(key.expiresAt, nowMs + limits.ttlMsMax);
  const expiresAt = endsAt === null ? ownMs : Math.min(ownMs ?? endsAt, endsAt);
  return `${value.type} of ${user} until ${expiresAt}, at most ${endsAt}: ${itemsOf(value).join(' ')}`;
}

function itemsOf({ type, content }: Value): string[] {
  const text = (data: Uint8Array): string => decodeText(data).toString('latin1');
  if (type === 'string') return [text(content)];
  if (type === 'hash') return Array.from(content, ([name, data]) => `${name}=${text(data)}`).sort();
  if (type === 'set') return [...content].sort();
  if (type === 'list') return content.map((element) => element.toString('latin1'));
  if (type === 'stream') return content.map(({ name, value }) => Buffer.concat([name, value]).toString('latin1'));
  return content.map(({ member, score }) => `${member.toString('latin1')}=${score}`);
}

class PlainList<Item> {
  protected readonly items: Item[];
  readonly #onChange: () => void;

  constructor(items: Item[], onChange: () => void) {
    this.items = items;
    this.#onChange = onChange;
  }

  get size(): number {
    return this.items.length;
  }

  at(rank: number): Item {
    return this.items[rank] as Item;
  }

  range(from: number, to: number, isReverse = false): Item[] {
    const items = this.items.slice(Math.max(0, from), Math.max(0, to));
    return isReverse ? items.reverse() : items;
  }

  insert(rank: number, item: Item): void {
    this.items.splice(rank, 0, item);
    this.#onChange();
  }

  replace(rank: number, item: Item): void {
    this.items[rank] = item;
    this.#onChange();
  }

  removeRange(from: number, to: number): number {
    const { length } = this.items.splice(Math.max(0, from), to - Math.max(0, from));
    if (length > 0) this.#onChange();
    return length;
  }
}

/**
 * A stream's rows (entries and metadata), sorted by name. The product sorts them first by a score that it derives from
 * the name. The model ignores scores, so that a wrong one shows up as a different order.
 */
class PlainRows extends PlainList<CollectionMember> {
  /** This size decides how much approximate trimming (`~`) removes. */
  get sizeBytes(): number {
    const headerBytes = this.size < 16 ? 1 : 3;
    return this.items.reduce(
      (sum, row) => sum + row.name.length + row.value.length + STREAM_ROW_OVERHEAD_BYTES,
      headerBytes,
    );
  }

  find(name: Uint8Array): CollectionMember | undefined {
    return this.items.find((row) => Buffer.compare(row.name, name) === 0);
  }

  has(name: Uint8Array): boolean {
    return this.find(name) !== undefined;
  }

  countBelow(_score: unknown, name: Uint8Array, orEqual: boolean): number {
    return this.items.filter((row) => Buffer.compare(row.name, name) < Number(orEqual)).length;
  }
}

class PlainSortedSet extends PlainList<ScoredMember> implements SortedSetValue {
  rank(member: Buffer): number | undefined {
    const rank = this.items.findIndex((item) => item.member.equals(member));
    return rank < 0 ? undefined : rank;
  }

  score(member: Buffer): number | undefined {
    return this.items[this.rank(member) ?? -1]?.score;
  }

  has(member: Buffer): boolean {
    return this.rank(member) !== undefined;
  }

  delete(member: Buffer): boolean {
    const rank = this.rank(member);
    return rank !== undefined && this.removeRange(rank, rank + 1) > 0;
  }

  set(member: Buffer, score: number): boolean {
    const rank = this.rank(member);
    if (this.score(member) === score) return false;
    if (rank !== undefined) this.items.splice(rank, 1);
    const below = this.items.filter((item) => (item.score - score || item.member.compare(member)) < 0);
    this.insert(below.length, { member, score });
    return rank === undefined;
  }

  countBelowScore(score: number, orEqual: boolean): number {
    return this.items.filter((item) => item.score < score || (orEqual && item.score === score)).length;
  }

  countBelowMember(member: Buffer, orEqual: boolean): number {
    return this.items.filter((item) => item.member.compare(member) < Number(orEqual)).length;
  }

  scan(): { readonly cursor: number; readonly items: readonly ScoredMember[] } {
    return { cursor: 0, items: this.items };
  }
}
