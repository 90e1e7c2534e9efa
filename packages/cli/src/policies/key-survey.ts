/** Finds out which stored keys a pattern matches. It reads all candidates if they are few, and a sample otherwise. */

import { overviewOf } from '@holdfast/node/procedures';
import {
  type Answers,
  filtersOfScope,
  KeyPattern,
  keyOf,
  type ListFilter,
  type ListItem,
  limits,
  loginKeyOf,
  type PolicyKeys,
} from '@holdfast/protocol';
import type { SessionClient } from '../io.ts';
import { storeOfIndex } from './store-indexes.ts';

/** Up to this many keys with the pattern's prefix are all read. Of more, whole shards are read until there are as many. */
const SAMPLE_KEYS = 10_000;
/** The sample ends in the middle of a shard at these limits. */
const READ_KEYS_MAX = 200_000;
const READ_MS_MAX = 3_000;
/** A key's type shows only in its value. Larger values are not read, and the others only up to these totals. */
const VALUE_BYTES_MAX = 262_144;
const VALUES_BYTES_MAX = 16_777_216;
const VALUES_MS_MAX = 1_000;
const SHORT_TTL_MS = 60_000;
const SHAPES_MAX = 4;
const ID_LENGTH_MIN = 16;
/** The word must stand alone or begin with a capital, because a random session ID can contain any letters. */
const lockWord =
  /(?:(?:^|[^a-zA-Z\d])(?:(?:red)?locks?|mutex|semaphore|LOCKS?|MUTEX)|Lock(?=:|$)|Mutex)(?:[^a-zA-Z\d]|$)/;

export interface KeySurvey {
  readonly matches: number;
  /** How `matches` relates to the true number. */
  readonly accuracy: 'exact' | 'estimate' | 'at-least';
  /** The matching keys that were read. The other counts are among these. */
  readonly examined: number;
  readonly lockNames: number;
  /** The form of one such name, without anything that could be a session ID. */
  readonly lockExample: string | null;
  readonly shortTtls: number;
  readonly withoutTtl: number;
  /** Without login records, which need no policy. */
  readonly withUser: number;
  /** A few forms of the matching keys, without anything that could be a session ID. */
  readonly shapes: readonly string[];
  /** The store whose index is among the matching keys. */
  readonly indexOf: string | null;
}

/** @param except keys that match one of these do not count as matching */
export async function surveyKeys(
  client: SessionClient,
  keys: PolicyKeys,
  nowMs: () => number,
  except: readonly PolicyKeys[] = [],
): Promise<KeySurvey> {
  const all = new Sample(client, keys, except);
  if (await all.read({}, () => all.keysRead < SAMPLE_KEYS)) return all.survey('exact', 1);

  // Keys are spread evenly over the shards, but are sorted within each, so only whole shards are representative.
  const shards = (await overviewOf(client))?.shards.length ?? 0;
  const sample = new Sample(client, keys, except);
  const endMs = nowMs() + READ_MS_MAX;
  const mayContinue = () => sample.keysRead < READ_KEYS_MAX && nowMs() < endMs;
  let result: KeySurvey | undefined;
  for (let shard = 0; shard < shards && sample.keysRead < SAMPLE_KEYS; shard += 1) {
    if (!(await sample.read({ shard }, mayContinue))) break;
    result = sample.survey(shard + 1 === shards ? 'exact' : 'estimate', shards / (shard + 1));
  }
  return result ?? (sample.keysRead > all.keysRead ? sample : all).survey('at-least', 1);
}

/** Counts the lists, sets, sorted sets and streams in a sample of the matching keys. */
export async function countCollections(client: SessionClient, keys: PolicyKeys, nowMs: () => number): Promise<number> {
  const pattern = new KeyPattern(keys.pattern, keys.db);
  const endMs = nowMs() + VALUES_MS_MAX;
  let [keysRead, bytesRead, collections] = [0, 0, 0];
  const mayContinue = () => keysRead < SAMPLE_KEYS && bytesRead < VALUES_BYTES_MAX && nowMs() < endMs;
  const query = { filter: { sizeBytesMax: VALUE_BYTES_MAX }, withData: true };
  await listKeys(client, { prefix: pattern.prefix, db: keys.db }, query, mayContinue, ({ id, data }) => {
    keysRead += 1;
    bytesRead += data?.length ?? 0;
    if (pattern.matches(id) && isArray(data)) collections += 1;
  });
  return collections;
}

