import { formatTime } from '@holdfast/base';
import type { HistoryItem, RecentHistory, UserHistory } from '@holdfast/protocol';
import { describeEnding } from './ending-description.ts';

export function historyDocument(user: string | null, history: UserHistory, wallOffsetMs: number): object {
  return {
    user,
    enabled: history.completeSince !== null,
    completeSince: timeOf(history.completeSince, wallOffsetMs),
    items: history.items.map((item) => historyItemDocument(item, wallOffsetMs)),
    cursor: history.cursor,
  };
}

/** @param user undefined for the history of all users */
export function historySinceDocument(user: string | undefined, history: RecentHistory, wallOffsetMs: number): object {
  return { ...historyDocument(user ?? null, history, wallOffsetMs), complete: history.isComplete };
}

export function historyItemDocument(item: HistoryItem, wallOffsetMs: number): object {
  const { cause, by, reason, user, device, addresses, db, application = null } = item;
  return {
    endedAt: timeOf(item.endedAt, wallOffsetMs),
    cause,
    by,
    reason,
    description: describeEnding(item),
    user,
    device,
    addresses,
    db,
    application,
    createdAt: timeOf(item.createdAt, wallOffsetMs),
    lastAccessedAt: timeOf(item.lastAccessedAt, wallOffsetMs),
  };
}

function timeOf(timeMs: number | null, wallOffsetMs: number): string | null {
  return timeMs === null ? null : formatTime(timeMs + wallOffsetMs);
}
