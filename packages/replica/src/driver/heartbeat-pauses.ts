import { Threshold } from '@holdfast/base';
import type { RawNode } from '@holdfast/raft';
import type { Environment } from '../environment.ts';

/** The leader pauses to send heartbeats while it processes a batch of at least this size, enough for over 10,000 keys. */
const pauseBytes = new Threshold('replica.heartbeatPauseBytes', 131_072, [1, 4_096]);
/** `pauseFor` leaves at least this long between pauses. Each takes about 1 ms, slowing large writes by at most 2%. */
const INTERVAL_MS = 50;

/**
 * Lets a leader send heartbeats between executing, appending and applying a large write. Otherwise followers would hear
 * nothing throughout: a blocked event loop sends no messages, and advances Raft's heartbeat timer by only one tick.
 */
export class HeartbeatPauses {
  readonly #environment: Pick<Environment, 'clock' | 'soon'>;
  readonly #raft: RawNode;
  readonly #wake: () => void;
  #pausedAtMs = Number.NEGATIVE_INFINITY;

  constructor(environment: Pick<Environment, 'clock' | 'soon'>, raft: RawNode, wake: () => void) {
    this.#environment = environment;
    this.#raft = raft;
    this.#wake = wake;
  }

  /** Undefined if a batch of this size needs no pause now. */
  pauseFor(sizeBytes: number): Promise<void> | undefined {
    if (!this.#raft.isLeader || !pauseBytes.isReachedBy(sizeBytes)) return undefined;
    return this.#environment.clock.monotonicMs() - this.#pausedAtMs < INTERVAL_MS ? undefined : this.pause();
  }

  /** Sends heartbeats, and resolves after the event loop iteration in which they go out. */
  pause(): Promise<void> {
    const { clock, soon } = this.#environment;
    this.#raft.heartbeat();
    this.#wake();
    return new Promise((resolve) => {
      const resume = (): void => {
        this.#pausedAtMs = clock.monotonicMs();
        resolve();
      };
      soon(() => clock.after(0, resume));
    });
  }
}
