/** The dependencies of a member. All I/O is injected. */
import type { Authenticator, RequestService } from '@holdfast/frontend';
import type { BackupStatus } from '@holdfast/protocol';
import type { CopyGuard, ReplicaParts } from '@holdfast/replica';
import type { Host } from '@holdfast/transport';
import type { ClientListener } from './clients/client-listener.ts';
import type { OwnRedisListener } from './gateways/redis-peers.ts';
import type { MemberIdentity } from './member/identity.ts';
import type { Member } from './membership/member-directory.ts';
import type { MemberFinderPorts } from './membership/member-finder.ts';
import type { Instruments } from './platform.ts';
import type { ProcessInfo } from './status/own-metrics.ts';

export interface MemberParts extends Pick<ReplicaParts, 'environment' | 'stored' | 'settings'> {
  readonly identity: MemberIdentity;
  readonly host: Host;
  readonly copyGuard: Pick<CopyGuard, 'check'>;
  readonly listener: ClientListener;
  /** The request service that all listeners share. This member registers itself there to handle the requests. */
  readonly requests: RequestService;
  /** The member list saved in this node's data directory, used until the replicated state catches up. */
  readonly knownMembers: readonly Member[];
  /** A log index at which `knownMembers` was current. */
  readonly knownAtIndex: number;
  /** Called with the members and their log index whenever the membership may have changed. */
  readonly onKnownMembers: (members: readonly Member[], configurationIndex: number) => void;
  /** Further addresses at which to search for members: from `--join`, and from earlier runs. */
  readonly addresses: Pick<MemberFinderPorts, 'given' | 'remembered' | 'resolveAddress' | 'onFound'>;
  readonly authenticator: Authenticator;
  readonly process: ProcessInfo;
  readonly redis?: OwnRedisListener;
  /** The status of the backups taken from this node; null if none are taken. */
  readonly backupStatus: () => BackupStatus | null;
  /** The rate limit for snapshots sent to other members; 0 for no limit. */
  readonly snapshotBytesPerSecond: number;
  readonly slowNodePolicy?: 'avoid' | 'report' | undefined;
  readonly instruments?: Instruments | undefined;
}
