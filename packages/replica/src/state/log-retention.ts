import type { Logger } from '@holdfast/base';
import type { LogIndex } from '@holdfast/raft';
import type { SessionMachine } from '@holdfast/sessions';
import type { Log } from '@holdfast/storage';
import type { Clock } from '../time/clock.ts';

/**
 * Compaction is due once the log exceeds `DUE_FACTOR * logKeepBytes`, plus whatever the last attempt left above
 * `logKeepBytes`. If that attempt was at least `LATER_MS` ago, the lower `DUE_FACTOR_LATER` applies instead.
 */
const DUE_FACTOR = 5;
const DUE_FACTOR_LATER = 1.25;
const LATER_MS = 600_000;
/**
 * Limits the log kept for a lagging follower. Beyond this size, sending a snapshot is cheaper:
 * `max(FOLLOWER_FACTOR * logKeepBytes, min(data size / 2, FOLLOWER_BYTES_MAX))`
 */
const FOLLOWER_FACTOR = 3;
const FOLLOWER_BYTES_MAX = 2_048 * 1_048_576;
/** The spare log segments kept under load: enough to last from one checkpoint to the next without allocating. */
const SPARES_BUSY = 20;
const SPARES_IDLE = 2;
const SPARES_IDLE_MS = 60_000;

export interface LogRetentionPorts {
  readonly clock: Clock;
  readonly log: Log;
  readonly machine: () => SessionMachine;
  readonly logKeepBytes: number;
  readonly backupLogBytesMax: number;
  /** The last entry of the slowest follower. Infinity unless this node leads. */
  readonly followerIndex: () => LogIndex;
  readonly report: Logger;
}

/**
 * Decides how much checkpointed log to keep for backups and followers, and how many spare segment files to keep for
 * reuse.
 */
export class LogRetention {
  readonly #ports: LogRetentionPorts;
  #attemptedAtMs: number;
  /** The log's size after the last compaction attempt. Another is worthwhile only once the log has grown. */
  #leftBytes = 0;
  #isRetaining = false;
  #spares = 0;
  #spareUsedAtMs: number;

  constructor(ports: LogRetentionPorts) {
    this.#ports = ports;
    this.#attemptedAtMs = ports.clock.monotonicMs();
    this.#spareUsedAtMs = this.#attemptedAtMs;
  }

  get isDue(): boolean {
    const { clock, log, logKeepBytes } = this.#ports;
    const factor = clock.monotonicMs() - this.#attemptedAtMs >= LATER_MS ? DUE_FACTOR_LATER : DUE_FACTOR;
    return log.sizeBytes() - Math.max(this.#leftBytes, logKeepBytes) > logKeepBytes * (factor - 1);
  }

  /** Whether a forced compaction might free space. */
  get canShrink(): boolean {
    const { log, logKeepBytes } = this.#ports;
    if (log.sizeBytes() <= logKeepBytes * DUE_FACTOR_LATER || !log.hasSurplusSegment) return false;
    return this.#isRetaining || log.sizeBytes() > this.#leftBytes;
  }

  /** Call after every compaction attempt, even a failed one. */
  onAttempt(): void {
    this.#attemptedAtMs = this.#ports.clock.monotonicMs();
    this.#leftBytes = this.#ports.log.sizeBytes();
  }

  /** @param isForced also discards entries that incremental backups or lagging followers still need */
  async compact(checkpointIndex: LogIndex, isForced: boolean): Promise<void> {
    const { log, machine, backupLogBytesMax, report } = this.#ports;
    const held = machine().heldIndices.filter((index) => index >= log.firstIndex() - 1);
    this.#isRetaining = !isForced;
    if (isForced) {
      await log.compact(checkpointIndex);
      await this.releaseSpares();
    } else {
      for (const index of [...held, checkpointIndex]) {
        await this.#compactForFollowers(Math.min(checkpointIndex, index));
        if (log.sizeBytes() <= backupLogBytesMax) break;
      }
    }
    for (const index of held.filter((one) => log.firstIndex() - 1 > one)) {
      report('warn', 'this node no longer retains the log for the next incremental backup', { fromIndex: index + 1 });
    }
  }

  releaseSpares(): Promise<void> {
    return this.#ports.log.spares.shrinkTo(SPARES_IDLE);
  }

  /** Removes at most one surplus segment: a burst of unlinks would delay the log's fsync. */
  onTick(): void {
    const { clock, log } = this.#ports;
    const { count } = log.spares;
    if (count < this.#spares) this.#spareUsedAtMs = clock.monotonicMs();
    const wanted = clock.monotonicMs() - this.#spareUsedAtMs < SPARES_IDLE_MS ? SPARES_BUSY : SPARES_IDLE;
    this.#spares = count > wanted ? count - 1 : count;
    void log.spares.shrinkTo(this.#spares);
  }

  async #compactForFollowers(index: LogIndex): Promise<void> {
    const { log, machine, logKeepBytes, followerIndex } = this.#ports;
    const forData = Math.min(machine().info.sizeBytes / 2, FOLLOWER_BYTES_MAX);
    await log.compact(Math.min(index, followerIndex()));
    await log.compact(index, Math.max(FOLLOWER_FACTOR * logKeepBytes, forData));
  }
}
