import type { Random } from '../world/random.ts';
import { copyFaults } from './copy-faults.ts';
import { diskFaults } from './disk-faults.ts';
import { electionFaults } from './election-faults.ts';
import type { Fault, Target } from './fault.ts';
import { leaseFaults } from './lease-faults.ts';
import { networkFaults } from './network-faults.ts';
import { operationFaults } from './operation-faults.ts';
import { processFaults } from './process-faults.ts';
import type { FaultKind } from './profile.ts';

/** The others are phases of a run. */
type RecurringKind = Exclude<FaultKind, 'lost-quorum' | 'bootstrap'>;

const faults: Readonly<Record<RecurringKind, Fault>> = {
  ...networkFaults,
  ...electionFaults,
  ...leaseFaults,
  ...processFaults,
  ...diskFaults,
  ...copyFaults,
  ...operationFaults,
};

/** Makes the faults of a profile happen, each kind by itself, and ends them. */
export class Nemesis {
  readonly #target: Target;
  readonly #open = new Set<() => void>();
  #isOver = false;

  constructor(target: Target) {
    this.#target = target;
  }

  /** @param everyMs mean time between two faults of one kind */
  start(kinds: Iterable<FaultKind>, everyMs: number): void {
    for (const kind of kinds) if (kind !== 'lost-quorum' && kind !== 'bootstrap') this.#plan(kind, everyMs);
  }

  /** Ends every fault. */
  stop(): void {
    this.#isOver = true;
    for (const end of [...this.#open]) end();
  }

  #plan(kind: RecurringKind, everyMs: number): void {
    const { scheduler, random } = this.#target.world;
    scheduler.after(random.nemesis.between(0, 2 * everyMs), () => {
      if (this.#isOver) return;
      this.#begin(kind);
      this.#plan(kind, everyMs);
    });
  }

  #begin(kind: RecurringKind): void {
    const { scheduler, random, trace } = this.#target.world;
    trace.line('nemesis', () => kind);
    const undo = faults[kind](this.#target);
    if (undo === undefined) return;
    const end = () => {
      if (!this.#open.delete(end)) return;
      trace.line('nemesis', () => `${kind} ends`);
      undo();
    };
    this.#open.add(end);
    scheduler.after(lengthMs(kind, random.nemesis), end);
  }
}

/** Most faults are short, some outlast several election timeouts. Sleeps are long, beside the sessions here. */
function lengthMs(kind: FaultKind, random: Random): number {
  if (kind === 'sleep') return random.between(3_000, 15_000);
  return random.chance(0.7) ? random.between(5, 1_500) : random.between(1_000, 8_000);
}
