import type { Entry } from './types.ts';

/**
 * An entry's size in etcd's encoding, so that batches split exactly as in etcd's test transcripts. The limits on
 * in-flight and uncommitted bytes count only payloads instead.
 */
export function entrySizeBytes({ term, index, data }: Entry): number {
  const payload = data.length === 0 ? 0 : 1 + varintBytes(data.length) + data.length;
  return 2 + 1 + varintBytes(term) + 1 + varintBytes(index) + payload;
}

export function entriesSizeBytes(entries: readonly Entry[]): number {
  let total = 0;
  for (const entry of entries) total += entrySizeBytes(entry);
  return total;
}

export function payloadsSizeBytes(entries: readonly Entry[]): number {
  let total = 0;
  for (const { data } of entries) total += data.length;
  return total;
}

/** The longest prefix of `entries` within `sizeBytesMax`, but at least one entry. */
export function limitSize(entries: readonly Entry[], sizeBytesMax: number): readonly Entry[] {
  let total = 0;
  for (const [position, entry] of entries.entries()) {
    total += entrySizeBytes(entry);
    if (total > sizeBytesMax && position > 0) return entries.slice(0, position);
  }
  return entries;
}

function varintBytes(value: number): number {
  let bytes = 1;
  for (let rest = value; rest >= 128; rest = Math.floor(rest / 128)) bytes += 1;
  return bytes;
}
