import type { RequestOf } from '@holdfast/protocol';
import { type Context, done } from '../commands/context.ts';
import { removeWithinBudget } from '../commands/remove-within-budget.ts';
import { hashId } from '../hash.ts';
import { logicalBytes } from '../records/session-record.ts';
import type { Reply } from '../types.ts';

export function runSetQuota({ state }: Context, command: RequestOf<'set-quota'>): Reply {
  return done('set-quota', { existed: state.quotas.set(command, state.appliedIndex + 1) });
}

export function runQuotaBaseline({ state }: Context, command: RequestOf<'quota-baseline'>): Reply {
  const quota = state.quotas.get(command);
  const isApplied = quota?.countingSince === command.index;
  if (isApplied) {
    quota.sessions += command.sessions;
    quota.sizeBytes += command.sizeBytes;
    quota.countingSince = null;
  }
  return done('quota-baseline', { isApplied });
}

/** Evicts sessions for a quota. The leader chose them from an earlier state, so each must still qualify now. */
export function runEvict(context: Context, command: RequestOf<'evict'>): Reply {
  const { state, changes, applied, times } = context;
  const quota = state.quotas.get(command);
  let evicted = 0;
  const left = removeWithinBudget(context, command.ids, (id) => {
    if (quota === undefined || !quota.hasExcess || !quota.covers(id)) return 0;
    const record = changes.peek(id, hashId(id));
    if (record === undefined || !quota.mayEvict(record, times.timeMs)) return 0;
    applied.evict(record);
    quota.evictedTotal += 1;
    evicted += 1;
    return logicalBytes(record);
  });
  return done('evict', { evicted, left });
}
