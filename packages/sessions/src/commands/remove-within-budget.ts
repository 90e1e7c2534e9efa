import { Threshold } from '@holdfast/base';
import { limits } from '@holdfast/protocol';
import { hashId } from '../hash.ts';
import { isLive, logicalBytes } from '../records/session-record.ts';
import type { Context } from './context.ts';
import type { CauseOf } from './end-causes.ts';
import { entryWorkBytes } from './entry-budget.ts';

export const endedBytesMax = new Threshold('sessions.endedBytes', limits.endedBytesPerCommandMax, [1, 4_096]);

/**
 * Removes sessions in order until their data reaches `endedBytesMax`, so that one command cannot fill the event log
 * that watchers read. It also stops once its work reaches `entryWorkBytes`. An atomic command never stops early.
 * @param end removes the session of one item, if it exists, and returns the size of its data
 * @returns the number of items left unprocessed
 */
export function removeWithinBudget<T>(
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

/** Removes sessions by ID through `removeWithinBudget`. Expired sessions are removed too, but not counted as deleted. */
export function removeByIds(
  context: Context,
  ids: readonly string[],
  causeOf: CauseOf,
): { readonly deleted: number; readonly left: number } {
  const { changes, times } = context;
  let deleted = 0;
  const left = removeWithinBudget(context, ids, (id) => {
    const record = changes.peek(id, hashId(id));
    if (record === undefined) return 0;
    if (isLive(record, times.timeMs)) deleted += 1;
    changes.remove(record, causeOf(record));
    return logicalBytes(record);
  });
  return { deleted, left };
}
