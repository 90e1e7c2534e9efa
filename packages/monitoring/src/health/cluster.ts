/** The input of the health rules. */
import type {
  BackupStatus,
  ClusterStatus,
  NodeOverview,
  ObservedPolicy,
  OffsiteBackup,
  QuotaInfo,
} from '@holdfast/protocol';
import type { NodeInfo } from '../node-info.ts';

export interface JudgedCluster {
  /** The wall clock time of the reporting node, which is the one that gathered this input. */
  readonly atMs: number;
  readonly leader: string | null;
  readonly sessionBytes: number;
  readonly nodes: readonly JudgedNode[];
  /** Why the reporting node would refuse to store a session now. */
  readonly storeRefusal?: string | undefined;
  /** The access tokens that expire; undefined if unknown. */
  readonly tokens?: readonly TokenLifetime[];
  readonly quotas?: readonly QuotaInfo[];
  readonly policies?: readonly ObservedPolicy[];
  readonly offsiteBackup?: OffsiteBackup | null;
}

/** Times are on the reporting node's wall clock. */
export interface TokenLifetime {
  readonly name: string;
  readonly createdAtMs: number;
  readonly expiresAtMs: number;
}

type Reported =
  | 'nodeId'
  | 'name'
  | 'address'
  | 'role'
  | 'state'
  | 'downSinceMs'
  | 'disk'
  | 'diskFreeBytes'
  | 'fsyncP99Ms'
  | 'roundTripMs'
  | 'clockOffsetMs'
  | 'version'
  | 'startedAtMs';

/** One member, as the health rules see it. A null field is unknown or does not apply. */
export interface JudgedNode extends Pick<NodeOverview, Reported> {
  /** Since when a learner has been caught up without being promoted. */
  readonly waitsToVoteSinceMs: number | null;
  readonly diskSlowSinceMs: number | null;
  readonly cpuShortSinceMs: number | null;
  /** Since when its replication lag has been growing. */
  readonly fallsBehindSinceMs: number | null;
  readonly drainedUntilMs: number | null;
  readonly backup: BackupStatus | null;
  readonly backupEveryMs: number | null;
  /** What answers at the address of a member that is down: a different node, or the member still loading its data. */
  readonly occupant: 'other-node' | 'starting' | null;
  /** Null while the node is down or has not reported recently. */
  readonly info: NodeInfo | null;
}

/** Builds partial input from a `status` reply, for clients to which the more detailed `overview` query is unavailable. */
export function judgedStatus({ leader, nodes }: ClusterStatus, atMs: number): JudgedCluster {
  const unknown = {
    downSinceMs: null,
    diskFreeBytes: null,
    fsyncP99Ms: null,
    roundTripMs: null,
    clockOffsetMs: null,
    startedAtMs: null,
    waitsToVoteSinceMs: null,
    diskSlowSinceMs: null,
    cpuShortSinceMs: null,
    fallsBehindSinceMs: null,
    drainedUntilMs: null,
    backupEveryMs: null,
    occupant: null,
    info: null,
  };
  return { atMs, leader, sessionBytes: 0, nodes: nodes.map((node) => ({ ...unknown, ...node })) };
}

export function isVoter({ role }: Pick<JudgedNode, 'role'>): boolean {
  return role === 'leader' || role === 'follower';
}

export function isUp({ state }: JudgedNode): boolean {
  return state === 'up';
}

export function quorumOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}
