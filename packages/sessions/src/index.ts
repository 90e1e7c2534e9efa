/** The replicated state machine of Holdfast: what a session is and what each command does. */

export type { Overlay } from './commands/overlay.ts';
export { secretParts } from './engine/keys.ts';
export type { EventLogOptions, EventPageBounds } from './events/event-log.ts';
export { shardOf } from './hash.ts';
export type { StateFacts } from './machine-state.ts';
export { expiryAfterTouch, isLive, metadataOf } from './records/session-record.ts';
export { encodeRestoreChunk, restoreItemBytes } from './restore/restore-chunk.ts';
export { tombstoneKeptMs } from './restore/tombstones.ts';
export { SessionMachine } from './session-machine.ts';
export { logRangeChunks, readLogRange } from './snapshots/log-range.ts';
export { recoveredSnapshot } from './snapshots/recovered-snapshot.ts';
export { sessionItems } from './snapshots/snapshot-sessions.ts';
export type { Applied, LogEntry, MemberRecord, Reply, SessionMachineOptions, SessionRecord } from './types.ts';
export { builtInVersions, firstVersion, type MachineVersions, refuseAbove } from './versions.ts';
