export { type ClusterSettings, settingsOf } from './cluster-settings.ts';
export { LAST_RESTORE_ID } from './last-restore.ts';
export * from './logins.ts';
export { checkedRestoreChunks, checkRestorable } from './restore-check.ts';
export { restoreIdleMs } from './restore-commands.ts';
export { expireSessions, latestExpiryIn, type RestoreChunk, restoreChunks, shiftTimes } from './restore-source.ts';
export { positionOfOtherCluster } from './restores.ts';
export { REVISION_OF_OTHER_CLUSTER, TOMBSTONE_KEPT_MS, tombstoneRetention } from './tombstones.ts';
