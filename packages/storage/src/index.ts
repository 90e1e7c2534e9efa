export { BackupDirectory, type BackupWriter, makeBackupDirectory } from './backup/backup-directory.ts';
export type { RemainingFiles } from './backup/file-names.ts';
export { type BackupPart, wallTimeOf } from './backup/manifest.ts';
export { checksum } from './bytes/bytes.ts';
export type { Agreement } from './directory/agreement.ts';
export { COPY_MARKER_FILE, readCopyMarker, writeCopyMarker } from './directory/copy-marker.ts';
export { DataDirectory } from './directory/data-directory.ts';
export { acquireLock } from './directory/directory-lock.ts';
export {
  type InitialMember,
  type KnownMember,
  type NodeRecord,
  readNodeRecord,
  writeNodeRecord,
} from './directory/node-record.ts';
export {
  commitRecovery,
  isRecoveryPending,
  recoveryArchivePath,
  recoveryWorkPaths,
  settleRecovery,
} from './directory/recovery.ts';
export {
  beginReplacement,
  completeReplacement,
  dropReplacement,
  grantReplacement,
  type Replacement,
  readReplacement,
} from './directory/replacement.ts';
export { readWholeFile, replaceWholeFile } from './directory/whole-file.ts';
export { Ballast, ballastSizeBytes } from './disk/ballast.ts';
export * from './disk/disk.ts';
export { makeDirectories } from './disk/make-directories.ts';
export { type DiskCopy, type DiskOperation, MemoryDisk, type MemoryDiskOptions } from './disk/memory-disk.ts';
export { NodeDisk } from './disk/node-disk.ts';
export { openFile } from './disk/open-file.ts';
export { reasonOf } from './disk/system-reason.ts';
export * from './engine/engine.ts';
export {
  commitStagedEngine,
  copyEngine,
  discardEngine,
  dropEngineAside,
  isEngineAside,
  originalEnginePath,
  putEngineBack,
  setEngineAside,
  settleStagedEngine,
  stagedEnginePath,
} from './engine/engine-directory.ts';
export {
  type CreateEngine,
  type CreateEngineOptions,
  type EngineModule,
  engineModuleName,
} from './engine/engine-module.ts';
export type { LevelDatabase } from './engine/level-port.ts';
export { copyReadableRecords } from './engine/leveldb/level-salvage.ts';
export { checkBackend, type EngineOptions, isBuiltIn, openEngine } from './engine/open-engine.ts';
export { type Codec, type Compression, codecs, defaultCompression, noCompression } from './envelope/compression.ts';
export { readKeyFile } from './envelope/key-file.ts';
export { Keyring, MasterKey } from './envelope/keyring.ts';
export * from './errors.ts';
export { Log } from './log/log.ts';
export { type AppendWork, type LogOptions, logSegmentSizeBytes } from './log/log-options.ts';
export type { Checkpoint, LogPosition } from './log/log-payload.ts';
export { awaitedLater } from './promises.ts';
export type { SnapshotWriter } from './snapshots/snapshot-file.ts';
export { SnapshotFiles } from './snapshots/snapshot-files.ts';
export { CHUNK_BYTES_MAX, FrameChecker, FrameWriter, type SnapshotTotals } from './snapshots/snapshot-frames.ts';
