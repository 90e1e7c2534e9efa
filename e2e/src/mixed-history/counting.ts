/** Models increments as writes for the checker: each replaces the previous number with its sum. */
import type { CasOperation, CreateOperation, Operation } from '../../../packages/linearizability/src/index.ts';

/** `value` is the sum; undefined: not answered. */
export interface Increment extends Omit<CasOperation, 'op' | 'value' | 'expect'> {
  readonly value: string | undefined;
}

/**
 * @param increments all of one key, which nothing else changes
 * @param reads its answered reads
 */
export function writesOf(increments: readonly Increment[], reads: readonly Operation[]): readonly Operation[] {
  const told = new Set<string>();
  const writes = increments.flatMap((increment) => {
    const { value } = increment;
    if (value === undefined) return [];
    // A sum that two were told is wrong. The checker says so, given that both write something of their own.
    const own = told.has(value) ? `${value} again, to client ${increment.client} at ${increment.callNs}` : value;
    told.add(value);
    return [writeOf(increment, Number(value), own)];
  });
  // Sums that nobody was told come from increments of unknown outcome. That the first of those made the lowest sum is
  // possible whenever any other order is: all that is known of them is when they were asked for.
  const unknown = increments.filter(({ status }) => status === 'info').sort((a, b) => a.callNs - b.callNs);
  const seen = [...told, ...reads.flatMap(({ output }) => output?.value ?? [])].map((value) =>
    Number.parseInt(value, 10),
  );
  const highest = seen.reduce((max, value) => Math.max(max, value), 0);
  for (let sum = 1; sum <= highest; sum += 1) {
    if (told.has(String(sum))) continue;
    const source = unknown.shift();
    if (source !== undefined) writes.push(writeOf(source, sum, String(sum)));
  }
  return writes;
}

function writeOf(increment: Increment, sum: number, value: string): CasOperation | CreateOperation {
  return sum === 1
    ? { ...increment, op: 'create', value }
    : { ...increment, op: 'cas', value, expect: String(sum - 1) };
}
