import { isHiddenId } from '../bytes.ts';
import { HiddenRecords } from '../collections/hidden-records.ts';
import { Reclaimer } from '../collections/reclaimer.ts';
import { renumbered } from '../collections/record-ids.ts';
import { allChanged } from '../commands/field-revisions.ts';
import { LazyRecords } from '../records/lazy-records.ts';
import type { WritableRecord } from '../records/session-record.ts';
import type { UserIndexes } from '../records/user-indexes.ts';
import type { SessionRecord } from '../types.ts';
import { MergeRule, type RestorePorts, type Verdict } from './merge-rule.ts';
import type { GenerationCounters, RestoreState } from './restore-state.ts';

interface RestoreTargetPorts extends Pick<RestorePorts, 'hashBytes'> {
  readonly restore: RestoreState;
  readonly totals: GenerationCounters;
  readonly userIndexes: UserIndexes;
}

/**
 * Writes a backup's records to the live sessions, or to the staged generation that will replace them, without notifying
 * watchers.
 */
export class RestoreTarget {
  readonly #ports: RestoreTargetPorts;
  /** Loads data lazily, because one chunk can match thousands of existing sessions. */
  readonly records: LazyRecords;
  readonly reclaimer: Reclaimer;
  readonly rule: MergeRule;

  /** @param staged the counters of the staged generation, if that is the target */
  constructor(ports: RestorePorts, restore: RestoreState, timeMs: number, staged?: GenerationCounters) {
    const { state, contents, hashBytes } = ports;
    const { records, userIndexes } = staged === undefined ? contents.live : contents.staged;
    const totals = staged ?? state;
    this.#ports = { restore, totals, userIndexes, hashBytes };
    this.rule = new MergeRule(ports, restore, timeMs);
    this.records = new LazyRecords(records);
    this.reclaimer = new Reclaimer(new HiddenRecords(totals, records, hashBytes));
  }

  /** Restores or skips a record, which it may modify. A collection's pages and root record may come in any order. */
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
    const verdict = this.rule.judge(record, before);
    if (verdict !== 'restored') {
      this.skip(record, verdict);
      return;
    }
    if (before !== undefined) this.#freePages(before);
    const { revision } = restore;
    const { fieldsRevision, fields, fieldsHash } = allChanged(revision);
    // Separate assignments are several times faster than `Object.assign`.
    record.createdRevision = revision;
    record.revision = revision;
    record.fieldsRevision = fieldsRevision;
    record.fields = fields;
    record.fieldsHash = fieldsHash;
    this.replace(before, record);
    restore.restored += 1;
  }

  skip(record: SessionRecord, verdict: Exclude<Verdict, 'restored'>): void {
    const { restore } = this.#ports;
    restore.skipped += 1;
    if (verdict === 'deleted') restore.skippedDeleted += 1;
    this.#freePages(record);
  }

  replace(before: SessionRecord | undefined, after: SessionRecord | undefined): void {
    const { totals, userIndexes } = this.#ports;
    const record = after ?? before;
    if (record === undefined) return;
    userIndexes.move(record.id, before?.user ?? null, after?.user ?? null);
    if (before !== undefined) totals.counters.remove(before);
    if (after !== undefined) totals.counters.add(after);
    this.records.write(before, after);
  }

  staysDeleted(session: Pick<SessionRecord, 'id' | 'idHash'>): boolean {
    return this.rule.hasTombstone(session, () => this.records.get(session.id, session.idHash)?.createdAt ?? 0);
  }

  /** Queues a job to free a collection's pages. It runs after the restore, when all pages are present. */
  #freePages(record: SessionRecord): void {
    this.reclaimer.replaced(record, undefined);
    this.reclaimer.settle();
  }
}
