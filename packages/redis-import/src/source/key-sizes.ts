/** Measures keys before their values are requested. */
import { type CollectionKind, limits } from '@holdfast/protocol';
import { ErrorReply } from '@redis/client';
import type { RedisConnection } from '../redis/connection.ts';
import { commandError } from '../redis/errors.ts';

export interface SizedKey {
  readonly key: Buffer;
  /** As returned by TYPE. */
  type: string;
  /** The length of a string or the memory usage of a collection; infinite if MEMORY USAGE is unavailable. */
  bytes: number;
  elements: number;
  isTooLarge: boolean;
}

const countCommands: Readonly<Record<CollectionKind, string>> = {
  hash: 'HLEN',
  set: 'SCARD',
  list: 'LLEN',
  zset: 'ZCARD',
  stream: 'XLEN',
};
/** Measuring every member of a large collection would block the source. */
const SAMPLES_MAX = 20_000;

export function isCollection(entry: SizedKey): entry is SizedKey & { readonly type: CollectionKind } {
  return Object.hasOwn(countCommands, entry.type);
}

export async function measureKeys(
  connection: RedisConnection,
  keys: readonly Buffer[],
  samples = SAMPLES_MAX,
): Promise<SizedKey[]> {
  const lengths = await connection.callAll(keys.map((key) => ['STRLEN', key]));
  const sized = keys.map((key, i): SizedKey => {
    const bytes = Number(lengths[i]) || 0;
    return { key, type: 'string', bytes, elements: 0, isTooLarge: bytes > limits.valueBytesMax };
  });

  const others = sized.filter(({ bytes }) => bytes === 0);
  const types = await connection.callAll(others.map(({ key }) => ['TYPE', key]));
  for (const [i, entry] of others.entries()) entry.type = String(types[i]);

  const collections = others.filter(isCollection);
  const counts = await connection.pipeline(collections.map(({ key, type }) => [countCommands[type], key]));
  for (const [i, entry] of collections.entries()) {
    const count = counts[i];
    // A denied XLEN is not fatal: `KeyReader` skips streams that it may not read.
    if (count instanceof ErrorReply && entry.type !== 'stream' && !count.message.startsWith('WRONGTYPE'))
      throw commandError(connection.address, countCommands[entry.type], count);
    entry.elements = Number(count) || 0;
    entry.isTooLarge = entry.elements > limits.collectionMembersMax;
  }

  const candidates = collections.filter(({ isTooLarge }) => !isTooLarge);
  const usages = await connection.pipeline(candidates.map(({ key }) => ['MEMORY', 'USAGE', key, 'SAMPLES', samples]));
  for (const [i, entry] of candidates.entries()) {
    const usage = usages[i];
    entry.bytes = typeof usage === 'number' ? usage : Number.POSITIVE_INFINITY;
  }
  return sized;
}
