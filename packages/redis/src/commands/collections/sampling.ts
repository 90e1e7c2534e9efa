/** Uniform random choice for HRANDFIELD, SRANDMEMBER, SPOP and ZRANDMEMBER. */
import type { Keyspace } from '../../execution/keyspace.ts';
import { ReplyError } from '../../protocol/reply.ts';
import type { Call } from '../call.ts';
import { SYNTAX_ERROR } from '../expiry-options.ts';
import { INTEGER_MAX } from '../numbers-in-text.ts';
import { signedCount } from './arguments.ts';
import { type Item, workOf } from './work-limit.ts';

interface Population<T> {
  readonly size: number;
  at(rank: number): T;
  range(from: number, to: number): Iterable<T>;
}

/** Parses `[count [option]]`. */
export function sampleOptions(call: Call, option: string): { count: number | undefined; hasOption: boolean } {
  if (call.args.length === 2) return { count: undefined, hasOption: false };
  const count = signedCount(call, 2);
  const hasOption = call.args.length === 4 && call.word(3) === option;
  if (call.args.length > 3 && !hasOption) throw new ReplyError(SYNTAX_ERROR);
  if (hasOption && 2n * (count < 0n ? -count : count) > INTEGER_MAX) throw new ReplyError('ERR value is out of range');
  return { count: Number(count), hasOption };
}

/** @param count the number of distinct members; if negative, members may repeat */
export function sample<T extends Item>(keyspace: Keyspace, call: Call, population: Population<T>, count = 1): T[] {
  const work = workOf(keyspace, call);
  const { random } = keyspace.environment;
  const { size } = population;
  if (size === 0 || count >= size) return work.collect(size, () => population.range(0, size));
  const length = Math.abs(count);
  work.expect(length);
  if (count < 0) {
    const drawn = new Map<number, T>();
    return Array.from({ length }, () => {
      const rank = Math.floor(random() * size);
      const item = drawn.get(rank) ?? population.at(rank);
      drawn.set(rank, item);
      return work.visit(item);
    });
  }
  // A partial Fisher-Yates shuffle that stores only the ranks that it has swapped.
  const swapped = new Map<number, number>();
  return Array.from({ length }, (_, next) => {
    const other = next + Math.floor(random() * (size - next));
    const rank = swapped.get(other) ?? other;
    swapped.set(other, swapped.get(next) ?? next);
    return work.visit(population.at(rank));
  });
}
