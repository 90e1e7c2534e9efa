import type { Answers, CommandType, Failure, Guard, ScopedCommand, SystemResults } from '@holdfast/protocol';
import type { PageStore } from '../collections/hidden-records.ts';
import type { Reclaimer } from '../collections/reclaimer.ts';
import type { RecentChanges } from '../events/recent-changes.ts';
import { hashId } from '../hash.ts';
import type { SessionHistory } from '../history/session-history.ts';
import type { MachineState } from '../machine-state.ts';
import type { FinalDeletions } from '../policies/final-deletions.ts';
import type { QuotaCharge } from '../quotas/quota-charge.ts';
import type { Contents } from '../records/contents.ts';
import type { RecordStore } from '../records/record-store.ts';
import { isLive } from '../records/session-record.ts';
import type { MissedDeletions } from '../restore/missed-deletions.ts';
import type { RestoreStaging } from '../restore/restore-staging.ts';
import type { Tombstones } from '../restore/tombstones.ts';
import type { Version5Marks } from '../restore/version-5-marks.ts';
import type { Reply, SessionRecord } from '../types.ts';
import type { MachineVersions } from '../versions.ts';
import type { CauseOf } from './end-causes.ts';
import type { EntryTimes } from './entry-times.ts';
import type { AppliedChanges, SessionChanges } from './session-changes.ts';
import type { WorkMeter } from './work-meter.ts';

export interface Context {
  readonly versions: MachineVersions;
  readonly state: MachineState;
  /** Commands write to it directly only to update sessions' read counts. */
  readonly records: RecordStore;
  readonly changes: SessionChanges;
  /**
   * Changes the stored sessions immediately, whereas `changes` may buffer a transaction. Used only to evict sessions,
   * to name the command's sender, to commit buffered changes, to read the state before a transaction, and to charge an atomic write to the work
   * budget before it changes anything.
   */
  readonly applied: Pick<AppliedChanges, 'actor' | 'applyStep' | 'chargeMove' | 'drop' | 'evict' | 'peek'>;
  readonly deletions: FinalDeletions;
  readonly work: WorkMeter;
  readonly pages: PageStore;
  readonly reclaimer: Reclaimer;
  readonly recent: RecentChanges;
  readonly history: SessionHistory;
  /** This field and the next four are used to restore backups and to recover damaged data. */
  readonly staging: RestoreStaging;
  readonly tombstones: Tombstones;
  readonly misses: MissedDeletions;
  readonly marks: Version5Marks;
  readonly contents: Contents;
  readonly times: EntryTimes;
  readonly hashBytes: (bytes: Uint8Array, seed: number) => number;
  /**
   * Set while the leader executes Redis commands before logging their writes: the quota usage of earlier, unapplied
   * writes.
   */
  readonly pendingCharge?: QuotaCharge;
  /**
   * Set if the command must not stop partway through removing sessions, even once their data exceeds
   * `limits.endedBytesPerCommandMax`.
   */
  readonly isAtomic?: boolean;
  /** Set if a `delete` may be part of something other than a deletion by ID, such as a flush. */
  readonly causeOfDelete?: CauseOf | undefined;
  /** The keys whose `store` completes a Redis RENAME. */
  readonly renamedIds?: ReadonlySet<string>;
  /** Set in a transaction: the conditions on which its operations depend. */
  readonly guards?: readonly Guard[];
  /**
   * Set for a scoped token's command that has a per-user limit or deletes by user. Both then ignore sessions outside
   * the scope.
   */
  readonly scope?: ScopedCommand | undefined;
  readonly prefixLimits?: ScopedCommand['prefixLimits'];
  /** Collects the sessions that the running command admits under a per-user limit with a prefix or a database. */
  readonly admitted?: { id: string; readonly user: string; readonly isCounted: (id: string) => boolean }[];
}

/** Returns the session unless it has expired. Its data counts against the command's work budget. */
export function getLive({ changes, times }: Context, id: string): SessionRecord | undefined {
  const record = changes.get(id, hashId(id));
  return record !== undefined && isLive(record, times.timeMs) ? record : undefined;
}

/** Like `getLive`, for a command that does not use the data. */
export function peekLive({ changes, times }: Context, id: string): SessionRecord | undefined {
  const record = changes.peek(id, hashId(id));
  return record !== undefined && isLive(record, times.timeMs) ? record : undefined;
}

export function done<C extends CommandType>(operation: C, answer: (Answers & SystemResults)[C]): Reply {
  return { ok: true, operation, answer };
}

export function refused(failure: Failure): Reply {
  return { ok: false, failure };
}

export function notFound(id: string): Reply {
  return refused({ code: 'NOT_FOUND', id });
}

export function conflict(id: string, currentRevision: number | null): Reply {
  return refused({ code: 'CONFLICT', id, currentRevision });
}
