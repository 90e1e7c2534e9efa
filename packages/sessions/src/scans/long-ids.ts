/**
 * The list order of IDs that are too long for a cursor. IDs with the same shard and stem (first 960 bytes) are adjacent
 * in a scan, and are listed in the order of their hashes (digests). A cursor then needs only the stem, digest and shard
 * to resume after an ID, even one that has been deleted.
 */
import { limits } from '@holdfast/protocol';
import { murmur3, type ScanPosition } from '@holdfast/tables';
import { textOf, utf8, utf8Copy } from '../bytes.ts';
import { shardOf } from '../hash.ts';
import type { SessionHead } from '../records/record-codec.ts';

const STEM_BYTES = 960;
const DIGEST_LENGTH = 16;

interface Member {
  readonly position: string;
  readonly head: SessionHead;
}

/** An ID's first `STEM_BYTES` bytes, extended to a character boundary. Undefined if that is the whole ID. */
function stemOf(id: string): string | undefined {
  if (id.length * 3 <= STEM_BYTES) return undefined;
  const { bytes, length } = utf8(id);
  let end = STEM_BYTES;
  while (end < length && ((bytes[end] ?? 0) & 0xc0) === 0x80) end += 1;
  return end < length ? textOf(bytes.subarray(0, end)) : undefined;
}

/** The position that a cursor stores: a short ID itself, or the stem, digest and shard of a long one. */
export function positionOf({ id, shard }: SessionHead): string {
  const stem = stemOf(id);
  if (stem === undefined) return id;
  const { bytes, length } = utf8(id);
  const lanes = [1, 2].map((seed) => (murmur3(bytes, length, seed) >>> 0).toString(16).padStart(8, '0'));
  return stem + lanes.join('') + shard;
}

/** Where a scan resumes. For a long ID, that is before all IDs that share its stem. */
export function scanStartOf(position: string, shards: number): ScanPosition {
  const stem = stemOf(position);
  if (stem === undefined) return { partition: shardOf(position, shards), key: utf8Copy(position) };
  return { partition: (Number(position.slice(stem.length + DIGEST_LENGTH)) >>> 0) % shards, key: utf8Copy(stem) };
}

/** A key shared by long IDs with the same shard and stem. Undefined for a short ID. */
function groupOf(position: string): string | undefined {
  const stem = stemOf(position);
  return stem === undefined ? undefined : stem + position.slice(stem.length + DIGEST_LENGTH);
}

/** Truncates sorted `members` at `limit`, or after the ID with which their total size exceeds a page's size limit. */
function firstPage(members: readonly Member[], limit: number): Member[] {
  let idBytes = 0;
  const last = members.findIndex(({ head }) => {
    idBytes += head.id.length;
    return idBytes > limits.listPageBytesMax;
  });
  return members.slice(0, last < 0 ? limit : Math.min(limit, last + 1));
}

/**
 * Reorders a scan that began at `scanStartOf(after)`, so that long IDs with the same stem are sorted by `positionOf`.
 * Of each such group, only enough IDs for one page plus one result are kept. The caller must not read further, or it
 * could miss IDs.
 */
export async function* inListOrder(
  slices: AsyncIterable<readonly SessionHead[]>,
  after: string,
  limit: number,
): AsyncGenerator<readonly SessionHead[]> {
  const resumed = groupOf(after);
  let current: string | undefined;
  let members: Member[] = [];
  /** The size of the IDs that were added since `members` was last truncated. */
  let addedBytes = 0;
  const sorted = (): Member[] => {
    addedBytes = 0;
    members.sort((left, right) => (left.position < right.position ? -1 : 1));
    return firstPage(members, limit);
  };
  for await (const slice of slices) {
    const ready: SessionHead[] = [];
    for (const head of slice) {
      const position = positionOf(head);
      const group = groupOf(position);
      if (group !== current) {
        for (const member of sorted()) ready.push(member.head);
        members = [];
        current = group;
      }
      if (group === undefined) ready.push(head);
      else if (group !== resumed || position > after) {
        members.push({ position, head });
        addedBytes += head.id.length;
      }
      if (members.length >= 2 * limit || addedBytes > limits.listPageBytesMax) members = sorted();
      if (ready.length >= limit) break;
    }
    yield ready;
  }
  yield sorted().map(({ head }) => head);
}
