import {
  type EventCursor,
  formatCursor,
  type HistorySinceQuery,
  isBefore,
  parseHistoryCursor,
  type RecentHistory,
} from '@holdfast/protocol';
import type { HistoryScan, LocalScan } from '@holdfast/sessions';
import { completeSince, type EndedSessionsPorts, withScope } from './ended-sessions.ts';
import { readThrough } from './readiness.ts';

/** A caller who asks for exactly the retention period gets no warning, although that period moves while it reads. */
const RETENTION_MARGIN_MS = 60_000;

/**
 * Answers the `history-since` query. Like `EndedSessions`, it asks the other members for the time before this node's
 * newest period. Each node examines only a bounded part of its history for one page.
 */
export class HistorySince {
  readonly #ports: EndedSessionsPorts;

  constructor(ports: EndedSessionsPorts) {
    this.#ports = ports;
    ports.queries.handle('history-scan', async ({ json }) => ({
      json: JSON.stringify(ports.replica.machine.history.scan(JSON.parse(json))),
    }));
  }

  async read({ filter: given, since, limit, cursor }: HistorySinceQuery, timeoutMs: number): Promise<RecentHistory> {
    const { replica } = this.#ports;
    const filter = withScope(given);
    const { isEnabled, limits } = replica.machine.history;
    if (!isEnabled) return { completeSince: null, isComplete: false, items: [], cursor: null };
    await readThrough(replica, timeoutMs);
    const nowMs = Math.max(Math.floor(replica.clusterClock.nowMs()), replica.machine.logTimeMs);
    if (filter.user !== undefined) await replica.requests.removeExpiredOf(filter.user, nowMs, timeoutMs);
    const retainedSince = Math.max(0, nowMs - limits.retentionMs);
    const endedAtMin = Math.max(since, retainedSince);
    // One more item shows whether another page follows.
    const scan = { filter, before: cursor === null ? null : parseHistoryCursor(cursor), endedAtMin, limit: limit + 1 };
    const { logTimeMs, history } = replica.machine;
    const own = history.scan(scan);
    const hasAll = own.sinceMs !== null && own.sinceMs <= endedAtMin;
    const others = hasAll ? [] : await this.#askPeers(scan, { revision: own.afterRevision + 1, order: 0 });
    const sinceMs = Math.min(completeSince(own, others), Math.max(nowMs, logTimeMs) + 1);
    return {
      completeSince: Math.max(retainedSince, sinceMs),
      isComplete: sinceMs <= endedAtMin && retainedSince <= since + RETENTION_MARGIN_MS,
      ...mergeScans([own, ...others], limit),
    };
  }

  /** @param start the position from which this node has all endings */
  async #askPeers(scan: HistoryScan, start: EventCursor): Promise<LocalScan[]> {
    const { nodeId, nodes, queries } = this.#ports;
    const before = scan.before !== null && isBefore(scan.before, start) ? scan.before : start;
    const json = JSON.stringify({ ...scan, before });
    const peers = nodes().filter(({ member, isUp }) => isUp && member.nodeId !== nodeId);
    const responses = await Promise.allSettled(
      peers.map(({ member }) => queries.query(member.nodeId, { kind: 'history-scan', json })),
    );
    // A member that is unreachable cannot extend the complete period.
    return responses.flatMap((response) => (response.status === 'fulfilled' ? JSON.parse(response.value.json) : []));
  }
}

/** Keeps only the positions that every scan has examined, because one that stopped early may hold endings before that. */
export function mergeScans(
  scans: readonly Pick<LocalScan, 'items' | 'stoppedAt'>[],
  limit: number,
): Pick<RecentHistory, 'items' | 'cursor'> {
  const newestFirst = (left: EventCursor, right: EventCursor): number =>
    right.revision - left.revision || right.order - left.order;
  const [stop] = scans.flatMap(({ stoppedAt }) => stoppedAt ?? []).sort(newestFirst);
  const unique = new Map(scans.flatMap(({ items }) => items).map((item) => [formatCursor(item), item]));
  const found = [...unique.values()].filter((item) => stop === undefined || !isBefore(item, stop)).sort(newestFirst);
  const last = found.length > limit ? found[limit - 1] : stop;
  const items = found.slice(0, limit).map(({ revision: _revision, order: _order, ...item }) => item);
  items.sort((left, right) => right.endedAt - left.endedAt);
  return { items, cursor: last === undefined ? null : formatCursor(last) };
}
