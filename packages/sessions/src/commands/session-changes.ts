import { Threshold } from '@holdfast/base';
import { type Actor, type EventDetails, limits, type SessionMetadata, sinceVersion } from '@holdfast/protocol';
import type { PageStore } from '../collections/hidden-records.ts';
import { isStream, memberCountOf, nativeData } from '../collections/native-data.ts';
import type { Reclaimer } from '../collections/reclaimer.ts';
import type { EventLog } from '../events/event-log.ts';
import type { RecentChanges } from '../events/recent-changes.ts';
import type { SessionHistory } from '../history/session-history.ts';
import type { MachineState } from '../machine-state.ts';
import type { FinalDeletions } from '../policies/final-deletions.ts';
import type { Policy } from '../policies/policy-table.ts';
import { LazyRecords } from '../records/lazy-records.ts';
import type { RecordStore } from '../records/record-store.ts';
import { isLive, logicalBytes, metadataOf } from '../records/session-record.ts';
import type { UserIndex, UserIndexes } from '../records/user-indexes.ts';
import type { MissedDeletions } from '../restore/missed-deletions.ts';
import type { Tombstones } from '../restore/tombstones.ts';
import type { SessionRecord } from '../types.ts';
import { causeOfExpiry, type RemovalCause } from './end-causes.ts';
import type { EntryTimes } from './entry-times.ts';
import { PARSE_BYTES, type WorkMeter, writtenBytesOf } from './work-meter.ts';

export const eventDataBytes = new Threshold('sessions.eventDataBytes', limits.eventDataBytesPerCommandMax, [64, 8_192]);

/** `touch`: only timestamps changed. `rename`: the session has come from another ID. */
export type PutKind = 'write' | 'touch' | 'rename';

/**
 * The sessions as a command reads and changes them. Its changes get revision `state.revision + 1`, and the runner
 * increments the state's revision after the command.
 */
export interface SessionChanges {
  /** Returns the session, even if it has expired. */
  get(id: string, idHash: number): SessionRecord | undefined;
  /** Like `get`, for a command that does not use the data. The data does not count against its work budget. */
  peek(id: string, idHash: number): SessionRecord | undefined;
  /** A user's session IDs, including expired ones, up to `limits.sessionsPerUserMax`. */
  userIndexOf(user: string): UserIndex;
  /** @param before the result of `get` for this ID */
  put(before: SessionRecord | undefined, after: SessionRecord, kind?: PutKind): SessionMetadata;
  /** @param cause for the history and the event. It is ignored if the session has expired. */
  remove(before: SessionRecord, cause: RemovalCause): void;
  /** The policy that keeps this ID from being created, because an earlier command deleted its session. */
  policyKeepingDeleted(id: string, idHash: number): Policy | undefined;
  /** Counts a write that such a policy has dropped. The write still takes a revision, which its reply names. */
  drop(id: string, idHash: number): void;
}

/** Replaces `before` by `after`, unless this is a touch that changes no timestamp. */
export function revise(
  changes: SessionChanges,
  before: SessionRecord,
  after: SessionRecord,
  isTouch: boolean,
): SessionMetadata {
  const isSame = isTouch && after.lastAccessedAt === before.lastAccessedAt && after.expiresAt === before.expiresAt;
  return isSame ? metadataOf(before) : changes.put(before, after, isTouch ? 'touch' : 'write');
}

export interface Step {
  before: SessionRecord | undefined;
  after: SessionRecord | undefined;
  readonly kind: PutKind;
  /** A later step of the command replaces `after`, which is therefore not stored and may lack its data. */
  isReplaced: boolean;
  /** Set if the step removes the session. */
  readonly cause?: RemovalCause;
}

export interface AppliedChangesPorts {
  readonly work: WorkMeter;
  readonly state: MachineState;
  readonly records: RecordStore;
  readonly userIndexes: UserIndexes;
  readonly events: EventLog;
  readonly history: SessionHistory;
  readonly recent: RecentChanges;
  readonly tombstones: Tombstones;
  readonly deletions: FinalDeletions;
  readonly misses: MissedDeletions;
  readonly times: EntryTimes;
  readonly pages: PageStore;
  readonly reclaimer: Reclaimer;
}

