/** Sessions that are computed from their index, so that loading and verifying need no memory per session. */
import { randomBytes } from 'node:crypto';
import { mix, valueSizeBytes } from '../../../e2e/src/workload.ts';

export const ttlMs = 86_400_000;
/** The one key that is stored besides the sessions. It never expires. */
export const probeId = 'probe';

/** Values are slices of this. It is much larger than a compressor's window, so they do not compress. */
const pool = randomBytes(64 * 2 ** 20);
const idWords = new Uint32Array(6);
const idBytes = Buffer.from(idWords.buffer);

/** 32 random-looking characters, unique for each index. */
export function idAt(index: number): string {
  let word = index;
  for (let at = 0; at < idWords.length; at += 1) {
    word = mix(word + 0x9e3779b9);
    idWords[at] = word;
  }
  return idBytes.toString('base64url');
}

/** @param version differs for each write of a session, and is 0 for the last one */
export function valueAt(index: number, version: number): Buffer {
  const offset = mix(mix(index) + version) % (pool.length - valueSizeBytes);
  return pool.subarray(offset, offset + valueSizeBytes);
}

export function userAt(index: number): string {
  return `user-${index >> 1}`;
}

/** Up to 1,000 evenly spaced indexes, including the last one written. */
export function sampleOf(sessions: number): number[] {
  const length = Math.min(sessions, 1_000);
  return Array.from({ length }, (_, at) => sessions - 1 - Math.floor((at * sessions) / length));
}
