import { Durations } from './durations.ts';

/**
 * Where the time of a write goes, on the node that leads and was asked: four parts that follow on each other. Writes that
 * share a log entry are timed as one, from the first of them on.
 */
export class WriteParts {
  /** Until it is given to Raft: for the end of the turn, and for entries before it. */
  readonly waiting = new Durations();
  /** To those voters that make a majority with this node, and back. */
  readonly network = new Durations();
  /** The rest of the time until a majority has it on disk. */
  readonly disk = new Durations();
  /** From there on until it is applied and answered. */
  readonly applying = new Durations();
  /**
   * What the network takes of a write, as it was measured last: an answer comes only when the far disk is done, so the two
   * cannot be told apart by it.
   */
  roundTripMs = 0;

  /** Each by the same clock. */
  add(askedAtMs: number, proposedAtMs: number, committedAtMs: number, answeredAtMs: number): void {
    const replicatingMs = Math.max(0, committedAtMs - proposedAtMs);
    const networkMs = Math.min(this.roundTripMs, replicatingMs);
    this.waiting.add(proposedAtMs - askedAtMs);
    this.network.add(networkMs);
    this.disk.add(replicatingMs - networkMs);
    this.applying.add(answeredAtMs - committedAtMs);
  }
}