/** Applies each change immediately to the records, counters, user indexes, event log and history. */
export class AppliedChanges implements SessionChanges {
  readonly #ports: AppliedChangesPorts;
  readonly #records: LazyRecords;
  #hasChanged = false;
  /** Who sent the current command, if it is known. */
  #actor: Actor | undefined;
  /** The bytes of data in the current command's events: in total, and from collections alone. */
  #eventBytes = 0;
  #assembledBytes = 0;

  constructor(ports: AppliedChangesPorts) {
    this.#ports = ports;
    this.#records = new LazyRecords(ports.records, ports.work);
  }

  get actor(): Actor | undefined {
    return this.#actor;
  }

  beginCommand(actor: Actor | undefined): void {
    this.#actor = actor;
  }

  /** Returns whether the command wrote or removed a session through this object. */
  endCommand(): boolean {
    this.#ports.deletions.endCommand(this.#ports.times.timeMs);
    this.#ports.reclaimer.settle();
    this.#records.endCommand();
    this.#eventBytes = 0;
    this.#assembledBytes = 0;
    const changed = this.#hasChanged;
    this.#hasChanged = false;
    return changed;
  }

  get(id: string, idHash: number): SessionRecord | undefined {
    const record = this.peek(id, idHash);
    this.#ports.work.charge(record?.sizeBytes ?? 0);
    return record;
  }

  peek(id: string, idHash: number): SessionRecord | undefined {
    return this.#records.get(id, idHash);
  }

  userIndexOf(user: string): UserIndex {
    const userIndex = this.#ports.userIndexes.get(user);
    this.#ports.work.charge(userIndex.ids.reduce((sum, id) => sum + PARSE_BYTES + id.length, 0));
    return userIndex;
  }

  put(before: SessionRecord | undefined, after: SessionRecord, kind: PutKind = 'write'): SessionMetadata {
    this.#ports.work.charge(writtenBytesOf(after));
    return this.#put(before, after, kind, false);
  }

  policyKeepingDeleted(id: string, idHash: number): Policy | undefined {
    const { deletions, times } = this.#ports;
    const deletion = deletions.find(id, idHash, times.timeMs);
    // A stored session, even an expired one, was created after that deletion: by a restore, or without the policy.
    return deletion !== undefined && this.peek(id, idHash) === undefined ? deletion.policy : undefined;
  }

  drop(id: string, idHash: number): void {
    this.#hasChanged = true;
    this.#ports.deletions.countDrop(id, idHash, this.#ports.times.timeMs);
  }

  /** Applies one buffered change of a `Draft`, which has already charged for the written bytes. */
  applyStep({ before, after, kind, isReplaced, cause = 'deleted' }: Step): void {
    if (after !== undefined) this.#put(before, after, kind, isReplaced);
    else if (before !== undefined) this.remove(before, cause);
  }

  #put(before: SessionRecord | undefined, after: SessionRecord, kind: PutKind, isReplaced: boolean): SessionMetadata {
    const { state, events, tombstones, times } = this.#ports;
    const { timeMs } = times;
    const revision = state.revision + 1;
    this.#hasChanged = true;
    if (before !== undefined) tombstones.changed(before, after, timeMs, state.version);
    else this.#ports.deletions.noteStored(after.id);
    if (before !== undefined) state.counters.remove(before);
    state.counters.add(after);
    if (before !== undefined) state.quotas.count(before, -1);
    state.quotas.count(after, 1);
    this.#ports.reclaimer.replaced(before, after);
    if (!isReplaced) this.#records.write(before, after);
    this.#moveInUserIndexes(after.id, before?.user ?? null, after.user);

