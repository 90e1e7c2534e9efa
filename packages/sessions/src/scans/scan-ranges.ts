/** Where in the engine the sessions of a filter are to be looked for. */
import { type ListFilter, RequestError } from '@holdfast/protocol';
import { compareBytes, prefixEnd, textOf } from '../bytes.ts';
import {
  type KeyRange,
  sessionKey,
  sessionKeyShard,
  sessionRange,
  tagKey,
  tagRange,
  userKey,
  userRange,
} from '../engine/keys.ts';
import type { Place } from './scan-order.ts';

/** A scan runs over the sessions themselves, or over the index of a user or a tag. */
export interface Scan {
  readonly isIndex: boolean;
  /** Of the shards that the filter covers. */
  readonly firstShard: number;
  readonly lastShard: number;
  /** What the filter covers, from a shard on. */
  readonly rangeFrom: (shard: number) => KeyRange;
  /** See `readSlices`. */
  readonly nextWanted?: (key: Uint8Array) => Uint8Array;
  /** The key of a session in the scanned range. */
  readonly keyOf: (shard: number, id: string) => Uint8Array;
}

/**
 * @param hidesKeys the engine has an order of its own within a shard
 * @throws {RequestError} VALIDATION for a shard that this cluster does not have
 */
export function scanFor({ user, tag, shard, prefix }: ListFilter, shards: number, hidesKeys: boolean): Scan {
  if (shard !== undefined && shard >= shards) throw noShard(shard, shards);
  const covered = { firstShard: shard ?? 0, lastShard: shard ?? shards - 1 };
  const from = (range: (shard?: number) => KeyRange) => (first: number) =>
    shard === undefined ? { from: range(first).from, to: range().to } : range(shard);
  if (user !== undefined) {
    const rangeFrom = from((at) => userRange(user, at));
    return { ...covered, isIndex: true, rangeFrom, keyOf: (at, id) => userKey(user, at, id) };
  }
  if (tag !== undefined) {
    const rangeFrom = from((at) => tagRange(tag, at));
    return { ...covered, isIndex: true, rangeFrom, keyOf: (at, id) => tagKey(tag, at, id) };
  }
  const all = { ...covered, isIndex: false, rangeFrom: from(sessionRange), keyOf: sessionKey };
  if (prefix === undefined || prefix === '' || hidesKeys) return all;
  // Within a shard ids are in order, so those with a prefix stand together.
  const within = (at: number) => prefixRange(sessionKey(at, prefix));
  if (shard !== undefined) return { ...all, rangeFrom: () => within(shard) };
  const nextWanted = (key: Uint8Array) => {
    const at = sessionKeyShard(key);
    return within(compareBytes(key, within(at).to) < 0 ? at : at + 1).from;
  };
  return { ...all, nextWanted };
}

/** A cursor can only move the start forward: it never reaches what the filter does not cover. */
export function rangeBehind(scan: Scan, after: Place | undefined, hidesKeys: boolean) {
  if (after === undefined) return scan.rangeFrom(scan.firstShard);
  const range = scan.rangeFrom(after.shard);
  return hidesKeys ? range : { ...range, after: scan.keyOf(after.shard, textOf(after.id)) };
}

function prefixRange(prefix: Uint8Array): KeyRange {
  return { from: prefix, to: prefixEnd(prefix) };
}

function noShard(shard: number, shards: number): RequestError {
  return new RequestError({
    code: 'VALIDATION',
    problem: `shard ${shard} does not exist: this cluster has shards 0-${shards - 1}`,
    hint: 'run holdfast stats to list the shards',
  });
}
