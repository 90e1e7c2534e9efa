import {
  answer,
  choice,
  choiceOrNull,
  integer,
  integerOrNull,
  members,
  nestedOrNull,
  type Part,
  request,
  rows,
  text,
  textOrNull,
} from '../../bytes/parts.ts';
import { query } from '../definition.ts';
import { type BackupStatus, backupStatus } from '../shared/backup-status.ts';

export interface NodeStatus {
  readonly name: string;
  readonly peerId: string;
  readonly address: string;
  /** Null when not known. Leader and follower are voters. */
  readonly role: 'leader' | 'follower' | 'learner' | null;
  readonly state: 'up' | 'down';
  readonly appliedIndex: number | null;
  /** Entries behind the commit index of the answering node; null when not known. */
  readonly lag: number | null;
  readonly sessions: number | null;
  readonly version: string | null;
  /** Null when not known. */
  readonly disk: DiskRoom | null;
  /** Null when it takes none by itself, or that is not known. */
  readonly backup: BackupStatus | null;
}
/** `low`: less is free than is to be held in reserve. `full`: the log has no room for its next file. */
export type DiskRoom = 'ok' | 'low' | 'full';

export interface ClusterStatus {
  readonly clusterId: string;
  /**
   * Name of the leader; null when the answering node knows none. A leader steps down within a second without a majority of
   * the voters, and whoever is cut off forgets it: so null says that there is no majority, as far as this node can tell.
   */
  readonly leader: string | null;
  readonly term: number;
  readonly commitIndex: number;
  readonly nodes: readonly NodeStatus[];
}

const node: Part<NodeStatus> = members({
  name: text,
  peerId: text,
  address: text,
  role: choiceOrNull('leader', 'follower', 'learner'),
  state: choice('up', 'down'),
  appliedIndex: integerOrNull,
  lag: integerOrNull,
  sessions: integerOrNull,
  version: textOrNull,
  disk: choiceOrNull('ok', 'low', 'full'),
  backup: nestedOrNull(backupStatus),
});

/** What the asked node sees of the cluster. */
export const status = query({
  type: 'status',
  code: 70,
  access: 'monitor',
  // Applications use it as a health check. Scoped tokens get it without session counts.
  keys: 'none',
  request: request<{ readonly type: 'status' }>('status', {}),
  answer: answer<ClusterStatus>({
    clusterId: text,
    leader: textOrNull,
    term: integer,
    commitIndex: integer,
    nodes: rows(node),
  }),
  isLinearizable: () => false,
  isAlwaysAnswered: true,
});
