import { Threshold } from '@holdfast/base';
import { type ConfChange, type ConfState, decodeConfChange, type Entry } from '@holdfast/raft';
import type { Applied, SessionMachine } from '@holdfast/sessions';
import type { HeartbeatPauses } from '../driver/heartbeat-pauses.ts';
import type { Clock } from '../time/clock.ts';
import { applyFailure } from './apply-failure.ts';
import type { ReplayPosition } from './replay-position.ts';

/** Applying may block the event loop for this long, and then continues in a later turn. */
const sliceMs = new Threshold('replica.applySliceMs', 4, [0, 1]);
/** While `isBehind` pauses applying, it is polled at this interval. */
const BEHIND_RETRY_MS = 10;

export interface ApplierPorts {
  readonly machine: () => SessionMachine;
  readonly nowMs: () => number;
  readonly clock: Clock;
  readonly soon: (run: () => void) => void;
  readonly heartbeats?: Pick<HeartbeatPauses, 'pauseFor'>;
  /** Tracks progress through the entries that were in the log at startup. */
  readonly replay?: () => Pick<ReplayPosition, 'enter' | 'leave'> | undefined;
  /** Whether applying must wait, because the engine cannot keep up with the changes. */
  readonly isBehind: (lastSliceMs: number) => boolean;
  readonly applyConfChange: (change: ConfChange) => ConfState;
  readonly onApplied: (applied: Applied, timeMs: number, entryBytes: number) => void;
  readonly onConfChange: (conf: ConfState) => void;
  /** Moves a backup's uploaded sessions into the live state, between the entry that commits the restore and the next. */
  readonly finishRestore: (isStopped: () => boolean) => Promise<void>;
  readonly onRestored: () => void;
  /** An entry cannot be applied: the node must stop, since skipping it would make it differ from its peers. */
  readonly onFatal: (error: unknown) => void;
}

interface Work {
  readonly entries: readonly Entry[];
  readonly committedAtMs: number;
  readonly done: () => void;
}

/** Applies committed entries in order, in slices, so that a long catch-up does not starve heartbeats. */
export class Applier {
  readonly #ports: ApplierPorts;
  #queue: Work[] = [];
  #position = 0;
  #lastSliceMs = 0;
  #running = false;
  #stopped = false;
  #waiting: (() => void)[] = [];

  constructor(ports: ApplierPorts) {
    this.#ports = ports;
  }

  /** The time at which this node learned that the entries now being applied are committed. */
  get committedAtMs(): number {
    return this.#queue[0]?.committedAtMs ?? this.#ports.nowMs();
  }

  /** `done` is called when all of `entries` are applied. */
  enqueue(entries: readonly Entry[], done: () => void): void {
    this.#queue.push({ entries, committedAtMs: this.#ports.nowMs(), done });
    if (!this.#running) this.#slice();
  }

  /** Resolves when all queued entries are applied. Never settles after a failure or `stop`. */
  settled(): Promise<void> {
    if (!this.#running && !this.#stopped) return Promise.resolve();
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Call at startup and after installing a snapshot, to finish a restore that the last applied entry committed. */
  resume(): void {
    if (!this.#running) this.#slice();
  }

  stop(): void {
    this.#stopped = true;
    this.#queue = [];
  }

  #slice(): void {
    const { machine, nowMs, soon, onFatal, clock, isBehind, heartbeats } = this.#ports;
    this.#running = true;
    if (machine().restores.isMoving) {
      void this.#finishRestore();
      return;
    }
    if (isBehind(this.#lastSliceMs)) {
      // This is backpressure: Raft stops handing out entries, and refuses proposals once too many are pending.
      clock.after(BEHIND_RETRY_MS, () => this.#slice());
      return;
    }
    const beganMs = nowMs();
    try {
      for (let work = this.#queue[0]; work !== undefined && !this.#stopped; work = this.#queue[0]) {
        while (this.#position < work.entries.length) {
          const entry = work.entries[this.#position];
          const sizeBytes = entry?.data.length ?? 0;
          const pause = heartbeats?.pauseFor(sizeBytes);
          if (pause !== undefined) {
            pause.then(() => this.#slice()).catch(onFatal);
            return;
          }
          if (entry !== undefined) {
            const replay = this.#ports.replay?.();
            replay?.enter(entry.index);
            this.#applyEntry(entry);
            replay?.leave(entry.index);
          }
          // A large entry may have blocked the event loop, so a leader sends any heartbeats that are now due.
          void heartbeats?.pauseFor(sizeBytes);
          this.#position += 1;
          this.#lastSliceMs = nowMs() - beganMs;
          if (sliceMs.isReachedBy(this.#lastSliceMs) || machine().restores.isMoving) {
            soon(() => this.#slice());
            return;
          }
        }
        this.#position = 0;
        this.#queue.shift();
        work.done();
      }
      this.#running = false;
      if (!this.#stopped) for (const resolve of this.#waiting.splice(0)) resolve();
    } catch (error) {
      this.stop();
      onFatal(error);
    }
  }

  async #finishRestore(): Promise<void> {
    const { finishRestore, onRestored, onFatal } = this.#ports;
    try {
      await finishRestore(() => this.#stopped);
      if (this.#stopped) return;
      onRestored();
      this.#slice();
    } catch (error) {
      this.stop();
      onFatal(error);
    }
  }

  #apply({ index, term, data }: Entry): Applied {
    try {
      return this.#ports.machine().apply({ index, term, payload: data });
    } catch (error) {
      throw applyFailure(index, error);
    }
  }

  #applyEntry(entry: Entry): void {
    const { machine, onApplied, onConfChange, applyConfChange } = this.#ports;
    const { index, term } = entry;
    if (entry.type === 'EntryNormal') {
      const applied = this.#apply(entry);
      onApplied(applied, machine().logTimeMs, entry.data.length);
      return;
    }
    const change = decodeConfChange(entry.data);
    const conf = addsRemovedMember(machine(), change) ? machine().conf : applyConfChange(change);
    machine().applyConfChange(index, term, conf);
    onConfChange(conf);
  }
}

/** A late duplicate of a change must not bring back a member that was removed since. */
export function addsRemovedMember({ removedMemberIds }: SessionMachine, { changes }: ConfChange): boolean {
  return changes.some(({ type, nodeId }) => type !== 'ConfChangeRemoveNode' && removedMemberIds.includes(nodeId));
}
