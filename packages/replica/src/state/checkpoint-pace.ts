import { Threshold } from '@holdfast/base';
import type { NodeId } from '@holdfast/raft';
import type { SessionMachine } from '@holdfast/sessions';
import type { Clock, Timer } from '../time/clock.ts';

const MEBIBYTE = 1_048_576;
/**
 * This many changed bytes (190,000 sessions of 512 bytes) trigger a checkpoint. A higher value means fewer disk writes,
 * but a longer replay after a crash.
 */
const CHECKPOINT_BYTES = 128 * MEBIBYTE;
/**
 * A small session cache lowers the checkpoint trigger, but not below this size. Unwritten changes can reach `STOP`
 * times the trigger, which must still fit on a node with 256 MiB.
 */
const checkpointBytesMin = new Threshold('replica.checkpointBytesMin', 8 * MEBIBYTE, [4_096, 16_384]);
/**
 * Scarce disk space lowers the trigger to this share of what is left, or a burst of writes would make the disk count as
 * low. Unwritten changes can reach `STOP` times the trigger, and need space in the log and twice in the engine.
 */
const SPARE_DISK_SHARE = 1 / 16;
const SCARCE_DISK_BYTES_MIN = 2 * MEBIBYTE;
/**
 * Log growth also triggers a checkpoint, to bound the replay after a crash. Log bytes count only with this weight,
 * because repeated changes replay cheaply: only a session's first change reads the engine.
 */
const REPLAY_WEIGHT = 0.5;
/**
 * Unwritten counters of session reads weigh this many times their size toward the checkpoint trigger, because they
 * cannot reuse the memory that earlier session changes have freed.
 */
const ACCESS_WEIGHT = 4;
/** The fixed cost of replaying a command, expressed in log bytes. */
const COMMAND_BYTES = 256;
const INTERVAL_MS = 60_000;
/** The checkpoint trigger is lowered at random by up to this fraction, so that nodes do not all slow down together. */
const SPREAD = 0.15;
/** The pause after each slice (about 0.5 ms) of background work, which leaves nine tenths of the time to requests. */
const REST_MS = 4;
/**
 * After a slice this large, background work pauses for as long as the slice took. Otherwise it would starve the receipt
 * of a large log entry, which needs many event loop iterations.
 */
const LARGE_SLICE_BYTES = 3 * MEBIBYTE;
const LARGE_REST_MS_MAX = 750;
/** Once unwritten changes reach this multiple of the checkpoint trigger, background work skips the `REST_MS` pause. */
const HURRY = 1.1;
/** Background work also skips that pause once nothing has been applied for this long. */
const IDLE_MS = 1_000;
/** Applying entries slows down as unwritten changes grow from `SLOWDOWN` to `STOP` times the trigger, where it stops. */
const SLOWDOWN = 1.5;
const STOP = 2.5;
/** Throttling pauses applying for a share of each window of this length. */
const THROTTLE_WINDOW_MS = 40;
/** Applying an entry cannot be interrupted. From this duration, it is throttled by a proportional pause. */
const longApplyMs = new Threshold('replica.longApplyMs', 10, [0, 2]);
const LONG_APPLY_PAUSE_FACTOR = 4;
const LONG_APPLY_PAUSE_MS_MAX = 750;
/**
 * A few dozen entries that each change this much reach `STOP` long before a checkpoint ends, because they are applied
 * much faster than they are written. After such an entry, applying waits for the checkpoint to make progress.
 */
const largeChangeBytes = new Threshold('replica.largeChangeBytes', 3 * MEBIBYTE, [512, 4_096]);
/** With such entries, the backlog may grow evenly during a checkpoint, so that it reaches this value at the end. */
const FINAL_BACKLOG = 2.3;
/** Their longest wait for each unit of backlog above `HURRY`. During compaction, they always wait this long. */
const PROGRESS_WAIT_MS = 1_000;
/**
 * The trigger drops abruptly when the session cache shrinks, which would stop applying for a whole checkpoint. Above
 * this backlog, throttling therefore uses an "eased" trigger, which follows the actual one down in steps: one
 * immediately, and more at each checkpoint. No step goes below `unwritten changes / EASED_BACKLOG`.
 */
const EASED_BACKLOG = 2;

export interface CheckpointPacePorts {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  /** Returns a number in [0, 1). */
  readonly random: () => number;
  readonly machine: () => SessionMachine;
  readonly checkpointBytes?: number | undefined;
  /** What the engine can write before the disk is low. Default: no limit. */
  readonly spareDiskBytes?: () => number | undefined;
}

