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
  type PolicyKeys,
} from '@holdfast/protocol';
import type { SessionClient } from '../io.ts';

/** Up to this many keys with the pattern's prefix are all read. Of more, whole shards are read until there are as many. */
const SAMPLE_KEYS = 10_000;
/** The sample ends in the middle of a shard at these limits. */
const READ_KEYS_MAX = 200_000;
const READ_MS_MAX = 3_000;
const SHORT_TTL_MS = 60_000;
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
}

export async function surveyKeys(client: SessionClient, keys: PolicyKeys, nowMs: () => number): Promise<KeySurvey> {
  const all = new Sample(client, keys);
  if (await all.read({}, () => all.keysRead < SAMPLE_KEYS)) return all.survey('exact', 1);

  // Keys are spread evenly over the shards, but are sorted within each, so only whole shards are representative.
  const shards = (await overviewOf(client))?.shards.length ?? 0;
  const sample = new Sample(client, keys);
  const endMs = nowMs() + READ_MS_MAX;
  const mayContinue = () => sample.keysRead < READ_KEYS_MAX && nowMs() < endMs;
  let result: KeySurvey | undefined;
  for (let shard = 0; shard < shards && sample.keysRead < SAMPLE_KEYS; shard += 1) {
    if (!(await sample.read({ shard }, mayContinue))) break;
    result = sample.survey(shard + 1 === shards ? 'exact' : 'estimate', shards / (shard + 1));
  }
  return result ?? (sample.keysRead > all.keysRead ? sample : all).survey('at-least', 1);
}

class Sample {
  keysRead = 0;
  readonly #client: SessionClient;
  readonly #db: number;
  readonly #pattern: KeyPattern;
  readonly #counts = { examined: 0, lockNames: 0, lockExample: null as string | null, shortTtls: 0 };

  constructor(client: SessionClient, { pattern, db }: PolicyKeys) {
    this.#client = client;
    this.#db = db;
    this.#pattern = new KeyPattern(pattern, db);
  }

  /** @returns whether it has read every key that has the pattern's prefix and passes the filter */
  async read(narrowing: ListFilter, mayContinue: () => boolean): Promise<boolean> {
    for (const { prefix = '' } of filtersOfScope({ prefix: this.#pattern.prefix, db: this.#db })) {
      const query = { type: 'list', filter: { ...narrowing, prefix }, limit: limits.listLimitMax } as const;
      let cursor: string | null = null;
      do {
        if (!mayContinue()) return false;
        const page: Answers['list'] = await this.#client.execute<'list'>({ ...query, cursor });
        for (const item of page.items) this.#add(item);
        cursor = page.cursor;
      } while (cursor !== null);
    }
    return true;
  }

  survey(accuracy: KeySurvey['accuracy'], scale: number): KeySurvey {
    const matches = Math.round(this.#counts.examined * scale);
    return { matches: accuracy === 'estimate' ? Number(matches.toPrecision(2)) : matches, accuracy, ...this.#counts };
  }

  #add({ id, metadata: { ttlMs } }: ListItem): void {
    this.keysRead += 1;
    if (!this.#pattern.matches(id)) return;
    const counts = this.#counts;
    counts.examined += 1;
    if (ttlMs !== null && ttlMs <= SHORT_TTL_MS) counts.shortTtls += 1;
    const key = keyOf(this.#db, id)?.toString() ?? '';
    const found = lockWord.exec(key);
    if (found === null) return;
    counts.lockNames += 1;
    counts.lockExample ??= masked(key, this.#pattern.prefix, found.index, found.index + found[0].length);
  }
}

/** Keeps the prefix that the operator typed, and the characters from `from` to `to`. */
function masked(key: string, prefix: string, from: number, to: number): string {
  const gap = from > prefix.length ? '…' : '';
  const end = Math.max(to, prefix.length);
  return `${prefix}${gap}${key.slice(Math.max(from, prefix.length), end)}${end < key.length ? '…' : ''}`;
}
