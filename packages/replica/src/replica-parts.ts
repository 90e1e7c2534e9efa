import type { Executor } from '@holdfast/protocol';
import type { Message, NodeId } from '@holdfast/raft';
import type { Keyring, MasterKey } from '@holdfast/storage';
import type { Environment } from './environment.ts';
import type { PeerFrameHeader } from './peer-codec.ts';
import type { AppliedLogPorts } from './state/applied-log.ts';
import type { DiskSpaceOptions } from './state/disk-space.ts';
import type { IncomingState, WantedState } from './state/snapshot-receiver.ts';
import type { Stored } from './state/storage-boot.ts';

/** What every frame says besides its messages. */
export type FrameFacts = Omit<PeerFrameHeader, 'epoch'>;

/** Who a replica is. */
interface ReplicaIdentity {
  readonly clusterId: string;
  readonly nodeId: NodeId;
  /** How it is called in reports. */
  readonly name: string;
}

/** The ways to the other members, and to whoever runs this replica. */
interface ReplicaPeers {
  readonly send: (messages: readonly Message[]) => void;
  /** Whether messages to that peer can be sent now. */
  readonly isReachable: (nodeId: NodeId) => boolean;
  /** Opens the state of another member, from its `serveState`; the leader's only if no other has it. */
  readonly fetchState: (wanted: WantedState) => Promise<IncomingState>;
  /** Applied entries of another member, from its `backups.appliedLog`. @throws {RequestError} BACKUP_GAP when nobody has them */
  readonly fetchEntries: AppliedLogPorts['fetchEntries'];
  readonly onLeader: (lead: NodeId) => void;
  /** A read is about to block this node for up to this long. */
  readonly onStall: (durationMs: number) => void;
  /** The configuration or the member table changed. */
  readonly onMembers: () => void;
}

/** How a replica works; what is not given is the default. */
export interface ReplicaSettings {
  readonly logKeepBytes: number;
  /** Of log kept for backups that go on, at most; beyond it the log is trimmed, and they must begin anew. */
  readonly backupLogBytesMax: number;
  /** Changes that trigger a checkpoint. Default 128 MiB. */
  readonly checkpointBytes?: number | undefined;
  /** Time between sweeps by the leader; 0: only when asked. */
  readonly cleanupIntervalMs: number;
  /** IDs per expire command. The sweeper's other sizes derive from it. Default 100. */
  readonly sweepBatchSize?: number | undefined;
  /** Watches the room on the disk. Absent: there always is enough. */
  readonly diskSpace?: DiskSpaceOptions | undefined;
  /**
   * A heartbeat goes out every two ticks, and an election begins after 10 to 19 without one: longer where messages take
   * tens of milliseconds. The same on all nodes. Default 50.
   */
  readonly tickMs?: number | undefined;
  /** While this node leads, it serves reads under a lease, which relies on clocks (Raft thesis §6.4.1). Default false. */
  readonly leaseReads?: boolean | undefined;
  /** How long a follower refuses to vote after it grants a lease. The same on all nodes. Default 80. */
  readonly leasePromiseMs?: number | undefined;
  /** Keeps the cluster at its current state machine version. Default false. */
  readonly holdUpgrade?: boolean | undefined;
  /** Proposed and not yet applied by the leader; more is refused with OVERLOADED. Default 32 MiB. */
  readonly uncommittedBytesMax?: number | undefined;
  /** Handed out to be applied and not yet applied. Default 16 MiB. */
  readonly unappliedBytesMax?: number | undefined;
  /** What seals log, engine and snapshot files. Default: nothing does. */
  readonly keyring?: Keyring | undefined;
  /** Reads the keys anew, oldest first. @throws {StorageError} `KEY_FILE_UNUSABLE` */
  readonly readKeys?: (() => Promise<readonly MasterKey[]>) | undefined;
}

/** What a replica is made of. Everything that touches the world is passed in. */
export interface ReplicaParts {
  readonly identity: ReplicaIdentity;
  readonly environment: Environment;
  /** What its disk holds, opened. */
  readonly stored: Stored;
  readonly peers: ReplicaPeers;
  /** Executes the requests of all nodes while this one leads. */
  readonly executor?: Executor;
  readonly settings: ReplicaSettings;
}
