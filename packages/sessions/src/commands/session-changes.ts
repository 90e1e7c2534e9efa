import { limits, type SessionMetadata } from '@holdfast/protocol';
import type { PageStore } from '../collections/hidden-records.ts';
import { nativeData } from '../collections/native-data.ts';
import type { Reclaimer } from '../collections/reclaimer.ts';
import type { EventLog } from '../events/event-log.ts';
import type { RecentChanges } from '../events/recent-changes.ts';
import type { MachineState } from '../machine-state.ts';
import type { RecordStore } from '../records/record-store.ts';
import { isLive, metadataOf } from '../records/session-record.ts';
import type { Roster, UserRosters } from '../records/user-rosters.ts';
import type { Tombstones } from '../restore/tombstones.ts';
import type { SessionRecord } from '../types.ts';
import type { EntryTimes } from './entry-times.ts';

/**
 * The sessions as a command sees and changes them. The revision of what a command changes is one above the state's; the
 * runner counts it once the command is through.
 */
export interface SessionChanges {
  /** The session as applied, also past its expiry until it is removed. */
  get(id: string, idHash: number): SessionRecord | undefined;
  /** The sessions of a user, also those past their expiry. */
  rosterOf(user: string): Roster;
  /**
   * @param before what `get` gave for this id
   * @param isTouch nothing changed but times
   */
  put(before: SessionRecord | undefined, after: SessionRecord, isTouch?: boolean): SessionMetadata;
  remove(before: SessionRecord): void;
}

/** Puts `after` in the place of `before`, unless they are the same to the millisecond. */
export function revise(
  changes: SessionChanges,
  before: SessionRecord,
  after: SessionRecord,
  isTouch: boolean,
): SessionMetadata {
  const isSame = isTouch && after.lastAccessedAt === before.lastAccessedAt && after.expiresAt === before.expiresAt;
  return isSame ? metadataOf(before) : changes.put(before, after, isTouch);
}

export interface AppliedChangesPorts {
  readonly state: MachineState;
  readonly records: RecordStore;
  readonly rosters: UserRosters;
  readonly events: EventLog;
  readonly recent: RecentChanges;
  readonly tombstones: Tombstones;
  readonly times: EntryTimes;
  readonly pages: PageStore;
  readonly reclaimer: Reclaimer;
}

/** Changes that take effect at once, in everything that tells of sessions: records, counters, rosters, events. */
export class AppliedChanges implements SessionChanges {
  readonly #ports: AppliedChangesPorts;
  #hasChanged = false;
  /** Of the collections whose last data the current command has put into events. */
  #assembledBytes = 0;

  constructor(ports: AppliedChangesPorts) {
    this.#ports = ports;
  }

  /** Returns whether the command changed anything. */
  endCommand(): boolean {
    this.#ports.reclaimer.settle();
    this.#assembledBytes = 0;
    const changed = this.#hasChanged;
    this.#hasChanged = false;
    return changed;
  }

  get(id: string, idHash: number): SessionRecord | undefined {
    return this.#ports.records.get(id, idHash);
  }

  rosterOf(user: string): Roster {
    return this.#ports.rosters.get(user);
  }

  put(before: SessionRecord | undefined, after: SessionRecord, isTouch = false): SessionMetadata {
    const { state, records, rosters, events, tombstones, times } = this.#ports;
    const { timeMs } = times;
    const revision = state.revision + 1;
    this.#hasChanged = true;
    if (before !== undefined) tombstones.changed(before, after, timeMs, state.version);
    if (before !== undefined) state.counters.remove(before);
    state.counters.add(after);
    this.#ports.reclaimer.replaced(before, after);
    records.put(after, before);
    rosters.move(after.id, before?.user ?? null, after.user);

    const metadata = metadataOf(after);
    if (isTouch) events.touched(after.id, revision, timeMs, metadata);
    else if (before !== undefined && isLive(before, timeMs)) {
      events.changed('update', after.id, revision, timeMs, metadata, null);
    } else {
      // Its time was over before a sweep came: that is an event of its own.
      if (before !== undefined) this.#ended('expire', before, revision);
      events.changed('create', after.id, revision, timeMs, metadata, null);
    }
    return metadata;
  }

  remove(before: SessionRecord): void {
    const { state, records, rosters, tombstones, times } = this.#ports;
    this.#hasChanged = true;
    state.counters.remove(before);
    this.#ports.recent.noteRemoval(before);
    this.#ports.reclaimer.replaced(before, undefined);
    records.remove(before);
    rosters.move(before.id, before.user, null);
    const isDeleted = isLive(before, times.timeMs);
    tombstones.removed(before, state.revision + 1, times.timeMs, state.version);
    this.#ended(isDeleted ? 'delete' : 'expire', before, state.revision + 1);
  }

  #ended(type: 'delete' | 'expire', record: SessionRecord, revision: number): void {
    const { events, times } = this.#ports;
    events.changed(type, record.id, revision, times.timeMs, metadataOf(record), this.#lastData(record));
  }

  /** Assembling a collection reads all its pages, so one command does it for a bounded size only. */
  #lastData(record: SessionRecord): Uint8Array | null {
    if (record.collectionBytes === 0) return record.data;
    if (this.#assembledBytes + record.collectionBytes > limits.valueBytesMax) return null;
    const data = nativeData(record, this.#ports.pages.read);
    this.#assembledBytes += data?.length ?? 0;
    return data;
  }
}
