/** Choices by lot, as the commands with RAND and POP in their names make them. */
import { ReplyError } from '../protocol/reply.ts';

const repeatedMax = 1_000_000n;

export function oneOf(random: () => number, items: readonly string[]): string {
  return items[Math.floor(random() * items.length)] ?? '';
}

/**
 * @param count so many different ones; negative: so many, with repetitions
 * @throws {ReplyError} for more repetitions than anybody reads
 */
export function someOf(random: () => number, items: readonly string[], count: bigint): readonly string[] {
  if (count < -repeatedMax) throw new ReplyError('ERR value is out of range');
  if (count < 0n) return items.length === 0 ? [] : Array.from({ length: -Number(count) }, () => oneOf(random, items));
  const mixed = [...items];
  const length = Math.min(Number(count), mixed.length);
  for (let at = 0; at < length; at += 1) {
    const other = at + Math.floor(random() * (mixed.length - at));
    [mixed[at], mixed[other]] = [mixed[other] ?? '', mixed[at] ?? ''];
  }
  return mixed.slice(0, length);
}
