import { Threshold } from '@holdfast/base';
import { limits } from '@holdfast/protocol';
import { hashId } from '../hash.ts';
import { isLive, logicalBytes } from '../records/session-record.ts';
import type { Context } from './context.ts';
import { entryWorkBytes } from './entry-budget.ts';

const endedBytesMax = new Threshold('sessions.endedBytes', limits.endedBytesPerCommandMax, [1, 4_096]);

/**
 * Ends sessions one after the other until their data comes to the threshold: what one command ends has to fit beside what
 * others ended, for those who are told of it. It also stops after the work of a whole log entry.
 * @param end ends what stands at one place of the list, if it is there; its answer is the bytes of data that ended
 * @returns how many at the end of the list were not looked at
 */
export function endInTurn<T>(
  { isAtomic, work }: Context,
  items: readonly T[],
  end: (item: T, at: number) => number,
): number {
  let endedBytes = 0;
  const from = work.bytes;
  const isSpent = () =>
    endedBytesMax.isReachedBy(endedBytes) || (work.isEnforced && entryWorkBytes.isReachedBy(work.bytes - from));
  for (const [at, item] of items.entries()) {
    if (isAtomic !== true && isSpent()) return items.length - at;
    endedBytes += end(item, at);
  }
  return 0;
}

/** Removes sessions by their ids, in turn; those that are past their expiry go, and count as none. */
export function removeInTurn(
  context: Context,
  ids: readonly string[],
): { readonly deleted: number; readonly left: number } {
  const { changes, times } = context;
  let deleted = 0;
  const left = endInTurn(context, ids, (id) => {
    const record = changes.peek(id, hashId(id));
    if (record === undefined) return 0;
    if (isLive(record, times.timeMs)) deleted += 1;
    changes.remove(record);
    return logicalBytes(record);
  });
  return { deleted, left };
}
