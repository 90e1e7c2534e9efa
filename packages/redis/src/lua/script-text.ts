import { createHash } from 'node:crypto';

const shas = new WeakMap<Uint8Array, string>();

/**
 * Copies a script's text for a cache, and remembers the copy's SHA-1. A request that runs a cached text may send the
 * SHA-1 in its place.
 */
export function cachedText(source: Uint8Array): Buffer {
  // Avoids Node's buffer pool, where a short text would retain a whole slab.
  const text = Buffer.from(new Uint8Array(source).buffer);
  shas.set(text, shaOf(source));
  return text;
}

export function isCachedText(source: Uint8Array): boolean {
  return shas.has(source);
}

export function shaOf(source: Uint8Array): string {
  return shas.get(source) ?? createHash('sha1').update(source).digest('hex');
}
