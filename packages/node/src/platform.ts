/** A node's time, randomness and most I/O. `system-platform.ts` is the real platform; the simulator has its own. */

import type { Authenticator, MemoryGauge, RequestService } from '@holdfast/frontend';
import type { MemberGauges, ProcessGauges } from '@holdfast/monitoring';
import type { ClusterStatus, Overview } from '@holdfast/protocol';
import type { NodeId } from '@holdfast/raft';
import type { RedisListener, SentinelListener } from '@holdfast/redis';
import type { Environment, Replica, ReplicaSettings, StorageBootPorts, Stored } from '@holdfast/replica';
import type { DataDirectory, Disk } from '@holdfast/storage';
import type { Host, HostOptions } from '@holdfast/transport';
import type { ResolveAddress } from './clients/resolve-address.ts';
import type { MemberIdentity } from './member/identity.ts';
import type { RaftTap } from './raft-transport/peer-connections.ts';
import type { Readiness } from './requests/readiness.ts';

export interface Platform extends Pick<Environment, 'clock' | 'random' | 'randomBytes' | 'soon'> {
  /** Lets other events run during a long job. */
  readonly yieldTurn: () => Promise<void>;

  readonly disk: Disk;
  /** Creates and locks a data directory. */
  readonly openDirectory: (path: string) => Promise<DataDirectory>;
  /** Moves a damaged storage engine away, so that the next start rebuilds it. */
  readonly setEngineAside: (engineDirectory: string) => Promise<void>;

  readonly generatePrivateKey: () => Promise<Uint8Array>;
  /** @throws {Error} if the bytes are not a private key */
  readonly peerIdOf: (privateKey: Uint8Array) => string;
  readonly createHost: (options: HostOptions) => Promise<Host>;
  readonly resolveAddress: ResolveAddress;
  /** Whether a TCP connection to `host:port` succeeds. */
  readonly canConnect: (address: string) => Promise<boolean>;
  /** The IP versions in which this machine has a routable address. Default: not known. */
  readonly routableFamilies?: () => readonly number[];
  readonly openRedisListener: typeof RedisListener.open;
  /** Default: listens on TCP. */
  readonly openSentinelListener?: typeof SentinelListener.open;

  readonly process: ProcessProbes;
  /** Only the simulator sets it. */
  readonly instruments?: Instruments;
}

interface ProcessProbes {
  readonly gauges: () => ProcessGauges;
  /** The total idle time of the event loop. If omitted, the loop counts as always idle. */
  readonly idleMs?: () => number;
  /** Resident memory. */
  readonly memoryBytes: () => number;
  /** Resident memory without mapped files; undefined if the system does not report it. */
  readonly anonymousMemoryBytes: () => number | undefined;
  /** Memory of the machine or container. */
  readonly machineMemoryBytes: () => number;
  /** The name and version of the JavaScript runtime. */
  readonly runtime?: string;
  /** Called once, if the node has a memory limit. */
  readonly memoryGauge?: (limitBytes: number) => MemoryGauge;
  /** The file descriptor limit, if there is one. */
  readonly descriptorsMax?: () => number | undefined;
}

/** Settings that no user can choose, and observation points for invariant checks. */
export interface Instruments {
  readonly storage?: Partial<StorageBootPorts>;
  readonly settings?: Partial<ReplicaSettings>;
  readonly collectionPageBytes?: number;
  /** An empty node without `--join` does not first wait for the probes of an existing cluster. */
  readonly bootstrapsAtOnce?: boolean;
  /** Called before the node's replica starts, and again at each in-process restart. */
  readonly onMember?: (member: MemberInternals) => void;
  readonly raftTap?: RaftTap;
}

export interface MemberInternals {
  readonly identity: MemberIdentity;
  readonly authenticator: Authenticator;
  readonly requests: RequestService;
  readonly replica: Replica;
  readonly stored: Stored;
  readonly environment: Environment;
  readonly observation: { readonly readiness: Readiness; overview(): Overview; gauges(): MemberGauges };
  readonly status: () => ClusterStatus;
  readonly isPeerConnected: (nodeId: NodeId) => boolean;
  /** Whether startup has completed. */
  readonly isServing: () => boolean;
}
