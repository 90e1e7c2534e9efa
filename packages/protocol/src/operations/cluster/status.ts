import {
  choice,
  choiceOrNull,
  integer,
  integerOrNull,
  members,
  nestedOrNull,
  type Part,
  request,
  response,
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
  readonly disk: DiskState | null;
  /** Null if the node takes no scheduled backups, or its status is unknown. */
  readonly backup: BackupStatus | null;
}
/** `low`: free space is below `--disk-reserve` plus unflushed data. `full`: the log cannot allocate its next file. */
export type DiskState = 'ok' | 'low' | 'full';

export interface ClusterStatus {
  readonly clusterId: string;
  /**
   * The leader's name; null if the responding node knows none. A leader without a quorum soon steps down, and an
   * isolated node forgets its leader. So null means that there is no quorum, as far as this node can tell.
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

/** The cluster's status, as the receiving node sees it. */
export const status = query({
  type: 'status',
  code: 70,
  access: 'monitor',
  // Tokens limited to some keys may call it too, as a health check. They get no session counts.
  keys: 'none',
  request: request<{ readonly type: 'status' }>('status', {}),
  answer: response<ClusterStatus>({
    clusterId: text,
    leader: textOrNull,
    term: integer,
    commitIndex: integer,
    nodes: rows(node),
  }),
  isLinearizable: () => false,
  isAlwaysServed: true,
});
