import type { DroppedSession, LoggedWrite, Salvage, UnreadableRange } from '@holdfast/sessions';
import type { DroppedEntries } from './log-replay.ts';

/** What a recovery drops of the survivor's own data. */
export interface Losses {
  readonly entries: DroppedEntries | null;
  /** Why the replay ended early, other than by `--until`. */
  readonly logProblem: string | null;
  /** Sessions and Redis keys. */
  readonly sessions: readonly DroppedSession[];
  /** Further ones, whose IDs were lost with them. They were in `ranges`. */
  readonly unidentifiedSessions: number;
  readonly ranges: readonly UnreadableRange[];
  /** Writes to other sessions whose outcome in the replay may differ from the acknowledged one. */
  readonly uncertainWrites: readonly LoggedWrite[];
  /** Records of recent deletions, which keep a restore or a late save from undoing a logout. */
  readonly tombstones: number;
  /** Records of retryable requests, events and read counts. */
  readonly systemRecords: number;
  /** A restore must be run again. */
  readonly unfinishedRestore: boolean;
  /** It was committed, but its upload is damaged. Its sessions are missing, and are not counted above. */
  readonly lostRestore: boolean;
}

export const noLosses: Losses = {
  entries: null,
  logProblem: null,
  sessions: [],
  unidentifiedSessions: 0,
  ranges: [],
  uncertainWrites: [],
  tombstones: 0,
  systemRecords: 0,
  unfinishedRestore: false,
  lostRestore: false,
};

/** What the log tells about the sessions that were lost before it was replayed. */
export interface ReplayFindings {
  /** The IDs of the lost sessions that it names. */
  readonly namedIds: readonly string[];
  /** Those that it deletes, which are therefore no loss. */
  readonly deletedIds: ReadonlySet<string>;
  readonly uncertainWrites: readonly LoggedWrite[];
  readonly lostRestore: boolean;
}

/** Combines the salvages before and after a replay. */
export function lossesOf(before: Salvage | undefined, findings: ReplayFindings | undefined, after: Salvage): Losses {
  const known = new Map(before?.dropped.map((session) => [session.id, session]));
  const identified = findings?.namedIds.filter((id) => !known.has(id)).length ?? 0;
  const sessions = [...known.values(), ...after.dropped.filter(({ id }) => !known.has(id))];
  const lostRestore = findings?.lostRestore === true;
  return {
    ...noLosses,
    sessions: sessions.filter(({ id }) => findings?.deletedIds.has(id) !== true),
    unidentifiedSessions: Math.max(0, (before?.unidentified ?? 0) - identified) + after.unidentified,
    ranges: [...(before?.ranges ?? []), ...after.ranges],
    uncertainWrites: findings?.uncertainWrites ?? [],
    tombstones: (before?.tombstones ?? 0) + after.tombstones,
    systemRecords: (before?.systemRecords ?? 0) + after.systemRecords,
    unfinishedRestore: lostRestore || after.restore === 'dropped',
    lostRestore,
  };
}
