/** A file on the in-memory disk, with the undo data needed to simulate a power cut. */

/** The unit that a disk writes or loses atomically. */
const SECTOR_BYTES = 512;

/** The previous contents of sectors, by number, to which a crash may revert them. */
type Undo = Map<number, Uint8Array>;

export interface Inode {
  bytes: Uint8Array;
  size: number;
  /** The earlier size to which a crash may revert the file. Undefined while `size` is durable. */
  undoSize: number | undefined;
  /** Sectors written since the last sync began. */
  undo: Undo;
  /** Sectors covered by each in-flight sync, oldest first. */
  syncing: Undo[];
  /** Sectors covered by syncs that failed. */
  undecided: Undo[];
}

export function newInode(): Inode {
  return { bytes: new Uint8Array(0), size: 0, undoSize: undefined, undo: new Map(), syncing: [], undecided: [] };
}

function reserve(inode: Inode, size: number): void {
  if (size <= inode.bytes.length) return;
  const grown = new Uint8Array(Math.max(size, inode.bytes.length * 2, SECTOR_BYTES));
  grown.set(inode.bytes);
  inode.bytes = grown;
}

function remember(inode: Inode, from: number, to: number): void {
  for (let sector = Math.floor(from / SECTOR_BYTES); sector * SECTOR_BYTES < to; sector += 1) {
    if (inode.undo.has(sector)) continue;
    const stored = inode.bytes.subarray(sector * SECTOR_BYTES, (sector + 1) * SECTOR_BYTES);
    const old = Buffer.allocUnsafe(SECTOR_BYTES).fill(0, stored.length);
    old.set(stored);
    inode.undo.set(sector, old);
  }
}

export function write(inode: Inode, part: Uint8Array, position: number): void {
  const end = position + part.length;
  reserve(inode, end);
  remember(inode, position, end);
  inode.bytes.set(part, position);
  if (end > inode.size) {
    inode.undoSize ??= inode.size;
    inode.size = end;
  }
}

function zeroAfter(inode: Inode, size: number): void {
  remember(inode, size, inode.size);
  inode.bytes.fill(0, size, inode.size);
}

/** A sync covers only the writes made before it began. */
export function beginSync(inode: Inode): { succeed: () => void; fail: () => void } {
  const covered = inode.undo;
  const sizeCovered = inode.size;
  inode.undo = new Map();
  inode.syncing.push(covered);
  return {
    succeed: () => {
      // This sync also makes durable the writes covered by earlier syncs that are still in flight.
      const earlier = inode.syncing.splice(0, inode.syncing.indexOf(covered) + 1);
      // An earlier sync of these sectors may have failed. They have now been rewritten and synced, so drop the undo
      // data of that failure.
      for (const undo of earlier) for (const sector of undo.keys()) forget(inode.undecided, sector);
      if (inode.size === sizeCovered) inode.undoSize = undefined;
      else if (inode.undoSize !== undefined) inode.undoSize = Math.min(sizeCovered, inode.size);
    },
    fail: () => {
      // After a failed sync, Linux marks the sectors clean, so no later sync writes them ("fsyncgate").
      if (!inode.syncing.includes(covered)) return;
      inode.syncing = inode.syncing.filter((undo) => undo !== covered);
      inode.undecided.push(covered);
    },
  };
}

function forget(undos: readonly Undo[], sector: number): void {
  for (const undo of undos) undo.delete(sector);
}

export function read(inode: Inode, target: Uint8Array, position: number): number {
  const end = Math.min(inode.size, position + target.length);
  if (end <= position) return 0;
  target.set(inode.bytes.subarray(position, end));
  return end - position;
}

export function truncate(inode: Inode, sizeBytes: number): void {
  inode.undoSize ??= inode.size;
  if (sizeBytes > inode.size) reserve(inode, sizeBytes);
  // Zero the removed bytes, in case the file grows again. They are saved first, because a crash may restore them.
  else zeroAfter(inode, sizeBytes);
  inode.size = sizeBytes;
}

/** Simulates a power cut by randomly reverting the file's unsynced sectors and size. */
export function tear(inode: Inode, random: () => number): void {
  // Newest first, so that each sector ends in one of the states it has really been in.
  for (const undo of [inode.undo, ...inode.syncing.reverse(), ...inode.undecided.reverse()]) {
    for (const [sector, old] of undo) {
      const at = sector * SECTOR_BYTES;
      if (random() < 0.5) inode.bytes.set(old.subarray(0, Math.max(0, inode.bytes.length - at)), at);
    }
  }
  if (inode.undoSize !== undefined && random() < 0.5) {
    const size = inode.undoSize;
    if (size < inode.size) inode.bytes.fill(0, size, inode.size);
    inode.size = size;
  }
  inode.undo = new Map();
  inode.syncing = [];
  inode.undecided = [];
  inode.undoSize = undefined;
}

export function tornCopy(inode: Inode, random: () => number): Inode {
  const copy = { ...inode, bytes: inode.bytes.slice(), syncing: [...inode.syncing], undecided: [...inode.undecided] };
  tear(copy, random);
  return copy;
}
