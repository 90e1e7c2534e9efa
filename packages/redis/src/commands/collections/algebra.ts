/** Union, intersection and difference. A set takes part as a sorted set whose scores are all 1. */
import type { ScoredMember, SetValue, SortedSetValue } from '../../values/collections.ts';
import type { WorkLimit } from './work-limit.ts';

export interface Operand {
  readonly size: number;
  readonly members: () => Iterable<ScoredMember>;
  readonly score: (member: Buffer) => number | undefined;
}

export interface CombineOptions {
  readonly weights?: readonly number[];
  readonly aggregate?: (total: number, score: number) => number;
  /** An intersection stops at this many members. 0: no limit. */
  readonly limit?: number;
}

/** The result is unordered. */
export type Combine = (work: WorkLimit, operands: readonly Operand[], options: CombineOptions) => ScoredMember[];

export function setOperand(set: SetValue): Operand {
  return {
    size: set.size,
    *members() {
      for (const member of set.all()) yield { member, score: 1 };
    },
    score: (member) => (set.has(member) ? 1 : undefined),
  };
}

export function sortedSetOperand(set: SortedSetValue): Operand {
  return { size: set.size, members: () => set.range(0, set.size), score: (member) => set.score(member) };
}

export function sum(total: number, score: number): number {
  return zeroIfNaN(total + score);
}

export const union: Combine = (work, operands, { weights, aggregate = sum }) => {
  work.expect(operands.reduce((total, { size }) => total + size, 0));
  const result = new Map<string, ScoredMember>();
  for (const { operand, weight } of smallestFirst(operands, weights)) {
    for (const { member, score } of operand.members()) {
      const name = work.visit(member).toString('latin1');
      const weighted = zeroIfNaN(score * weight);
      const before = result.get(name);
      result.set(name, { member, score: before === undefined ? weighted : aggregate(before.score, weighted) });
    }
  }
  return [...result.values()];
};

/** Reads only the smallest operand, and looks its members up in the others. */
export const intersection: Combine = (work, operands, { weights, aggregate = sum, limit = 0 }) => {
  const [first, ...others] = smallestFirst(operands, weights);
  if (first === undefined) return [];
  if (limit === 0) work.expect(first.operand.size);
  const result: ScoredMember[] = [];
  for (const { member, score } of first.operand.members()) {
    work.visit(member);
    let total = zeroIfNaN(score * first.weight);
    const isInAll = others.every(({ operand, weight }) => {
      work.step(member.length);
      const other = operand.score(member);
      if (other !== undefined) total = aggregate(total, zeroIfNaN(other * weight));
      return other !== undefined;
    });
    if (isInAll && result.push({ member, score: total }) === limit) break;
  }
  return result;
};

export const difference: Combine = (work, [first, ...others]) => {
  if (first === undefined) return [];
  const result = new Map<string, ScoredMember>();
  work.expect(first.size);
  for (const item of first.members()) result.set(work.visit(item.member).toString('latin1'), item);
  // Each subtraction iterates over its smaller side.
  for (const other of others) {
    const isSmaller = other.size < result.size;
    for (const { member } of isSmaller ? other.members() : result.values()) {
      work.step(member.length);
      if (isSmaller || other.score(member) !== undefined) result.delete(member.toString('latin1'));
    }
  }
  return [...result.values()];
};

/** Redis adds scores in this order, which affects rounding. */
function smallestFirst(
  operands: readonly Operand[],
  weights: readonly number[] = [],
): { operand: Operand; weight: number }[] {
  const weighted = operands.map((operand, i) => ({ operand, weight: weights[i] ?? 1 }));
  return weighted.sort((a, b) => a.operand.size - b.operand.size);
}

/** NaN results from infinity times 0, and from the sum of opposite infinities. */
function zeroIfNaN(score: number): number {
  return Number.isNaN(score) ? 0 : score;
}