/** Measures the work that a crash would have to replay, and decides when and how fast to checkpoint, and when to throttle. */
export class CheckpointPace {
  readonly #ports: CheckpointPacePorts;
  #replayBytes = 0;
  #finishedAtMs: number;
  /** The delay from the last periodic checkpoint to the next. Undefined if the last checkpoint had another cause. */
  #untilSlotMs: number | undefined;
  #share: number;
  #appliedAtMs = Number.NEGATIVE_INFINITY;
  #isLastEntryLarge = false;
  /** The unwritten changes after the last entry, and that entry's part of them. */
  #dirtyBytes = 0;
  #changedBytes = 0;
  #flush: { readonly startBacklog: number; readonly sizeBytes: number; writtenBytes: number } | undefined;
  /** The eased trigger, and the actual trigger for which it was computed. See `EASED_BACKLOG`. */
  #eased = { sizeBytes: 0, triggerBytes: 0 };
  /** The eased trigger when the last checkpoint began. */
  #lastCheckpointTriggerBytes = 0;
  #restedMs = 0;
  #sliceEndWorkMs = 0;
  #resting: { readonly timer: Timer; readonly resume: () => void } | undefined;

  constructor(ports: CheckpointPacePorts) {
    this.#ports = ports;
    this.#finishedAtMs = ports.clock.monotonicMs();
    this.#share = 1 - SPREAD * ports.random();
  }

