/** Judges the key-value stores' guarantees in `docs/reference/stores.md` from their calls and results. */
import { Violation } from '../invariants/violation.ts';
import { type Call, describe } from './calls.ts';
import { type Conditions, LONG_TTL_MS } from './conditions.ts';
import { completedWrites, type Order, realTimeOrder, visibleWrites, type Write } from './registers.ts';

export interface KeyWrite extends Write {
  readonly ttlMs?: number;
}

/** The value of a key that a listing has found. */
export const anyValue = Symbol('any value');

export interface KeyHistory {
  readonly writes: KeyWrite[];
  /** Only a listing may overtake earlier writes of its process. */
  readonly reads: { readonly call: Call; readonly value: unknown; readonly kind: 'get' | 'take' | 'list' }[];
}

export interface Increment {
  readonly call: Call;
  readonly value: number | undefined;
}

/** @throws {Violation} */
export function checkKey(key: string, { writes, reads }: KeyHistory, conditions: Conditions): void {
  const deletions = new Set(writes.flatMap(({ call, value }) => (value === undefined ? call : [])));
  // A process's calls keep their order without `await`. Its deletion also outlasts a write with an unknown outcome.
  const precedes: Order = (earlier, later) => {
    if (realTimeOrder(earlier, later)) return true;
    if (earlier.caller !== later.caller || earlier.start >= later.start) return false;
    return earlier.outcome === 'done' || (deletions.has(later) && !deletions.has(earlier));
  };
  const taken = new Set<unknown>();
  for (const { call: read, value, kind } of reads) {
    const order: Order = (earlier, later) =>
      (kind === 'list' && later === read ? realTimeOrder : precedes)(earlier, later);
    const others = writes.filter(({ call }) => call !== read);
    const visible = visibleWrites(others, read, conditions.hasRestores ? () => false : order);
    const explains = ({ call, value: written, ttlMs }: KeyWrite): boolean => {
      if (value === undefined) return written === undefined || (!!ttlMs && conditions.mayExpire(call, ttlMs, read));
      const isSame = value === anyValue ? written !== undefined : written === value;
      return isSame && !(ttlMs && conditions.mustExpire(call, ttlMs, read));
    };
    const mayBeEmpty = conditions.hasRestores || completedWrites(others, read, order).length === 0;
    if (!visible.some(explains) && !(value === undefined && mayBeEmpty)) {
      const expected = visible.map(({ call }) => describe(call)).join(' or ');
      const problem = `${key.slice(0, 40)} is ${String(value)} in ${describe(read)}, after ${expected}`;
      throw new Violation('keys hold their last value', problem);
    }
    if (kind !== 'take' || value === undefined || conditions.hasRestores) continue;
    if (taken.has(value)) throw new Violation('commands once', `${describe(read)} takes ${value} a second time`);
    taken.add(value);
  }
}

/** Every acknowledged increment is counted once. @throws {Violation} */
export function checkCounter(increments: readonly Increment[], conditions: Conditions): void {
  for (const { call, value } of increments) {
    if (value === undefined || conditions.hasRestores || conditions.mayExpire(call, LONG_TTL_MS, call)) continue;
    const others = increments.filter((other) => other.call !== call && other.call.outcome !== 'refused');
    const least = 1 + others.filter((other) => realTimeOrder(other.call, call)).length;
    const most = 1 + others.filter((other) => other.call.start < call.end).length;
    if (value < least || value > most || others.some((other) => other.value === value))
      throw new Violation(
        'commands once',
        `${describe(call)} counts ${value}, not a new number from ${least} to ${most}`,
      );
  }
}
