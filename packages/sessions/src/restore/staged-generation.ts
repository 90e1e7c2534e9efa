import { Threshold } from '@holdfast/base';
import { noKey } from '@holdfast/tables';
import { isHiddenId, textOf } from '../bytes.ts';
import { collectionIdOf, isPageId, jobId } from '../collections/record-ids.ts';
import { entryWorkBytes } from '../commands/entry-budget.ts';
import { LOOKUP_BYTES, type WorkMeter } from '../commands/work-meter.ts';
import { hashId } from '../hash.ts';
import { GROUP_LENGTH, type RecordStore } from '../records/record-store.ts';
import { plain } from '../records/session-record.ts';
import type { SessionRecord } from '../types.ts';
import type { RestorePorts } from './merge-rule.ts';
import type { GenerationCounters, RestoreState } from './restore-state.ts';
import { RestoreTarget } from './restore-target.ts';

type ScanPosition = NonNullable<RestoreState['copy']>;

const noData = new Uint8Array(0);
/** Limits the scanning done by one command, so that it takes about as long as applying a restore chunk. */
const copyStepBytes = new Threshold('sessions.restoreCopyBytes', 1_048_576, [1, 4_096]);

/**
 * The second set of sessions that a non-blocking restore builds while the live set is served. It is brought up to date
 * after every log entry, so the commit only has to swap it in.
 */
export class StagedGeneration {
  readonly #ports: RestorePorts;
  readonly #restore: RestoreState;
  readonly #totals: GenerationCounters;
  readonly #target: RestoreTarget;

  private constructor(ports: RestorePorts, restore: RestoreState, totals: GenerationCounters) {
    this.#ports = ports;
    this.#restore = restore;
    this.#totals = totals;
    this.#target = new RestoreTarget(ports, restore, ports.state.logTimeMs, totals);
  }

  /** Undefined unless a non-blocking restore is in progress. Use the returned object only within the current log entry. */
  static of(ports: RestorePorts): StagedGeneration | undefined {
    const { restore } = ports.state;
    return restore?.generation ? new StagedGeneration(ports, restore, restore.generation) : undefined;
  }

  add(records: readonly SessionRecord[]): void {
    const { staged } = this.#ports.contents;
    for (let from = 0; from < records.length; from += GROUP_LENGTH) {
      const group = records.slice(from, from + GROUP_LENGTH);
      const [idHashes, userHashes] = [group.map(({ idHash }) => idHash), group.map(({ user }) => hashId(user ?? ''))];
      staged.records.table.prefetch(idHashes, true);
      staged.userIndexes.table.prefetch(userHashes, true);
      for (const record of group) this.#target.add(record);
    }
  }

