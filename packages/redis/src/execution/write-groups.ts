import { PassingMap, Threshold } from '@holdfast/base';
import type { Requester } from '@holdfast/frontend';
import type { OnOutcomes, Outcome, Unit } from './unit.ts';

/** One request has at most this many units and bytes, unless its first unit alone is larger. */
export const runUnits = new Threshold('redis.runUnits', 1_024, [1, 4]);
export const runBytes = new Threshold('redis.runBytes', 524_288, [16, 256]);

/** Consecutive units of one connection. */
export interface Run {
  readonly requester: Requester;
  readonly units: readonly Unit[];
  readonly sizeBytes: number;
  readonly done: OnOutcomes;
}

/** Never rejects. */
type Write = (requester: Requester, units: readonly Unit[]) => Promise<readonly Outcome[]>;

/** Joins the runs of one token that begin with the same key, so that a hot key is decoded and logged once for all of them. */
export class WriteGroups {
  readonly #groups = new PassingMap<string, Run[]>();
  readonly #soon: (run: () => void) => void;
  readonly #write: Write;

  constructor(soon: (run: () => void) => void, write: Write) {
    this.#soon = soon;
    this.#write = write;
  }

  add(run: Run): void {
    const { name, role, scope } = run.requester.principal;
    const key = `${name}\n${role}\n${scope?.db}\n${scope?.prefix}\n${run.units[0]?.calls[0]?.key}`;
    const group = this.#groups.get(key);
    if (group !== undefined) {
      group.push(run);
      return;
    }
    const runs = [run];
    this.#groups.set(key, runs);
    this.#soon(() => void this.#drain(key, runs, run.requester));
  }

  async #drain(key: string, runs: Run[], requester: Requester): Promise<void> {
    this.#groups.delete(key);
    while (runs.length > 0) {
      const outcomes = await this.#write(requester, firstUnits(runs));
      for (let at = 0; at < outcomes.length; ) {
        const run = runs.shift();
        if (run === undefined) break;
        run.done(outcomes.slice(at, at + run.units.length));
        at += run.units.length;
      }
    }
  }
}

function firstUnits(runs: readonly Run[]): Unit[] {
  const units: Unit[] = [];
  let sizeBytes = 0;
  for (const run of runs) {
    sizeBytes += run.sizeBytes;
    const count = units.length + run.units.length;
    if (units.length > 0 && (runBytes.isExceededBy(sizeBytes) || runUnits.isExceededBy(count))) break;
    units.push(...run.units);
  }
  return units;
}
