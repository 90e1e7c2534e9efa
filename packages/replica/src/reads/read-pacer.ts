import { Threshold } from '@holdfast/base';
import type { Failure } from '@holdfast/protocol';
import type { Clock } from '../time/clock.ts';
import type { WaitingRead } from './read-rounds.ts';

/** Large reads yield to the event loop after this many bytes. */
const sliceBytes = new Threshold('replica.readSliceBytes', 4 * 1_048_576, [1, 2_048]);
/** Reads below this share of `sliceBytes` never wait for large ones, and do not count toward that limit. */
const SMALL_SHARE = 1 / 1_024;
/**
 * Limits the time per event loop iteration that is wasted on loading a session, only to find it large and postpone its
 * read. Beyond the limit, further lookups wait for the next iteration.
 */
const loadSliceMs = new Threshold('replica.loadSliceMs', 20, [0, 1]);
/**
 * An event loop iteration of this length counts as slow, as when values come from disk. After one, large reads pause
 * for `min(its duration, PAUSE_MS_MAX)`. Iterations are fast during the pause, which helps heartbeats, handshakes and
 * small requests, because each of them needs several iterations.
 */
const slowTurnMs = new Threshold('replica.slowReadTurnMs', 50, [0, 1]);
const PAUSE_MS_MAX = 250;

const tooLate: Failure = { code: 'OVERLOADED', problem: 'this node has too many pending reads of large values' };

interface PostponedRead {
  readonly read: WaitingRead;
  /** 0 if unknown. */
  readonly sizeBytes: number;
  readonly serve: () => void;
}

/**
 * Bounds the data that reads load and copy in one event loop iteration, so that replies reach their connections and
 * count toward the memory budget before more is read. Postponing a read is safe, because any state at or after its read
 * index is linearizable.
 */
export class ReadPacer {
  readonly #clock: Clock;
  readonly #notReady: () => Failure | undefined;
  readonly #postponed: PostponedRead[] = [];
  /**
   * The sizes of the sessions whose reads were postponed since the last `#resume`. Further reads of them are postponed
   * without a lookup, which would load them again if the session cache is too small.
   */
  readonly #sizesById = new Map<string, number>();
  #spentBytes = 0;
  #loadedMs = 0;
  #isScheduled = false;

  constructor(clock: Clock, notReady: () => Failure | undefined) {
    this.#clock = clock;
    this.#notReady = notReady;
  }

  mustWait(sizeBytes: number): boolean {
    return sizeBytes >= SMALL_SHARE * sliceBytes.value && sliceBytes.isReachedBy(this.#spentBytes);
  }

  /** Reads are waiting, so a session must be looked up through `lookUp`. */
  get isBehind(): boolean {
    return this.#postponed.length > 0;
  }

  /** Call only while `isBehind`. Either calls `serve` now to look the session up, or calls `retry` in a later turn. */
  lookUp(read: WaitingRead, id: string, serve: () => void, retry: () => void): void {
    const sizeBytes = this.#sizesById.get(id) ?? (loadSliceMs.isReachedBy(this.#loadedMs) ? 0 : undefined);
    if (sizeBytes !== undefined) this.#postponed.push({ read, sizeBytes, serve: retry });
    else this.#serveTimed(serve);
  }

  spend(sizeBytes: number): void {
    if (sizeBytes < SMALL_SHARE * sliceBytes.value) return;
    this.#spentBytes += sizeBytes;
    // Start the timer that resets `#spentBytes` when half the limit is spent. Under steady traffic, it then fires
    // before the limit is reached, and no read has to wait.
    if (2 * this.#spentBytes >= sliceBytes.value) this.#schedule();
  }

  /** Call only if `mustWait`. Smaller reads resume first, so that a backlog of huge values does not delay them. */
  postpone(read: WaitingRead, sizeBytes: number, serve: () => void, id?: string): void {
    if (id !== undefined) this.#sizesById.set(id, sizeBytes);
    this.#postponed.push({ read, sizeBytes, serve });
  }

  #serveTimed(serve: () => void): void {
    const [startMs, waiting] = [this.#clock.monotonicMs(), this.#postponed.length];
    serve();
    if (this.#postponed.length > waiting) this.#loadedMs += this.#clock.monotonicMs() - startMs;
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    const startMs = this.#clock.monotonicMs();
    this.#clock.after(0, () => {
      const tookMs = this.#clock.monotonicMs() - startMs;
      this.#loadedMs = 0;
      if (!this.isBehind || !slowTurnMs.isReachedBy(tookMs)) this.#resume();
      else this.#clock.after(Math.min(tookMs, PAUSE_MS_MAX), this.#resume);
    });
  }

  readonly #resume = (): void => {
    this.#isScheduled = false;
    this.#spentBytes = 0;
    this.#loadedMs = 0;
    this.#sizesById.clear();
    const nowMs = this.#clock.monotonicMs();
    for (const postponed of this.#postponed.splice(0).sort((a, b) => a.sizeBytes - b.sizeBytes)) {
      const { read, sizeBytes, serve } = postponed;
      const failure = read.deadlineMs <= nowMs ? tooLate : this.#notReady();
      if (failure !== undefined) read.target.fail(read.number, failure);
      else if (sizeBytes > 0 && sliceBytes.isReachedBy(this.#spentBytes)) this.#postponed.push(postponed);
      else serve();
    }
  };
}