  /** Applies changes of the live sessions to the staged ones: all changes in a merge, and only deletions in a replace. */
  follow(changedIds: Iterable<string>): void {
    const { marks } = this.#ports;
    const { live } = this.#ports.contents;
    for (const id of changedIds) {
      const idHash = hashId(id);
      if (this.#restore.mode === 'replace') {
        if (this.#target.staysDeleted({ id, idHash })) this.#supersede(id, idHash, undefined);
      } else if (!isHiddenId(id) || (isPageId(id) && this.#isKept({ id, data: noData }))) {
        const current = live.records.get(id, idHash);
        // Record the removal, even an expiry or eviction, so that a later chunk cannot restore an older version.
        if (current === undefined && marks.isRecording && !isHiddenId(id)) marks.add([id], []);
        this.#supersede(id, idHash, current);
      }
    }
  }

  /** Stages the next batch of live records after `lastKey`. `follow` handles any that are changed or created later. */
  copyAfter(lastKey: Uint8Array, work: WorkMeter): ScanPosition {
    return scanStep(this.#ports.contents.live.records, lastKey, work, (id) => this.follow([id]));
  }

  /** Removes an uploaded session if a client has deleted its ID, its user's sessions or its database in the meantime. */
  recheck(id: string): void {
    const staged = this.#target.records.get(id, hashId(id));
    if (staged?.revision !== this.#restore.revision || isHiddenId(id)) return;
    if (this.#target.rule.tombstoneIfMissed(staged)) this.#supersede(id, staged.idHash, undefined);
  }

  /** The user index lists a limited number of sessions per user. Finding the others takes a full scan. */
  recheckUser(user: string, work: WorkMeter): void {
    const { ids, untracked } = this.#ports.contents.staged.userIndexes.get(user);
    work.charge(LOOKUP_BYTES * ids.length);
    for (const id of ids) this.recheck(id);
    if (untracked > 0) this.recheckAll();
  }

  /** Begins a scan of all staged sessions, which `recheckMore` must finish before the commit. */
  recheckAll(): void {
    if (this.#restore.restored > 0) this.#ports.state.misses.recheckFrom = noKey;
  }

  recheckMore(work: WorkMeter): void {
    const { state, contents } = this.#ports;
    if (state.misses.recheckFrom === null) return;
    const ids: string[] = [];
    const { lastKey, isDone } = scanStep(contents.staged.records, state.misses.recheckFrom, work, (id) => ids.push(id));
    for (const id of ids) this.recheck(id);
    state.misses.recheckFrom = isDone ? null : lastKey;
  }

  /** Makes this the live generation. */
  promote(): void {
    const { state, contents } = this.#ports;
    if (this.#restore.mode === 'merge') this.#adoptLiveJobs();
    contents.promoteStaged();
    state.counters = this.#totals.counters;
    state.collections = { ...this.#totals.collections, nextId: state.collections.nextId };
    this.#restore.generation = null;
    this.#restore.copy = undefined;
  }

  #supersede(id: string, idHash: number, current: SessionRecord | undefined): void {
    const staged = this.#target.records.get(id, idHash);
    if (staged?.revision === this.#restore.revision) {
      this.#restore.restored -= 1;
      this.#target.skip(staged, current === undefined ? 'deleted' : 'skipped');
    }
    this.#target.replace(staged, current && plain(current));
  }

  /**
   * Adds the live state's pending page cleanup jobs to the staged state's queue. `follow` cannot copy them like other
   * records, because each state numbers its own jobs, and the numbers may clash.
   */
  #adoptLiveJobs(): void {
    const { state, contents } = this.#ports;
    for (let number = state.collections.firstJob; number < state.collections.nextJob; number++) {
      const id = jobId(number);
      const job = contents.live.records.get(id, hashId(id));
      if (job !== undefined && this.#isKept(job)) this.#target.reclaimer.adopt(job);
    }
  }

  /**
   * Whether a live collection's page or cleanup job survives the merge. If `restore.copy` is unset, the cluster had no
   * sessions when the merge began. Collections from before then were already deleted, so their records are dropped.
   */
  #isKept(record: Pick<SessionRecord, 'id' | 'data'>): boolean {
    return this.#restore.copy !== undefined || collectionIdOf(record) >= (this.#restore.collections?.firstId ?? 0);
  }
}

/** Visits the IDs after `lastKey` until one command's work limit is reached. */
function scanStep(
  records: RecordStore,
  lastKey: Uint8Array,
  work: WorkMeter,
  visit: (id: string) => void,
): ScanPosition {
  const view = records.table.openView();
  const fromBytes = work.bytes;
  try {
    for (const key of view.keysAfter(lastKey)) {
      const id = textOf(key);
      visit(id);
      work.charge(LOOKUP_BYTES + (records.get(id, hashId(id))?.sizeBytes ?? 0));
      const spentBytes = work.bytes - fromBytes;
      if (copyStepBytes.isReachedBy(spentBytes) || entryWorkBytes.isReachedBy(spentBytes))
        return { lastKey: key, isDone: false };
    }
  } finally {
    view.close();
  }
  return { lastKey, isDone: true };
}