/** Native clients get each of those collections as a MessagePack array. */
function isArray(data: Uint8Array | null): boolean {
  const token = data?.[0] ?? 0;
  return (token >= 0x90 && token <= 0x9f) || token === 0xdc || token === 0xdd;
}

/** @returns whether it has visited every key that has the prefix and passes the filter */
async function listKeys(
  client: SessionClient,
  scope: { readonly prefix: string; readonly db: number },
  { filter, withData = false }: { readonly filter: ListFilter; readonly withData?: boolean },
  mayContinue: () => boolean,
  visit: (item: ListItem) => void,
): Promise<boolean> {
  for (const { prefix = '' } of filtersOfScope(scope)) {
    const query = { type: 'list', filter: { ...filter, prefix }, limit: limits.listLimitMax, withData } as const;
    let cursor: string | null = null;
    do {
      if (!mayContinue()) return false;
      const page: Answers['list'] = await client.execute<'list'>({ ...query, cursor });
      for (const item of page.items) visit(item);
      cursor = page.cursor;
    } while (cursor !== null);
  }
  return true;
}

class Sample {
  keysRead = 0;
  readonly #client: SessionClient;
  readonly #db: number;
  readonly #pattern: KeyPattern;
  readonly #except: readonly KeyPattern[];
  readonly #counts = {
    examined: 0,
    lockNames: 0,
    lockExample: null as string | null,
    shortTtls: 0,
    withoutTtl: 0,
    withUser: 0,
    indexOf: null as string | null,
  };
  readonly #shapes = new Set<string>();

  constructor(client: SessionClient, { pattern, db }: PolicyKeys, except: readonly PolicyKeys[]) {
    this.#client = client;
    this.#db = db;
    this.#pattern = new KeyPattern(pattern, db);
    this.#except = except.map((other) => new KeyPattern(other.pattern, other.db));
  }

  /** @returns whether it has read every key that has the pattern's prefix and passes the filter */
  read(filter: ListFilter, mayContinue: () => boolean): Promise<boolean> {
    const scope = { prefix: this.#pattern.prefix, db: this.#db };
    return listKeys(this.#client, scope, { filter }, mayContinue, (item) => this.#add(item));
  }

  survey(accuracy: KeySurvey['accuracy'], scale: number): KeySurvey {
    const matches = Math.round(this.#counts.examined * scale);
    const shown = accuracy === 'estimate' ? Number(matches.toPrecision(2)) : matches;
    return { matches: shown, accuracy, ...this.#counts, shapes: [...this.#shapes].sort() };
  }

  #add({ id, metadata: { ttlMs, expiresAt, user } }: ListItem): void {
    this.keysRead += 1;
    if (!this.#pattern.matches(id) || this.#except.some((other) => other.matches(id))) return;
    const counts = this.#counts;
    counts.examined += 1;
    if (ttlMs !== null && ttlMs <= SHORT_TTL_MS) counts.shortTtls += 1;
    if (expiresAt === null) counts.withoutTtl += 1;
    if (user !== null && loginKeyOf(id) === undefined) counts.withUser += 1;
    const key = keyOf(this.#db, id)?.toString() ?? '';
    counts.indexOf ??= storeOfIndex(key) ?? null;
    if (this.#shapes.size < SHAPES_MAX) this.#shapes.add(shapeOf(key, this.#pattern.prefix));
    const found = lockWord.exec(key);
    if (found === null) return;
    counts.lockNames += 1;
    counts.lockExample ??= masked(key, this.#pattern.prefix, found.index, found.index + found[0].length);
  }
}

/** Keeps the prefix that the operator typed, and short words before a colon, as in `shop:cart:ID`. */
function shapeOf(key: string, prefix: string): string {
  const parts = key.slice(prefix.length).split(':');
  const shapes = parts.map((part, at) => {
    if (part.length >= ID_LENGTH_MIN) return 'ID';
    return at < parts.length - 1 && /^[a-z_.-]*$/.test(part) ? part : 'NAME';
  });
  return prefix + shapes.join(':');
}

/** Keeps the prefix that the operator typed, and the characters from `from` to `to`. */
function masked(key: string, prefix: string, from: number, to: number): string {
  const gap = from > prefix.length ? '…' : '';
  const end = Math.max(to, prefix.length);
  return `${prefix}${gap}${key.slice(Math.max(from, prefix.length), end)}${end < key.length ? '…' : ''}`;
}
