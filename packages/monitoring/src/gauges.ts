import type { BackupStatus, DiskState, ObservedPolicy, QuotaInfo } from '@holdfast/protocol';
import type { TokenLifetime } from './health/cluster.ts';

/** A node's state at one moment, computed on demand. */
export interface Gauges {
  readonly process: ProcessGauges;
  /** Undefined while the node opens its storage. */
  readonly member: MemberGauges | undefined;
}

export interface ProcessGauges {
  readonly wallMs: number;
  readonly version: string;
  /** When the process started, on the wall clock. */
  readonly startedAtMs: number;
  /** Resident memory of the process, including all its threads. */
  readonly memoryBytes: number;
  /** Resident memory without mapped files, if the system reports it. */
  readonly anonymousMemoryBytes?: number | undefined;
  /** The memory of the machine, or the limit of this process's container. */
  readonly memoryBytesMax: number;
  /** CPU time used so far. */
  readonly processorMs: number;
  /** The part of `processorMs` spent in the kernel. */
  readonly systemProcessorMs?: number;
  readonly peakMemoryBytes?: number;
}

export interface ReplicaGauges {
  readonly term: number;
  readonly isLeader: boolean;
  /** This node knows of a leader. Without a quorum, this soon becomes false. */
  readonly hasLeader: boolean;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly sessions: number;
  /** The size of all session data, before compression. */
  readonly sessionBytes: number;
  /** The size and limit of the session cache. Uncached sessions are read from the storage engine. */
  readonly sessionMemoryBytes: number;
  readonly sessionMemoryBytesMax: number;
  /** The records of deleted keys on this node. `storedBytes` is their size before compression. */
  readonly tombstones: {
    readonly count: number;
    readonly storedBytes: number;
    readonly memoryBytes: number;
    /** The share of their limit that they take. */
    readonly limitRatio: number;
    /** The wall clock time up to which they were dropped, or 0. */
    readonly cutoffMs: number;
  };
  /** Changes not yet written to the storage engine. */
  readonly unwrittenBytes: number;
  /** Writes that this node has accepted but not yet applied. */
  readonly waitingWriteBytes: number;
  readonly logBytes: number;
  readonly disk: DiskState;
  /** Undefined unless free space has been measured. */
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
  /** Native-protocol requests accepted but not yet answered. */
  readonly openRequests: number;
  /** Native-protocol replies waiting for clients to read them. */
  readonly waitingReplyBytes: number;
  /** The status of this node's scheduled backups; null if it takes none. */
  readonly backup: BackupStatus | null;
  /** The backup interval; undefined if it is unknown or there is no schedule. */
  readonly backupEveryMs: number | undefined;
  readonly refusesStores: boolean;
  /**
   * This node's wall clock minus the cluster's replicated clock. Undefined while the node is not serving or has no
   * leader.
   */
  readonly clockErrorMs: number | undefined;
  /** The access tokens that have an expiry time. */
  readonly tokens: readonly TokenLifetime[];
  readonly quotas: readonly QuotaInfo[];
  readonly policies: readonly ObservedPolicy[];
  /** All other members. If two share a name, only the newer is listed. */
  readonly peers: readonly PeerGauges[];
}

export interface PeerGauges {
  readonly name: string;
  readonly isUp: boolean;
  /** The shortest round trip of the last minute; null if unknown. */
  readonly roundTripMs: number | null;
  /** The peer's wall clock minus this node's; null if unknown. */
  readonly clockOffsetMs: number | null;
}
