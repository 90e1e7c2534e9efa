import { Threshold } from '@holdfast/base';
import { sinceVersion } from '@holdfast/protocol';
import { isHiddenId, textOf } from '../bytes.ts';
import { collectionIdOf, isPageId, jobId } from '../collections/record-ids.ts';
import { entryWorkBytes } from '../commands/entry-budget.ts';
import { lookupBytes, type WorkMeter } from '../commands/work-meter.ts';
import { hashId } from '../hash.ts';
import { groupLength } from '../records/record-store.ts';
import { plain } from '../records/session-record.ts';
import type { SessionRecord } from '../types.ts';
import type { GenerationCounters, RestoreState } from './restore-state.ts';
import { type RestorePorts, RestoreTarget } from './restore-target.ts';

const noData = new Uint8Array(0);
/** The work of one step of a copy, which takes about as long as a chunk. */
const copyStepBytes = new Threshold('sessions.restoreCopyBytes', 1_048_576, [1, 4_096]);

/**
 * The contents that a non-blocking restore builds beside the live ones. After every log entry they are what a commit
 * should produce, so the commit only has to swap them in.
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

  /** Valid during the current entry. Undefined unless a non-blocking restore is in progress. */
  static of(ports: RestorePorts): StagedGeneration | undefined {
    const { restore } = ports.state;
    return restore?.generation ? new StagedGeneration(ports, restore, restore.generation) : undefined;
  }

  add(records: readonly SessionRecord[]): void {
    const { staged } = this.#ports.contents;
    for (let from = 0; from < records.length; from += groupLength) {
      const group = records.slice(from, from + groupLength);
      staged.records.table.prefetch(
        group.map(({ idHash }) => idHash),
        true,
      );
      staged.rosters.table.prefetch(
        group.map(({ user }) => hashId(user ?? '')),
        true,
      );
      for (const record of group) this.#target.add(record);
    }
  }

  /** Carries over the live changes that outlast the commit: all of them in a merge, and otherwise only deletions. */
  follow(changedIds: Iterable<string>): void {
    const { state, tombstones } = this.#ports;
    const { live } = this.#ports.contents;
    for (const id of changedIds) {
      const idHash = hashId(id);
      if (this.#restore.mode === 'replace') {
        if (this.#target.staysDeleted({ id, idHash })) this.#supersede(id, idHash, undefined);
      } else if (!isHiddenId(id) || (isPageId(id) && this.#isKept({ id, data: noData }))) {
        const current = live.records.get(id, idHash);
        // Even if it has expired or was evicted, a later chunk must not bring back what it replaced.
        if (current === undefined && state.version >= sinceVersion.missedWrites && !isHiddenId(id))
          tombstones.missed([id], [], state.revision + 1, state.logTimeMs);
        this.#supersede(id, idHash, current);
      }
    }
  }

  /** Copies the next live records. `follow` keeps them up to date, and adds those that are created behind this position. */
  copyAfter(lastKey: Uint8Array, work: WorkMeter): RestoreState['copy'] {
    const { records } = this.#ports.contents.live;
    const view = records.table.openView();
    const fromBytes = work.bytes;
    try {
      for (const key of view.keysAfter(lastKey)) {
        const id = textOf(key);
        this.follow([id]);
        work.charge(lookupBytes + (records.get(id, hashId(id))?.sizeBytes ?? 0));
        const spentBytes = work.bytes - fromBytes;
        if (copyStepBytes.isReachedBy(spentBytes) || entryWorkBytes.isReachedBy(spentBytes))
          return { lastKey: key, isDone: false };
      }
    } finally {
      view.close();
    }
    return { lastKey, isDone: true };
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

  /** Each generation numbers its own cleanup jobs, so `follow` cannot copy them. */
  #adoptLiveJobs(): void {
    const { state, contents } = this.#ports;
    for (let number = state.collections.firstJob; number < state.collections.nextJob; number++) {
      const id = jobId(number);
      const job = contents.live.records.get(id, hashId(id));
      if (job !== undefined && this.#isKept(job)) this.#target.reclaimer.adopt(job);
    }
  }

  /** Without a copy, the cluster was empty when the merge began, so older collections are garbage. */
  #isKept(record: Pick<SessionRecord, 'id' | 'data'>): boolean {
    return this.#restore.copy !== undefined || collectionIdOf(record) >= (this.#restore.collections?.firstId ?? 0);
  }
}
