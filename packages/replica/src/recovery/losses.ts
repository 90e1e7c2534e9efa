import {
  type DroppedSession,
  type LoggedWrite,
  type LossyReplay,
  mayBeLost,
  type Salvage,
  UNREADABLE,
  type UnreadableRange,
} from '@holdfast/sessions';
import type { DroppedEntries } from './log-replay.ts';

/** The data that a recovery drops from the surviving node. */
export interface Losses {
  readonly entries: DroppedEntries | null;
  /** Why the log replay ended early, unless the operator requested that with `--until`. */
  readonly logProblem: string | null;
  /** The dropped sessions and Redis keys. */
  readonly sessions: readonly DroppedSession[];
  /** The number of further dropped sessions, whose IDs are lost too. They were in the unreadable `ranges`. */
  readonly unidentifiedSessions: number;
  readonly ranges: readonly UnreadableRange[];
  /** Writes that were not replayed, because their outcome is unknown. Their sessions are dropped. */
  readonly uncertainWrites: readonly LoggedWrite[];
  /** The number of lost tombstones, which keep a restore or a delayed write from reviving a deleted session. */
  readonly tombstones: number;
  /** The number of lost internal records: cached replies for retries, events and read counts. */
  readonly systemRecords: number;
  /** A restore was unfinished or is lost, so the operator must run it again. */
  readonly unfinishedRestore: boolean;
  /** A restore was committed, but could not be replayed. Its sessions are missing, and no other field counts them. */
  readonly lostRestore: boolean;
  /**
   * Whether `restore --merge` may decline even the newest backup, because its copies of lost sessions may be outdated.
   * Also true if the log is compacted and no recent backup is known.
   */
  readonly backupsInDoubt: boolean;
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
  backupsInDoubt: false,
};

export const IN_DOUBT = 'the outcome of a logged write to it is unknown';

/** Sums up the records dropped before, during and after a log replay. @param loggedIds lost sessions named in the log */
export function lossesOf(
  before: Salvage | undefined,
  replay: LossyReplay | undefined,
  after: Salvage,
  loggedIds: readonly string[],
): Losses {
  const problems = new Map([...after.dropped, ...(before?.dropped ?? [])].map(({ id, problem }) => [id, problem]));
  const named = [...new Set([...loggedIds, ...(replay?.doubtfulIds ?? [])])].filter((id) => !problems.has(id));
  for (const id of named) problems.set(id, replay?.doubtfulIds.has(id) ? IN_DOUBT : UNREADABLE);
  const identified = named.filter((id) => before?.lostHashes !== undefined && mayBeLost(before, id)).length;
  const lostRestore = replay?.lostRestore !== undefined;
  return {
    ...noLosses,
    sessions: [...problems].map(([id, problem]) => ({ id, problem })),
    unidentifiedSessions: Math.max(0, (before?.unidentified ?? 0) - identified) + after.unidentified,
    ranges: [...(before?.ranges ?? []), ...after.ranges],
    uncertainWrites: replay?.skippedWrites ?? [],
    tombstones: (before?.tombstones ?? 0) + after.tombstones,
    systemRecords: (before?.systemRecords ?? 0) + after.systemRecords,
    unfinishedRestore: lostRestore || (replay?.openRestores.size ?? 0) > 0 || after.restore !== undefined,
    lostRestore,
  };
}
