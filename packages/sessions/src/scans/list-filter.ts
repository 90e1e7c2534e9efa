import { isInScope, type ListFilter, type Narrowed } from '@holdfast/protocol';
import type { SessionHead } from '../records/record-codec.ts';
import { logicalBytes } from '../records/session-record.ts';

/** Whether the session matches the filter. An expired session never does. */
export function matches(head: SessionHead, filter: Narrowed<ListFilter>, nowMs: number): boolean {
  if (head.expiresAt !== null && head.expiresAt <= nowMs) return false;
  return (
    (filter.prefix === undefined || head.id.startsWith(filter.prefix)) &&
    (filter.scope === undefined || isInScope(filter.scope, head.id)) &&
    (filter.user === undefined || head.user === filter.user) &&
    (filter.tag === undefined || head.tags.includes(filter.tag)) &&
    (filter.shard === undefined || head.shard === filter.shard) &&
    logicalBytes(head) >= (filter.sizeBytesMin ?? 0) &&
    logicalBytes(head) <= (filter.sizeBytesMax ?? Number.POSITIVE_INFINITY) &&
    isBetween(head.createdAt, filter.createdAfter, filter.createdBefore) &&
    (!filtersByAccess(filter) || isBetween(head.lastAccessedAt, filter.accessedAfter, filter.accessedBefore)) &&
    isExpiryBetween(head.expiresAt, filter.expiresAfter, filter.expiresBefore)
  );
}

export function filtersByAccess({ accessedAfter, accessedBefore }: ListFilter): boolean {
  return accessedAfter !== undefined || accessedBefore !== undefined;
}

function isBetween(value: number, after: number | undefined, before: number | undefined): boolean {
  return (after === undefined || value > after) && (before === undefined || value < before);
}

/** A session without an expiry counts as expiring infinitely late. */
function isExpiryBetween(expiresAt: number | null, after: number | undefined, before: number | undefined): boolean {
  return isBetween(expiresAt ?? Number.POSITIVE_INFINITY, after, before);
}
