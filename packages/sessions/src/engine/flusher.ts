import { RequestError } from '@holdfast/protocol';
import type { LogIndex } from '@holdfast/raft';
import { closed, type Rest } from '@holdfast/tables';
import type { ClientTable } from '../clients/client-table.ts';
import type { EventLog } from '../events/event-log.ts';
import type { SessionHistory } from '../history/session-history.ts';
import type { MachineState } from '../machine-state.ts';
import type { RestoreStaging } from '../restore/restore-staging.ts';
import type { CheckpointView, TableStore } from './table-store.ts';

export interface FlusherPorts {
  readonly store: TableStore;
  readonly state: MachineState;
  readonly events: EventLog;
  readonly history: SessionHistory;
  readonly staging: RestoreStaging;
  readonly clients: ClientTable;
  /** True while a log entry is being applied, or after that failed. The state in memory is then inconsistent. */
  readonly isApplying: () => boolean;
}

/** Runs checkpoints and compaction steps one at a time. After a failure nothing more is written. */
export class Flusher {
  /** Whether the disk has space for the unflushed changes and `extraBytes`. A full disk is fatal to the engine. */
  hasSpace: (extraBytes: number) => boolean = () => true;
  readonly #ports: FlusherPorts;
  #flushedIndex: LogIndex;
  #flushedProgress: string;
  #last: Promise<unknown> = Promise.resolve();
  #jobs = 0;
  /**
   * The number of queued jobs that checkpoint without compacting. While there are any, a running compaction step ends
   * early.
   */
  #urgentJobs = 0;
  #failure: { readonly error: unknown } | undefined;
  #isClosed = false;

  constructor(ports: FlusherPorts) {
    this.#ports = ports;
    this.#flushedIndex = ports.state.appliedIndex;
    this.#flushedProgress = progressOf(ports.state);
  }

  /** The applied index of the last checkpoint. */
  get flushedIndex(): LogIndex {
    return this.#flushedIndex;
  }

  get needsCompaction(): boolean {
    const { store } = this.#ports;
    if (this.#isClosed || this.#failure !== undefined) return false;
    const sizeBytes = store.compactionBytes(store.dirtyBytes === 0);
    return (sizeBytes > 0 && this.hasSpace(sizeBytes)) || (store.hasGarbage && this.hasSpace(0));
  }

  /**
   * Writes everything applied before the call. If that fails, the changes stay readable and the log still has them.
   * @throws what the engine threw; {RequestError} NOT_READY once closed, NO_SPACE if the disk is too full to begin
   */
  flush(compacts: boolean, rest?: Rest): Promise<void> {
    const job = async (): Promise<void> => {
      await this.#checkpoint();
      if (compacts) await this.#compact(false);
    };
    return this.#enqueue(!compacts, job, rest);
  }

  compact(rest?: Rest, isInterrupted?: () => boolean): Promise<void> {
    return this.#enqueue(false, () => this.#compact(this.#ports.store.dirtyBytes === 0, isInterrupted), rest);
  }

  /** @param flushes first writes everything applied before the call */
  openCheckpoint(flushes: boolean): Promise<CheckpointView | undefined> {
    return this.#enqueue(flushes, async () => {
      if (flushes) await this.#checkpoint();
      return this.#ports.store.openCheckpoint();
    });
  }

  /** Waits for the running job, whatever its outcome, and rejects all others. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#last;
    await this.#ports.store.io.close();
  }

  /** Starts the job synchronously if no other is running. `rest` throttles it only while no other job is waiting. */
  #enqueue<Result>(isUrgent: boolean, job: () => Promise<Result>, rest?: Rest): Promise<Result> {
    const run = async (): Promise<Result> => {
      try {
        if (this.#isClosed) throw closed();
        if (this.#failure !== undefined) throw this.#failure.error;
        this.#ports.store.pacer.rest = (sliceBytes) => (this.#jobs === 1 ? rest?.(sliceBytes) : undefined);
        return await job();
      } finally {
        this.#jobs -= 1;
        if (isUrgent) this.#urgentJobs -= 1;
      }
    };
    this.#jobs += 1;
    if (isUrgent) this.#urgentJobs += 1;
    const result = this.#jobs === 1 ? run() : this.#last.then(run);
    this.#last = result.catch(() => {});
    return result;
  }

  async #checkpoint(): Promise<void> {
    const { store, state, events, history, staging, clients } = this.#ports;
    if (this.#ports.isApplying()) throw new Error('a flush in the middle of an entry');
    const { appliedIndex } = state;
    const progress = progressOf(state);
    const hasChanges = store.hasChanges || history.hasObsolete || history.hasUnsavedCopy;
    if (appliedIndex === this.#flushedIndex && progress === this.#flushedProgress && !hasChanges) return;
    if (!this.hasSpace(0)) throw noSpace();
    // All parts are captured synchronously, so they belong to one applied index.
    const writes = [events.beginWrite(), history.beginWrite(), staging.beginWrite(), clients.beginWrite()];
    await this.#orFail(store.checkpoint(state, writes));
    staging.endWrite();
    clients.endWrite();
    this.#flushedIndex = appliedIndex;
    this.#flushedProgress = progress;
  }

  async #compact(isIdle: boolean, isInterrupted = (): boolean => false): Promise<void> {
    const { store } = this.#ports;
    if (!this.hasSpace(0)) return;
    const fits = this.hasSpace(store.compactionBytes(isIdle));
    await this.#orFail(store.compact(isIdle, () => !fits || this.#isClosed || this.#urgentJobs > 0 || isInterrupted()));
  }

  async #orFail(write: Promise<void>): Promise<void> {
    try {
      await write;
    } catch (error) {
      this.#failure = { error };
      throw error;
    }
  }
}

/**
 * A fingerprint of the fields that restores and damage recovery change without a log entry. If it has changed, a
 * checkpoint is needed even at the same applied index.
 */
function progressOf({ restore, misses }: MachineState): string {
  return [restore?.phase, restore?.moved, misses.salvageRevision, misses.doubtedRevision, misses.doubtedIndex].join();
}

function noSpace(): RequestError {
  const problem = 'this node does not have enough disk space to flush its state for a snapshot';
  return new RequestError({ code: 'NO_SPACE', problem });
}
