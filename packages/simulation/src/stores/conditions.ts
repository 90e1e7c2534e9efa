/** What an operator knows about a run that limits the stores' guarantees, as the manual states them. */
import type { FaultKind } from '../faults/kinds.ts';
import type { World } from '../world/world.ts';
import type { Call } from './calls.ts';

/** The tolerances of `docs/reference/clock-rules.md`. */
const EARLY_MS = 2_000;
const LATE_MS = 5_000;
const SLEW = 0.1;
/** These faults widen the tolerances. `TimeChecker` checks by how much. */
const clockFaults: readonly FaultKind[] = ['clock-drift', 'sleep', 'uptime-jump', 'clock-jump', 'skewed-start'];
/** No run lasts this long, even on a fast clock. */
export const LONG_TTL_MS = 86_400_000;

export class Conditions {
  /** The operator flushes and restores, so sessions may vanish or return to an earlier state. */
  readonly hasRestores: boolean;
  /** Sessions track fewer fields than the applications change, so `reject` may report false conflicts. */
  readonly hasFalseConflicts: boolean;
  readonly #world: World;
  readonly #hasClockFaults: boolean;

  constructor(world: World) {
    const { workload, thresholds, faults } = world.profile;
    this.#world = world;
    this.hasRestores = workload === 'restores';
    this.hasFalseConflicts = 'sessions.fieldRevisions' in thresholds;
    this.#hasClockFaults = clockFaults.some((kind) => faults.has(kind));
  }

  /** Whether something that `write` gave `ttlMs` may have expired for `read`. */
  mayExpire(write: Call, ttlMs: number, read: Call): boolean {
    if (this.#world.isTimeInDoubt || (this.#hasClockFaults && ttlMs < LONG_TTL_MS / 2)) return true;
    return read.endMs - write.startMs >= ttlMs * (1 - SLEW) - EARLY_MS;
  }

  mustExpire(write: Call, ttlMs: number, read: Call): boolean {
    if (this.#world.isTimeInDoubt || this.#hasClockFaults || write.outcome === 'unknown') return false;
    return read.startMs - write.endMs > ttlMs * (1 + SLEW) + LATE_MS;
  }

  /** Whether a restore may have brought back what `deletion` deleted, by the time of `read`. */
  mayRestore(deletion: Call, read: Call): boolean {
    if (!this.hasRestores) return false;
    const { model, profile } = this.#world;
    if ('sessions.missedDeletionBytes' in profile.thresholds) return true;
    const restores = [...model.oracle.restores.values()].slice(0, read.restoresStarted);
    // A replacement drops sessions without tombstones, so a deletion before the next registration leaves no record.
    const replacement = restores.findIndex(({ mode }) => mode === 'replace');
    return restores.some(
      ({ includesDeleted, warnedCutoff }, index) =>
        index >= deletion.restoresRegistered &&
        (includesDeleted || warnedCutoff !== undefined || (replacement >= 0 && replacement < index)),
    );
  }
}
