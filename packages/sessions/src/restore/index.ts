export { checkedRestoreChunks, checkRestorable } from './restore-check.ts';
export { restoreIdleMs } from './restore-commands.ts';
export { latestExpiryIn, type RestoreChunk, restoreChunks, shiftTimes } from './restore-source.ts';
export { positionOfOtherCluster } from './restores.ts';
export { REVISION_OF_OTHER_CLUSTER, TOMBSTONE_KEPT_MS, tombstoneRetention } from './tombstones.ts';
