/** What a member is made of. Everything that touches the world is passed in. */
import type { Authenticator, RequestService } from '@holdfast/frontend';
import type { BackupStatus } from '@holdfast/protocol';
import type { CopyGuard, ReplicaParts } from '@holdfast/replica';
import type { Host } from '@holdfast/transport';
import type { ClientDoor } from './clients/client-door.ts';
import type { OwnRedisPort } from './gateways/redis-peers.ts';
import type { MemberIdentity } from './member/identity.ts';
import type { Member } from './membership/member-directory.ts';
import type { MemberFinderPorts } from './membership/member-finder.ts';
import type { Instruments } from './platform.ts';
import type { ProcessFigures } from './status/own-figures.ts';

export interface MemberParts extends Pick<ReplicaParts, 'environment' | 'stored' | 'settings'> {
  readonly identity: MemberIdentity;
  readonly host: Host;
  readonly copyGuard: Pick<CopyGuard, 'check'>;
  /** Where clients come in. */
  readonly door: ClientDoor;
  /** The member attaches itself to it. */
  readonly requests: RequestService;
  /** Members this node was told of when it joined; replicated state takes over when it gets here. */
  readonly knownMembers: readonly Member[];
  /** Log index of the configuration in which they were seen. */
  readonly knownAtIndex: number;
  /** Who the members are, and the log index at which they were so; called whenever that may have changed. */
  readonly onKnownMembers: (members: readonly Member[], configurationIndex: number) => void;
  /** Where members may be found besides: as given for this start, and as remembered. */
  readonly addresses: Pick<MemberFinderPorts, 'given' | 'remembered' | 'placesOf' | 'onFound'>;
  readonly authenticator: Authenticator;
  /** What only the process around this member knows of it. */
  readonly process: ProcessFigures;
  readonly redis?: OwnRedisPort;
  /** Of the backups that somebody takes for this node; null: nobody does. */
  readonly backupStatus: () => BackupStatus | null;
  /** Bytes a second of states handed out to other members; 0 for no limit. */
  readonly snapshotBytesPerSecond: number;
  readonly slowNodePolicy?: 'avoid' | 'report' | undefined;
  readonly instruments?: Instruments | undefined;
}
