/**
 * The offset of the members' wall clocks from log time, the clock that timestamps log entries. A backward clock step is
 * remembered for a day: an operator may correct it while all nodes are stopped, and that forward jump would otherwise
 * be mistaken for downtime.
 */
import { Threshold } from '@holdfast/base';
import { sinceVersion } from '@holdfast/protocol';

/** A backward clock step is remembered for this much log time. */
const recentStepMs = new Threshold('sessions.recentStepMs', 86_400_000, [2_000, 60_000]);

export interface StepBack {
  /** The wall offset before the clocks went back. After several recent steps, the highest such offset. */
  readonly fromOffsetMs: number;
  /** The log time at which the step was recorded. */
  readonly atMs: number;
}

export interface WallOffset {
  /** The members' wall clock time minus log time. Before state machine version 5, it is 0 and is not stored. */
  wallOffsetMs: number;
  /** The last backward clock step. The state machine records it only from version 6. */
  stepBack: StepBack | null;
}

/** Returns `before`, updated for a clock step that changed the offset to `wallOffsetMs` at the log time `timeMs`. */
export function afterStep(before: WallOffset, wallOffsetMs: number, timeMs: number): WallOffset {
  if (wallOffsetMs >= before.wallOffsetMs) return { wallOffsetMs, stepBack: before.stepBack };
  const fromOffsetMs = before.wallOffsetMs + uncorrectedMs(before, timeMs);
  return { wallOffsetMs, stepBack: { fromOffsetMs, atMs: timeMs } };
}

/**
 * The part of a recent backward clock step that is still uncorrected. For example, it is 40 s if the clocks went back
 * 60 s and later forward 20 s.
 */
export function uncorrectedMs({ wallOffsetMs, stepBack }: WallOffset, timeMs: number): number {
  if (stepBack === null || recentStepMs.isReachedBy(timeMs - stepBack.atMs)) return 0;
  return Math.max(0, stepBack.fromOffsetMs - wallOffsetMs);
}

/**
 * The last backward clock step. State machine version 5 records no steps, only their sum, `wallOffsetMs`. In that
 * version, a negative sum is treated as one backward step at `timeMs`.
 */
export function stepBackOf(state: WallOffset & { readonly version: number }, timeMs: number): StepBack | null {
  if (state.version !== sinceVersion.wallOffset) return state.stepBack;
  return state.wallOffsetMs < 0 ? { fromOffsetMs: 0, atMs: timeMs } : null;
}
