/** Measures keys before their values are requested. */
import { legacyLimits, limits } from '@holdfast/protocol';
import type { SourceConnection } from './connection.ts';

export interface SizedKey {
  readonly key: Buffer;
  /** As returned by TYPE. */
  type: string;
  /** The length of a string or the memory usage of a collection; infinite if MEMORY USAGE is unavailable. */
  bytes: number;
  elements: number;
  isTooLarge: boolean;
}

/** A collection with more distinct elements than this cannot fit into a session. */
const elementsMax = legacyLimits.valueBytesMax / 3;
/** Generous bounds on Redis's memory overhead, so that a collection that fits is not ruled out. */
const elementOverheadBytes = 256;
const allocationFactor = 4;

export function isCollection({ type }: SizedKey): boolean {
  return type === 'hash' || type === 'set';
}

export async function measureKeys(connection: SourceConnection, keys: readonly Buffer[]): Promise<SizedKey[]> {
  const lengths = await connection.callAll(keys.map((key) => ['STRLEN', key]));
  const sized = keys.map((key, i): SizedKey => {
    const bytes = Number(lengths[i]) || 0;
    return { key, type: 'string', bytes, elements: 0, isTooLarge: bytes > limits.valueBytesMax };
  });

  const others = sized.filter(({ bytes }) => bytes === 0);
  const types = await connection.callAll(others.map(({ key }) => ['TYPE', key]));
  for (const [i, entry] of others.entries()) entry.type = String(types[i]);

  const collections = others.filter(isCollection);
  const counts = await connection.callAll(
    collections.map(({ key, type }) => [type === 'hash' ? 'HLEN' : 'SCARD', key]),
  );
  for (const [i, entry] of collections.entries()) {
    entry.elements = Number(counts[i]) || 0;
    entry.isTooLarge = entry.elements > elementsMax;
  }

  const candidates = collections.filter(({ isTooLarge }) => !isTooLarge);
  const usages = await connection.pipeline(candidates.map(({ key }) => ['MEMORY', 'USAGE', key, 'SAMPLES', 0]));
  for (const [i, entry] of candidates.entries()) {
    const usage = usages[i];
    const usageMax = allocationFactor * limits.valueBytesMax + elementOverheadBytes * entry.elements;
    entry.bytes = typeof usage === 'number' ? usage : Number.POSITIVE_INFINITY;
    entry.isTooLarge = typeof usage === 'number' && usage > usageMax;
  }
  return sized;
}
