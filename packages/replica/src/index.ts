/** One copy of the replicated state: the loop around Raft, writes, reads and storage, without a network of its own. */

export { electionTimeoutMs, FOLLOWER_LEASE_MS } from './driver/raft-config.ts';
export type { Environment } from './environment.ts';
export { CopiedDirectoryError, CopyGuard } from './members/copy-guard.ts';
export type { TransferOutcome } from './members/leadership-transfers.ts';
export type { Membership } from './members/membership.ts';
export type { PeerClaim, Promised } from './members/peer-memory.ts';
export { type PeerObjection, removedFromCluster } from './members/peer-trust.ts';
export { bestTransferTarget } from './members/transfer-target.ts';
export {
  decodeMessages,
  encodedMessageBytes,
  encodeMessages,
  FRAME_HEADER_BYTES,
  MESSAGES_PER_FRAME_MAX,
  PeerError,
  type PeerFrameHeader,
} from './peer-codec.ts';
export { type DowngradeOutcome, downgrade } from './recovery/downgrade.ts';
export type { Losses } from './recovery/losses.ts';
export { planRecovery, type RecoveryPlan, recover, undecidedLogins, undecidedTokens } from './recovery/recover.ts';
export { salvageSurvivor } from './recovery/salvage.ts';
export { openSurvivor, type Survivor } from './recovery/survivor.ts';
export { chosenTokens, type TokenChoice } from './recovery/tokens.ts';
export { Replica } from './replica.ts';
export type { FrameInfo, ReplicaParts, ReplicaSettings } from './replica-parts.ts';
export { gap, type LogPosition } from './state/applied-log.ts';
export { AppliedWaiters } from './state/applied-waiters.ts';
export type { DiskSpaceOptions } from './state/disk-space.ts';
export type { IncomingSnapshot, SnapshotWanted } from './state/snapshot-receiver.ts';
export type { ServedSnapshot } from './state/snapshot-sender.ts';
export { createLog, openStorage, type Stored } from './state/storage-boot.ts';
export type { StorageBootPorts } from './state/storage-boot-ports.ts';
export type { Clock, Timer } from './time/clock.ts';
export type { SystemCommands } from './writes/system-commands.ts';