  onApplied(entryBytes: number, commands: number): void {
    this.#replayBytes += REPLAY_WEIGHT * (entryBytes + commands * COMMAND_BYTES);
    this.#appliedAtMs = this.#ports.clock.monotonicMs();
    this.#isLastEntryLarge = entryBytes >= LARGE_SLICE_BYTES;
    if (this.#triggerBytes() > this.#eased.sizeBytes) this.#easeTrigger();
    const { dirtyBytes } = this.#ports.machine();
    this.#changedBytes = dirtyBytes - this.#dirtyBytes;
    this.#dirtyBytes = dirtyBytes;
    if (this.#awaitsProgress()) this.endRest();
  }

  /** Call after each slice of background work. */
  onProgress(sliceBytes: number): void {
    if (this.#flush !== undefined) this.#flush.writtenBytes += sliceBytes;
  }

  get isDue(): boolean {
    return this.#backlog() >= this.#share;
  }

  /** Whether a periodic checkpoint is due, however few changes there are. */
  get isOverdue(): boolean {
    // Stagger even the first checkpoints of nodes that started together.
    const waitMs = this.#untilSlotMs ?? INTERVAL_MS - this.#slotMs() / 2;
    return this.#backlog() > 0 && this.#ports.clock.monotonicMs() - this.#finishedAtMs >= waitMs;
  }

  /** Whether the checkpoint trigger is now lower than the eased trigger was when the last checkpoint began. */
  get hasTriggerDropped(): boolean {
    return this.#triggerBytes() < this.#lastCheckpointTriggerBytes;
  }

  /**
   * Whether applying entries must pause now. The paused share of the time grows with the checkpoint backlog.
   * @param applyMs how long the last slice of applying took
   */
  isThrottled(applyMs: number): boolean {
    if (this.#awaitsProgress()) return true;
    // Entries that are large in the log use the actual trigger, because a few would use up the remaining memory. They
    // need no proportional pause, because background work runs while the next one is received.
    if (this.#isLastEntryLarge) return this.#isInWindowPause(this.#backlog());
    const backlog = this.#easedBacklog();
    const isLongApply = backlog > HURRY && backlog < STOP && longApplyMs.isReachedBy(applyMs);
    return isLongApply ? this.#isInProportionalPause(backlog, applyMs) : this.#isInWindowPause(backlog);
  }

  /**
   * Whether a large change has put the backlog ahead of the running checkpoint. Compaction frees no memory, so only the
   * time limit ends a wait during it. Below `HURRY`, there is no wait.
   */
  #awaitsProgress(): boolean {
    if (!largeChangeBytes.isReachedBy(this.#changedBytes)) return false;
    const backlog = this.#easedBacklog();
    if (this.#ports.clock.monotonicMs() - this.#appliedAtMs >= (backlog - HURRY) * PROGRESS_WAIT_MS) return false;
    if (this.#flush === undefined) return true;
    const { startBacklog, sizeBytes, writtenBytes } = this.#flush;
    return backlog > startBacklog + (FINAL_BACKLOG - startBacklog) * Math.min(1, writtenBytes / sizeBytes);
  }

  /** Short entries pause for a share of each window, because timers are too coarse for a pause after each one. */
  #isInWindowPause(backlog: number): boolean {
    const share = (backlog - SLOWDOWN) / (STOP - SLOWDOWN);
    return share > 0 && this.#ports.clock.monotonicMs() % THROTTLE_WINDOW_MS < share * THROTTLE_WINDOW_MS;
  }

  /** A slow entry can run through a window's whole pause, so it is followed by a pause in proportion to its duration. */
  #isInProportionalPause(backlog: number, applyMs: number): boolean {
    const pauseMs = applyMs * LONG_APPLY_PAUSE_FACTOR * (backlog - HURRY);
    return this.#ports.clock.monotonicMs() - this.#appliedAtMs < Math.min(pauseMs, LONG_APPLY_PAUSE_MS_MAX);
  }

  /** Awaited between slices of background work, to spread it out under load. Undefined if it must not slow down. */
  rest(sliceBytes = 0, isLogLong = false): Promise<void> | undefined {
    const { clock } = this.#ports;
    const beganAtMs = clock.monotonicMs();
    const sliceMs = this.workMs - this.#sliceEndWorkMs;
    this.#sliceEndWorkMs += sliceMs;
    const isLarge = sliceBytes >= LARGE_SLICE_BYTES && this.#backlog() < STOP && !this.#awaitsProgress();
    const isHurried = isLogLong || this.#backlog() >= HURRY || beganAtMs - this.#appliedAtMs >= IDLE_MS;
    if (isHurried && !isLarge) return undefined;
    const restMs = isLarge ? Math.min(sliceMs, LARGE_REST_MS_MAX) : REST_MS;
    return new Promise<void>((resume) => {
      this.#resting = { timer: clock.after(restMs, resume), resume };
    }).then(() => {
      this.#restedMs += clock.monotonicMs() - beganAtMs;
    });
  }

  /** Monotonic time, excluding the pauses made by `rest`. */
  get workMs(): number {
    return this.#ports.clock.monotonicMs() - this.#restedMs;
  }

  endRest(): void {
    this.#resting?.timer.cancel();
    this.#resting?.resume();
  }

  /** Runs a checkpoint's flush. Entries that are applied meanwhile count toward the next checkpoint. */
  async during(flush: () => Promise<void>): Promise<void> {
    const coveredBytes = this.#replayBytes;
    const isPeriodic = this.isOverdue;
    this.#lastCheckpointTriggerBytes = this.#easeTrigger();
    const sizeBytes = Math.max(1, this.#ports.machine().dirtyBytes);
    this.#flush = { startBacklog: this.#easedBacklog(), sizeBytes, writtenBytes: 0 };
    try {
      await flush();
    } finally {
      this.#flush = undefined;
    }
    this.#easeTrigger();
    const sinceSlotMs = (this.#ports.clock.wallMs() + INTERVAL_MS - this.#slotMs()) % INTERVAL_MS;
    this.#untilSlotMs = isPeriodic ? INTERVAL_MS - sinceSlotMs : undefined;
    this.#replayBytes -= coveredBytes;
    this.#finishedAtMs = this.#ports.clock.monotonicMs();
    this.#share = 1 - SPREAD * this.#ports.random();
  }

  /**
   * This node's checkpoint time within each wall clock minute. Voters are spaced evenly, as random times would often
   * overlap.
   */
  #slotMs(): number {
    const { voters } = this.#ports.machine().conf;
    const rank = voters.indexOf(this.#ports.nodeId);
    return rank < 0 ? 0 : (INTERVAL_MS * rank) / voters.length;
  }

  #easedBacklog(): number {
    if (this.#triggerBytes() !== this.#eased.triggerBytes) this.#easeTrigger();
    return Math.max(Math.min(this.#backlog(), EASED_BACKLOG), this.#backlog(this.#eased.sizeBytes));
  }

  /** Moves the eased trigger as close to the actual one as the unwritten changes allow, and returns it. */
  #easeTrigger(): number {
    const triggerBytes = this.#triggerBytes();
    const sizeBytes = Math.max(triggerBytes, Math.min(this.#eased.sizeBytes, this.#weightedBytes() / EASED_BACKLOG));
    this.#eased = { sizeBytes, triggerBytes };
    return sizeBytes;
  }

  /** The work that no checkpoint covers yet, as a multiple of the amount that triggers a checkpoint. */
  #backlog(triggerBytes = this.#triggerBytes()): number {
    const { checkpointBytes = CHECKPOINT_BYTES } = this.#ports;
    return Math.max(this.#weightedBytes() / triggerBytes, this.#replayBytes / checkpointBytes);
  }

  /** The size of unwritten changes that triggers a checkpoint. */
  #triggerBytes(): number {
    const { machine, checkpointBytes = CHECKPOINT_BYTES } = this.#ports;
    const halfCacheBytes = machine().memory.budgetBytes / 2;
    const limitBytes = checkpointBytesMin.isReachedBy(halfCacheBytes) ? halfCacheBytes : checkpointBytesMin.value;
    const diskBytes = Math.max(SCARCE_DISK_BYTES_MIN, SPARE_DISK_SHARE * (this.#ports.spareDiskBytes?.() ?? Infinity));
    // Round to a power of two, because each drop of the trigger can interrupt compaction.
    return Math.min(
      checkpointBytes,
      limitBytes,
      diskBytes < checkpointBytes ? 2 ** Math.floor(Math.log2(diskBytes)) : diskBytes,
    );
  }

  #weightedBytes(): number {
    const { dirtyBytes, memory } = this.#ports.machine();
    return dirtyBytes + (ACCESS_WEIGHT - 1) * memory.dirtyAccessBytes;
  }
}