    this.#ports.recent.journal?.push({ id: after.id, revision });
    const metadata = metadataOf(after);
    const renamed = kind === 'rename' ? this.#details('renamed', this.#actor) : undefined;
    if (kind === 'touch') events.changed('touch', after.id, revision, timeMs, metadata, null);
    else if (before !== undefined && isLive(before, timeMs)) {
      const losesUser = before.user !== null && before.user !== after.user;
      const details = renamed ?? (losesUser ? this.#details('user-removed', this.#actor) : undefined);
      events.changed('update', after.id, revision, timeMs, metadata, null, details);
      if (losesUser) this.#ports.history.ended(before.id, metadataOf(before), 'user-removed', this.#actor);
    } else {
      // This write replaces a session that has expired but was not swept yet, so emit its expire event first.
      if (before !== undefined) this.#ended(before, revision, 'expired');
      events.changed('create', after.id, revision, timeMs, metadata, null, renamed);
    }
    return metadata;
  }

  remove(before: SessionRecord, cause: RemovalCause): void {
    const { state, tombstones, deletions, times } = this.#ports;
    tombstones.removed(before, state.revision + 1, times.timeMs, state.version);
    deletions.noteRemoved(before, times.timeMs);
    this.evict(before, cause);
  }

  /**
   * Removes a session without a tombstone, so a restore may bring it back. Eviction is not a logout, and mass eviction
   * would pile up tombstones.
   */
  evict(before: SessionRecord, cause: RemovalCause = 'evicted'): void {
    const { state } = this.#ports;
    this.#hasChanged = true;
    state.counters.remove(before);
    state.quotas.count(before, -1);
    this.#ports.misses.noteEnded(before);
    this.#ports.recent.noteRemoval(before);
    this.#ports.recent.journal?.push({ id: before.id, revision: state.revision + 1 });
    this.#ports.reclaimer.replaced(before, undefined);
    this.#records.write(before, undefined);
    this.#moveInUserIndexes(before.id, before.user, null);
    this.#ended(before, state.revision + 1, cause);
  }

  /** Charges the work budget for updating both users' session indexes. Null means no user, or no session. */
  chargeMove(from: string | null, to: string | null): void {
    if (from === to) return;
    const { userIndexes, work } = this.#ports;
    work.chargeUserIndex(from, userIndexes);
    work.chargeUserIndex(to, userIndexes);
  }

  #moveInUserIndexes(id: string, from: string | null, to: string | null): void {
    this.chargeMove(from, to);
    this.#ports.userIndexes.move(id, from, to);
  }

  #ended(record: SessionRecord, revision: number, cause: RemovalCause): void {
    const { events, history, times } = this.#ports;
    const { id } = record;
    const isDeleted = isLive(record, times.timeMs);
    const metadata = metadataOf(record);
    // A write that meets an expired session has not ended it.
    const details = isDeleted ? this.#details(cause, this.#actor) : this.#details(causeOfExpiry(metadata), undefined);
    const data = this.#lastData(record);
    events.changed(isDeleted ? 'delete' : 'expire', id, revision, times.timeMs, metadata, data, details);
    if (!isDeleted) history.expired(id, metadata);
    else if (cause !== 'renamed') history.ended(id, metadata, cause, this.#actor);
  }

  /** Undefined below version 10, because an earlier release cannot load a stored event that has details. */
  #details(cause: RemovalCause, actor: Actor | undefined): EventDetails | undefined {
    if (this.#ports.state.version < sinceVersion.eventDetails) return undefined;
    return { cause, by: actor?.by ?? null, reason: actor?.reason ?? null };
  }

  /**
   * The data for a delete or expire event, or null once the command's events exceed their size limit. Collections have
   * a lower limit, because they must be assembled from pages.
   */
  #lastData(record: SessionRecord): Uint8Array | null {
    const { collectionBytes } = record;
    const sizeBytes = logicalBytes(record);
    if (eventDataBytes.isExceededBy(this.#eventBytes + sizeBytes)) return null;
    if (this.#assembledBytes + collectionBytes > limits.valueBytesMax) return null;
    // Events omit a stream's contents: streams are slow to assemble, and are not used to store login sessions.
    if (isStream(record)) return null;
    const data = nativeData(record, this.#ports.pages.read);
    // A transaction may have dropped an intermediate version's data to save memory.
    if (data?.length !== sizeBytes) return null;
    this.#eventBytes += sizeBytes;
    this.#assembledBytes += collectionBytes;
    this.#ports.work.charge(sizeBytes + PARSE_BYTES * memberCountOf(record, this.#ports.pages.read));
    return data;
  }
}
