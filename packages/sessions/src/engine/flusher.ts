import { RequestError } from '@holdfast/protocol';
import type { LogIndex } from '@holdfast/raft';
import type { Engine, EngineWrite } from '@holdfast/storage';
import type { ClientTable } from '../clients/client-table.ts';
import type { EventLog } from '../events/event-log.ts';
import { encodeState, type MachineState } from '../machine-state.ts';
import type { RecordStore } from '../records/record-store.ts';
import type { UserRosters } from '../records/user-rosters.ts';
import type { RestoreStaging } from '../restore/restore-staging.ts';
import type { RestoreState } from '../restore/restore-state.ts';
import type { Tombstones } from '../restore/tombstones.ts';
import { stateKey } from './keys.ts';

export interface FlusherPorts {
  readonly engine: Engine;
  readonly state: MachineState;
  readonly records: RecordStore;
  readonly rosters: UserRosters;
  readonly events: EventLog;
  readonly tombstones: Tombstones;
  readonly staging: RestoreStaging;
  readonly clients: ClientTable;
  readonly yieldTurn: () => Promise<void>;
  /** In the middle of an entry, or after one that could not be applied: what is in memory belongs to no applied index. */
  readonly isApplying: () => boolean;
}

/** Brings the engine up to what is applied, each time in one batch with the applied index. */
export class Flusher {
  /** Whether the disk has room for a write: one that runs out of it ends the engine. */
  hasRoom = () => true;
  readonly #ports: FlusherPorts;
  #flushedIndex: LogIndex;
  #flushedProgress: string;
  #flushing: Promise<void> | undefined;
  #flushQueued: Promise<void> | undefined;
  #failure: { readonly error: unknown } | undefined;
  #isClosed = false;

  constructor(ports: FlusherPorts) {
    this.#ports = ports;
    this.#flushedIndex = ports.state.appliedIndex;
    this.#flushedProgress = progressOf(ports.state.restore);
  }

  /** Applied index of what is in the engine. */
  get flushedIndex(): LogIndex {
    return this.#flushedIndex;
  }

  /**
   * Writes everything applied before the call. A write that fails is the last, as it is for the engine: the changes stay
   * in memory, and the log has them.
   * @throws what the engine threw; {RequestError} NOT_READY once closed, NO_SPACE when it is not even tried
   */
  flush(): Promise<void> {
    if (this.#isClosed) return Promise.reject(closed());
    if (this.#flushing === undefined) {
      const done = this.#flushNow().finally(() => {
        this.#flushing = undefined;
      });
      this.#flushing = done;
      return done;
    }
    // One runs: all who come meanwhile share the next.
    this.#flushQueued ??= this.#flushing
      .catch(() => undefined)
      .then(() => {
        this.#flushQueued = undefined;
        return this.flush();
      });
    return this.#flushQueued;
  }

  /** Calls `open` at a moment at which the engine holds the state of one index, and no part of a later one. */
  async betweenWrites<Result>(open: () => Promise<Result>): Promise<Result> {
    // The next may have begun then, but nothing of it shows in the same turn.
    if (this.#flushing !== undefined) await this.#flushing.catch(() => undefined);
    return open();
  }

  /** Ends all writing: the write that runs is waited for, whatever becomes of it. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#flushing?.catch(() => undefined);
  }

  async #flushNow(): Promise<void> {
    const { engine, state, records, rosters, events, tombstones, staging, clients, yieldTurn } = this.#ports;
    if (this.#failure !== undefined) throw this.#failure.error;
    if (this.#ports.isApplying()) throw new Error('a flush in the middle of an entry');
    const { appliedIndex } = state;
    const progress = progressOf(state.restore);
    // What the expiry index tells is put right without an entry.
    const isUnchanged =
      appliedIndex === this.#flushedIndex && progress === this.#flushedProgress && !records.hasChanges;
    if (isUnchanged && engine.get(stateKey()) !== undefined) return;
    if (!this.hasRoom()) throw noRoom();
    // Up to the first await nothing is applied, so all of it belongs to one applied index.
    const stateWrite = { type: 'put', key: stateKey(), value: encodeState(state) } as const;
    const writes = [
      records.beginWrite(),
      rosters.beginWrite(),
      events.beginWrite(),
      tombstones.beginWrite(),
      staging.beginWrite(),
      clients.beginWrite(),
      [stateWrite],
    ];
    try {
      await engine.write(oneAfterAnother(writes));
    } catch (error) {
      this.#failure = { error };
      throw error;
    }
    staging.endWrite();
    clients.endWrite();
    await rosters.endWrite(yieldTurn);
    await records.endWrite(yieldTurn);
    this.#flushedIndex = appliedIndex;
    this.#flushedProgress = progress;
    await tombstones.endWrite(state.logTimeMs, yieldTurn);
  }
}

/** A restore moves on without an entry. */
function progressOf(restore: RestoreState | null): string {
  return restore === null ? '' : `${restore.phase} ${restore.moved}`;
}

/** What is asked of a machine whose engine another one has taken over. */
export function closed(): RequestError {
  return new RequestError({ code: 'NOT_READY', problem: 'this node is installing a snapshot' });
}

function noRoom(): RequestError {
  const problem = 'this node does not have enough disk space to flush its state for a snapshot';
  return new RequestError({ code: 'NO_SPACE', problem });
}

/** Drawn as they are written: all at once would take their memory again. */
function* oneAfterAnother(parts: readonly Iterable<EngineWrite>[]): Generator<EngineWrite> {
  for (const part of parts) yield* part;
}
