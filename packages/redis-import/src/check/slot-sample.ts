/**
 * Samples the keys of a primary in a Redis Cluster. SCAN cannot, because Valkey and recent versions of Redis scan one
 * slot after another, and a hash tag puts all keys of an application into one slot.
 */
import { PAGE_SIZE } from '../migration.ts';
import type { RedisConnection } from '../redis/connection.ts';

export interface KeyPages {
  /** The number of keys that the pages stand for. */
  readonly totalKeys: number;
  /** Each page is a fair sample by itself, so the reader may stop after any. */
  readonly pages: Iterable<readonly Buffer[]> | AsyncIterable<readonly Buffer[]>;
}

/** Takes up to `keysMax` keys, the same share of each slot. Undefined if the server denies the necessary commands. */
export async function sampleSlots(
  connection: RedisConnection,
  slots: readonly number[],
  keysMax: number,
): Promise<KeyPages | undefined> {
  const counts = await connection.pipeline(slots.map((slot) => ['CLUSTER', 'COUNTKEYSINSLOT', slot]));
  if (!counts.every((count) => typeof count === 'number')) return undefined;
  const totalKeys = counts.reduce((sum, count) => sum + count, 0);
  const sampledOf = (keys: number): number => (totalKeys <= keysMax ? keys : Math.floor((keys * keysMax) / totalKeys));
  let passed = 0;
  // Round the running total, because a slot's own share is often less than one key.
  const commands = counts.flatMap((count, at) => {
    const wanted = sampledOf(passed + count) - sampledOf(passed);
    passed += count;
    return wanted > 0 ? [['CLUSTER', 'GETKEYSINSLOT', slots[at] as number, wanted]] : [];
  });
  const replies = await connection.pipeline(commands);
  if (!replies.every(Array.isArray)) return undefined;
  const keys = (replies as Buffer[][]).flat();
  const pages = Array.from({ length: Math.ceil(keys.length / PAGE_SIZE) }, (): Buffer[] => []);
  for (const [at, key] of keys.entries()) pages[at % pages.length]?.push(key);
  // Keys may have been deleted since they were counted.
  return { totalKeys: totalKeys <= keysMax ? keys.length : totalKeys, pages };
}
