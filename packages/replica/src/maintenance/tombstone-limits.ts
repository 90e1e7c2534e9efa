/** How much of a node's disk and memory tombstones may take. A ratio of 1 means that they have reached their limit. */
import { Threshold } from '@holdfast/base';
import { DISK_MARGIN_BYTES } from '../state/disk-space.ts';

/** The margin grows with the data, because freeing space takes longer. */
const MARGIN_SHARE = 1 / 16;
/** Tombstones may always take this size, and this share of the data. Dropping fewer would hardly delay a shortage. */
const diskBytesMin = new Threshold('replica.tombstoneBytesMin', 16 * 1_048_576, [1, 64]);
const DISK_SHARE_MIN = 0.05;
/** Likewise, as a share of the memory budget. */
const MEMORY_SHARE_MIN = 0.1;
/** The budget's first step, which shrinks the caches, follows shortly above this share. */
const MEMORY_FULL_SHARE = 0.7;

/** Sizes on disk, after compression. */
export interface DiskUsage {
  readonly tombstoneBytes: number;
  /** All tables, including the tombstones. */
  readonly tableBytes: number;
  /** What can still be written before the node refuses writes. Negative if it does. */
  readonly spareBytes: number;
  /** The volume's files besides the node's tables and log. Infinite if unknown. */
  readonly otherBytes: number;
}

/** What tombstones and tables take in the file of a received snapshot, which is not compressed. */
export type SnapshotSizes = Pick<DiskUsage, 'tombstoneBytes' | 'tableBytes'>;

/**
 * The usage of a node that has received a snapshot of its own size, and holds that file beside its tables. Undefined if
 * the file would not fit even without any tombstones, so that dropping them is of no use.
 */
export function withSnapshot(usage: DiskUsage, snapshot: SnapshotSizes): DiskUsage | undefined {
  const tombstoneBytes = usage.tombstoneBytes + snapshot.tombstoneBytes;
  const spareBytes = usage.spareBytes - snapshot.tableBytes;
  if (tombstoneBytes + spareBytes <= 0) return undefined;
  return { ...usage, tombstoneBytes, tableBytes: usage.tableBytes + snapshot.tableBytes, spareBytes };
}

interface DiskVerdict {
  readonly ratio: number;
  /** The tombstones are within half a margin of their limit, so other space must be freed now. */
  readonly isNear: boolean;
  /** The tables have grown, and taken the tombstones to their limit. */
  readonly isOutgrown: boolean;
  /** The tombstones are at their limit, and the tables have no space left to grow, although other files are small. */
  readonly isFilled: boolean;
}

export class DiskLimit {
  /** The sizes when space became scarce, the tables last shrank to a new low, or other files last grew much. */
  #base = { tableBytes: Number.POSITIVE_INFINITY, otherBytes: 0 };

  /** Call at regular intervals. The verdict tells a shortage that the tables have caused from one that other files have. */
  judge({ tombstoneBytes, tableBytes, spareBytes, otherBytes }: DiskUsage): DiskVerdict {
    const marginBytes = Math.max(DISK_MARGIN_BYTES, MARGIN_SHARE * tableBytes);
    const haveOthersGrown = otherBytes > this.#base.otherBytes + marginBytes / 2;
    if (spareBytes >= 2 * marginBytes || tableBytes < this.#base.tableBytes || haveOthersGrown)
      this.#base = { tableBytes, otherBytes };
    const allowedBytes = Math.max(diskBytesMin.value, DISK_SHARE_MIN * tableBytes);
    const limitBytes = Math.max(allowedBytes, tombstoneBytes + spareBytes - marginBytes);
    const ratio = tombstoneBytes / limitBytes;
    return {
      ratio,
      isNear:
        diskBytesMin.isReachedBy(tombstoneBytes) && tombstoneBytes >= allowedBytes && spareBytes < 1.5 * marginBytes,
      isOutgrown: ratio >= 1 && tableBytes - this.#base.tableBytes >= marginBytes / 4,
      isFilled: ratio >= 1 && spareBytes < marginBytes / 4 && otherBytes < tombstoneBytes / 2,
    };
  }
}

export function memoryRatio(
  tombstoneBytes: number,
  { usedBytes, limitBytes }: Record<'usedBytes' | 'limitBytes', number>,
): number {
  const spareBytes = MEMORY_FULL_SHARE * limitBytes - usedBytes;
  return tombstoneBytes / Math.max(MEMORY_SHARE_MIN * limitBytes, tombstoneBytes + spareBytes);
}
