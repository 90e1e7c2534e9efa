import type { BackupStatus, DiskRoom, QuotaInfo } from '@holdfast/protocol';
import type { TokenLifetime } from './health/cluster.ts';

/** How a node stands at one moment. Made for who asks. */
export interface Gauges {
  readonly process: ProcessGauges;
  /** Undefined while the node opens what its disk holds. */
  readonly member: MemberGauges | undefined;
}

export interface ProcessGauges {
  /** The wall clock now. */
  readonly wallMs: number;
  /** Of the software. */
  readonly version: string;
  /** By the wall clock. */
  readonly startedAtMs: number;
  /** All memory that the process has in the machine, also that of its other threads. */
  readonly memoryBytes: number;
  /** The same without mapped files, where the system reports it. */
  readonly anonymousMemoryBytes?: number | undefined;
  /** What the machine has, or the container that limits this process. */
  readonly memoryBytesMax: number;
  /** Used so far. */
  readonly processorMs: number;
  /** The part of that in the kernel. */
  readonly systemProcessorMs?: number;
  /** The highest that `memoryBytes` has been. */
  readonly peakMemoryBytes?: number;
}

export interface ReplicaGauges {
  readonly term: number;
  readonly isLeader: boolean;
  /** Somebody leads, as far as this node knows: without a majority nobody does for long. */
  readonly hasLeader: boolean;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly sessions: number;
  /** Of their data, before compression. */
  readonly sessionBytes: number;
  /** What sessions in memory take, and may take: others are read from the engine. */
  readonly sessionMemoryBytes: number;
  readonly sessionMemoryBytesMax: number;
  /** The records of deleted keys on this node. `storedBytes` is their size before compression. */
  readonly tombstones: { readonly count: number; readonly storedBytes: number; readonly memoryBytes: number };
  /** Changes that the engine does not have yet. */
  readonly unwrittenBytes: number;
  /** Writes that were taken in here and are not applied yet. */
  readonly waitingWriteBytes: number;
  readonly logBytes: number;
  readonly disk: DiskRoom;
  /** Undefined: nobody looks. */
  readonly diskFreeBytes: number | undefined;
}

export interface MemberGauges extends ReplicaGauges {
  readonly name: string;
  readonly clusterId: string;
  readonly isServing: boolean;
  readonly members: number;
  readonly voters: number;
  readonly votersUp: number;
  readonly clients: number;
  /** Requests taken in and not yet answered. */
  readonly openRequests: number;
  /** Replies that wait for clients to read them. */
  readonly waitingReplyBytes: number;
  /** Of the backups that this node takes by itself; null: it takes none. */
  readonly backup: BackupStatus | null;
  /** How often one is to be taken; undefined: not known, or never. */
  readonly backupEveryMs: number | undefined;
  readonly refusesStores: boolean;
  /** This node's wall clock minus the cluster's time. Undefined while it does not know that. */
  readonly clockErrorMs: number | undefined;
  /** Those that expire. */
  readonly tokens: readonly TokenLifetime[];
  readonly quotas: readonly QuotaInfo[];
  /** All other members; of two with one name, the newer. */
  readonly peers: readonly PeerGauges[];
}

export interface PeerGauges {
  readonly name: string;
  readonly isUp: boolean;
  /** There and back, the shortest of the last minute; null: not known. */
  readonly roundTripMs: number | null;
  /** Its wall clock minus that of this node; null: not known. */
  readonly clockOffsetMs: number | null;
}
