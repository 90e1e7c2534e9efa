import { sinceVersion } from '@holdfast/protocol';
import { isHiddenId } from '../bytes.ts';
import { HiddenRecords } from '../collections/hidden-records.ts';
import { Reclaimer } from '../collections/reclaimer.ts';
import { renumbered } from '../collections/record-ids.ts';
import type { Context } from '../commands/context.ts';
import { allChanged } from '../commands/field-revisions.ts';
import { LazyRecords } from '../records/lazy-records.ts';
import type { RecordStore } from '../records/record-store.ts';
import { isLive, type WritableRecord } from '../records/session-record.ts';
import type { UserRosters } from '../records/user-rosters.ts';
import type { SessionRecord } from '../types.ts';
import type { GenerationCounters, RestoreState } from './restore-state.ts';
import type { Tombstone } from './tombstones.ts';

export type RestorePorts = Pick<Context, 'state' | 'contents' | 'tombstones' | 'hashBytes'>;

interface RestoreTargetPorts extends Pick<RestorePorts, 'tombstones' | 'hashBytes'> {
  readonly restore: RestoreState;
  readonly totals: GenerationCounters;
  /** The records that clients use meanwhile. A blocking restore has no others. */
  readonly live: RecordStore;
  readonly rosters: UserRosters;
  readonly version: number;
  readonly timeMs: number;
}

/** A session of the backup; without `createdAt`, the one that was already added. */
type BackedUp = Pick<SessionRecord, 'id' | 'idHash'> & { readonly createdAt?: number };
/** `skipped` means that the session has expired or already exists. */
type Verdict = 'restored' | 'skipped' | 'deleted';

/** The live or staged generation that receives a backup's records. Changes cause no events or tombstones. */
export class RestoreTarget {
  readonly #ports: RestoreTargetPorts;
  /** One chunk can name thousands of existing sessions, whose data must stay on disk. */
  readonly records: LazyRecords;
  readonly reclaimer: Reclaimer;

  /** @param staged the counters of the staged generation, if that is the target */
  constructor(ports: RestorePorts, restore: RestoreState, timeMs: number, staged?: GenerationCounters) {
    const { state, contents, tombstones, hashBytes } = ports;
    const { records, rosters } = staged === undefined ? contents.live : contents.staged;
    const totals = staged ?? state;
    const live = contents.live.records;
    this.#ports = { restore, totals, live, rosters, tombstones, hashBytes, version: state.version, timeMs };
    this.records = new LazyRecords(records);
    this.reclaimer = new Reclaimer(new HiddenRecords(totals, records, hashBytes));
  }

  /** Restores or skips a decoded record, and takes ownership of it. Pages may come before or after their head. */
  add(decoded: SessionRecord): void {
    const { restore, totals, hashBytes } = this.#ports;
    const isHidden = isHiddenId(decoded.id);
    const offset = isHidden || decoded.collectionBytes > 0 ? restore.collections?.firstId : undefined;
    const record: WritableRecord =
      offset === undefined ? decoded : renumbered(decoded, offset, totals.counters.shards, hashBytes);
    if (isHidden) {
      this.reclaimer.adopt(record);
      return;
    }
    const before = this.records.get(record.id, record.idHash);
    const verdict = this.#judge(record, before);
    if (verdict !== 'restored') {
      this.skip(record, verdict);
      return;
    }
    if (before !== undefined) this.#freePages(before);
    const { revision } = restore;
    const { fieldsRevision, fields, fieldsHash } = allChanged(revision);
    // Several times faster than `Object.assign`.
    record.createdRevision = revision;
    record.revision = revision;
    record.fieldsRevision = fieldsRevision;
    record.fields = fields;
    record.fieldsHash = fieldsHash;
    this.replace(before, record);
    restore.restored += 1;
  }

  /** Accounts for a session of the backup that is left out. */
  skip(record: SessionRecord, verdict: Exclude<Verdict, 'restored'>): void {
    const { restore } = this.#ports;
    restore.skipped += 1;
    if (verdict === 'deleted') restore.skippedDeleted += 1;
    this.#freePages(record);
  }

  replace(before: SessionRecord | undefined, after: SessionRecord | undefined): void {
    const { totals, rosters } = this.#ports;
    const record = after ?? before;
    if (record === undefined) return;
    rosters.move(record.id, before?.user ?? null, after?.user ?? null);
    if (before !== undefined) totals.counters.remove(before);
    if (after !== undefined) totals.counters.add(after);
    this.records.write(before, after);
  }

  staysDeleted(session: BackedUp): boolean {
    const { restore, tombstones, timeMs } = this.#ports;
    return restore.deletedAfter !== null && this.#applies(tombstones.get(session, timeMs), session);
  }

  #isRevoked(session: SessionRecord): boolean {
    const { live, tombstones, timeMs, version } = this.#ports;
    const { id, idHash, user } = session;
    if (version < sinceVersion.missedWrites || user === null) return false;
    return tombstones.revocationsOf(id, user, timeMs).some((tombstone) => {
      // A session that was there at the time, and still is, was not among those that it deleted.
      const current = new LazyRecords(live).get(id, idHash);
      const hasSurvived = current?.user === user && current.createdRevision < tombstone.revision;
      return !hasSurvived && this.#applies(tombstone, session);
    });
  }

  #applies(tombstone: Tombstone | undefined, session: BackedUp): boolean {
    const { deletedAfter } = this.#ports.restore;
    if (tombstone === undefined || deletedAfter === null || tombstone.revision <= deletedAfter) return false;
    if (!this.#comparesTimes()) return true;
    return tombstone.deletedAt > (session.createdAt ?? this.records.get(session.id, session.idHash)?.createdAt ?? 0);
  }

  /** The backup has no revision of this cluster. An earlier deletion concerns another session with the same ID. */
  #comparesTimes(): boolean {
    return this.#ports.version >= sinceVersion.deletionTime && this.#ports.restore.deletedAfter === 0;
  }

  #judge(record: SessionRecord, before: SessionRecord | undefined): Verdict {
    const { restore, tombstones, version, timeMs } = this.#ports;
    if (!isLive(record, timeMs)) return 'skipped';
    if (this.staysDeleted(record)) return 'deleted';
    if ((before === undefined || !isLive(before, timeMs)) && this.#isRevoked(record)) return 'deleted';
    if (before === undefined) return 'restored';
    if (restore.mode === 'merge' && isLive(before, timeMs)) return 'skipped';
    // It expired early and has not been swept yet.
    const hasEnded = restore.deletedAfter !== null && before.revision > restore.deletedAfter;
    const isKnown = !this.#comparesTimes() || tombstones.get(record, timeMs) !== undefined;
    if (hasEnded && isKnown && version >= sinceVersion.latestExpiry) return 'deleted';
    // A copy of a live session belongs to the live generation, which frees its pages.
    return restore.generation === null ? 'restored' : 'skipped';
  }

  /** Only queues a job. Jobs run after the restore, when all pages are present. */
  #freePages(record: SessionRecord): void {
    this.reclaimer.replaced(record, undefined);
    this.reclaimer.settle();
  }
}
