import { Durations } from './durations.ts';

/**
 * Splits the latency of writes that clients sent directly to the leader into four consecutive phases. Writes that share
 * a log entry are timed once, from the arrival of the first.
 */
export class WriteParts {
  /** The time until the write is proposed to Raft. It waits for the event loop turn to end, and behind earlier entries. */
  readonly waiting = new Durations();
  /** The round trip to the voters that form a quorum with this node. */
  readonly network = new Durations();
  /** The remaining time until a quorum has the entry on disk. */
  readonly disk = new Durations();
  /** The time from the commit until the write is applied and answered. */
  readonly applying = new Durations();
  /**
   * The latest measured network round trip to a quorum. `add` uses it to split replication time into `network` and
   * `disk`. Raft's acknowledgements cannot give that split, because a follower sends them only after its fsync.
   */
  roundTripMs = 0;

  /** All times must come from the same clock. */
  add(receivedAtMs: number, proposedAtMs: number, committedAtMs: number, respondedAtMs: number): void {
    const replicatingMs = Math.max(0, committedAtMs - proposedAtMs);
    const networkMs = Math.min(this.roundTripMs, replicatingMs);
    this.waiting.add(proposedAtMs - receivedAtMs);
    this.network.add(networkMs);
    this.disk.add(replicatingMs - networkMs);
    this.applying.add(respondedAtMs - committedAtMs);
  }
}
