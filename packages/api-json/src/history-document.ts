import { formatTime } from '@holdfast/base';
import type { HistoryItem, UserHistory } from '@holdfast/protocol';
import { describeEnding } from './ending-description.ts';

export function historyDocument(user: string, history: UserHistory, wallOffsetMs: number): object {
  return {
    user,
    enabled: history.completeSince !== null,
    completeSince: timeOf(history.completeSince, wallOffsetMs),
    items: history.items.map((item) => historyItemDocument(item, wallOffsetMs)),
    cursor: history.cursor,
  };
}

function historyItemDocument(item: HistoryItem, wallOffsetMs: number): object {
  const { cause, by, reason, user, device, addresses, db } = item;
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
    createdAt: timeOf(item.createdAt, wallOffsetMs),
    lastAccessedAt: timeOf(item.lastAccessedAt, wallOffsetMs),
  };
}

function timeOf(timeMs: number | null, wallOffsetMs: number): string | null {
  return timeMs === null ? null : formatTime(timeMs + wallOffsetMs);
}
