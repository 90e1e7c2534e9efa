/** Hashes that are part of the replicated state: none of them may ever change. */
import { finish, hashIdAt, mix, scramble } from '@holdfast/tables';
import { SHORT_TEXT_MAX, utf8, utf8OfId } from './bytes.ts';

/** A checksum that continues from `seed`, the checksum of the preceding bytes, as CRC-32 does. */
export type HashBytes = (bytes: Uint8Array, seed: number) => number;

export function hashId(id: string): number {
  if (id.length > SHORT_TEXT_MAX) {
    const { view, length } = utf8OfId(id);
    return hashIdAt(view, 0, length);
  }
  // Most IDs are ASCII, so compute MurmurHash3 directly from the string, without encoding it.
  let hash = 0;
  let word = 0;
  let bits = 0;
  for (let i = 0; i < id.length; i++) {
    const code = id.charCodeAt(i);
    bits |= code;
    word |= code << ((i & 3) << 3);
    if ((i & 3) !== 3) continue;
    hash = mix(hash, word);
    word = 0;
  }
  if (bits < 0x80) return finish(hash ^ scramble(word) ^ id.length);
  const { view, length } = utf8OfId(id);
  return hashIdAt(view, 0, length);
}

/** The shard of an id: stable for the life of a cluster. */
export function shardOf(id: string, shards: number): number {
  return hashId(id) % shards;
}

/** Hashes a user and tags. Their lengths are included, so that the tags `['a', 'b']` and `['ab']` differ. */
export function hashLabels(user: string | null, tags: readonly string[]): number {
  if (user === null && tags.length === 0) return 0;
  let hash = user === null ? 1 : mixText(2, user);
  for (const tag of tags) hash = mixText(hash, tag);
  return hash;
}

export function hashFields(fields: readonly { readonly field: string; readonly revision: number }[]): number {
  let hash = 0;
  for (const { field, revision } of fields) hash = mix(mixText(hash, field), foldNumber(revision));
  return hash >>> 0;
}

/** Folds all bits of a safe integer into 32 bits. */
export function foldNumber(value: number): number {
  return (value | 0) ^ Math.imul((value / 4_294_967_296) | 0, 0x9e3779b1);
}

function mixText(seed: number, text: string): number {
  const { view, length } = utf8(text);
  return hashIdAt(view, 0, length, seed);
}
