/** HSCAN, SSCAN and ZSCAN. */
import type { Keyspace } from '../../execution/keyspace.ts';
import { type Reply, ReplyError } from '../../protocol/reply.ts';
import type { ScanPage } from '../../values/collections.ts';
import type { KeyCommand } from '../call.ts';
import { checkPattern, matches } from '../glob.ts';
import { everything } from '../key-search.ts';
import { optionsIn } from '../scan.ts';
import { type Item, sizeOf, workOf } from './work-limit.ts';

/** COUNT is a hint. A reply ends at these bounds, so that a scan stays within the work limit. */
const COUNT_MAX = 10_000;
const REPLY_BYTES_MAX = 4 * 1_048_576;
/** Members are fetched a few at a time, because each may have 8 MiB. */
const BATCH_SIZE = 7;

interface Scannable<T> {
  readonly size: number;
  scan(cursor: number, count: number): ScanPage<T>;
}

/** @param repliesOf returns an item's name, which MATCH applies to, followed by its value or score, if any */
export function memberScan<T extends Item>(
  open: (keyspace: Keyspace, id: string) => Scannable<T>,
  repliesOf: (item: T) => readonly [Buffer, ...Reply[]],
): KeyCommand['run'] {
  return (keyspace, call) => {
    let cursor = cursorOf(call.word(2));
    const collection = open(keyspace, call.key);
    if (collection.size === 0) return ['0', []];
    const { pattern, count } = optionsIn(call.args, 'members');
    checkPattern(pattern);
    const work = workOf(keyspace, call);
    const spend = (steps: number): void => work.step(steps);
    const found: Reply[] = [];
    let [left, sizeBytes] = [Math.min(count, COUNT_MAX), 0];
    do {
      const page = collection.scan(cursor, Math.min(left, BATCH_SIZE));
      for (const item of page.items) {
        const replies = repliesOf(work.visit(item));
        sizeBytes += sizeOf(item);
        if (pattern === everything.pattern || matches(pattern, replies[0], spend)) found.push(...replies);
      }
      left -= Math.max(page.items.length, BATCH_SIZE);
      cursor = page.cursor;
    } while (cursor !== 0 && left > 0 && sizeBytes < REPLY_BYTES_MAX);
    return [String(cursor), found];
  };
}

function cursorOf(text: string): number {
  if (!/^\d{1,20}$/.test(text) || BigInt(text) >= 2n ** 64n) throw new ReplyError('ERR invalid cursor');
  return Number(text);
}
