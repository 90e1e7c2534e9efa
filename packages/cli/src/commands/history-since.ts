/** `history --since TIME`: lists the ended sessions of all users, for an auditor. */
import { type FilterTime, historySinceDocument, inLogTime } from '@holdfast/api-json';
import { formatTime } from '@holdfast/base';
import { type HistoryItem, limits, type RecentHistory } from '@holdfast/protocol';
import { type ClusterOptions, warnAfterResult, withClient } from '../command.ts';
import type { Io, SessionClient } from '../io.ts';
import { type Cell, type Output, text } from '../output.ts';

const COLUMNS = ['ENDED', 'USER', 'CAUSE', 'BY', 'REASON', 'DEVICE', 'DB', 'ADDRESSES'];
/** A longer list is printed as several tables, each with its own column widths. */
const TABLE_ROWS_MAX = 10_000;

export interface SinceOptions extends ClusterOptions {
  readonly since: FilterTime;
  readonly user?: string;
  readonly db?: number;
  readonly prefix?: string;
  readonly by?: readonly string[];
  readonly notBy?: readonly string[];
  /** Default: no limit. */
  readonly limit?: number | undefined;
  readonly cursor?: string;
}

export function listSince(io: Io, options: SinceOptions): Promise<void> {
  return withClient(io, options, async (client, output) => {
    // The cluster's clock is known only once a node has answered.
    await client.execute<'time'>({ type: 'time' });
    const nowMs = (): number => output.nowMs - output.wallOffsetMs;
    const { createdAfter: since = 0 } = inLogTime({ createdAfter: options.since }, output.wallOffsetMs, nowMs);
    const history = await readPages(client, since, options);
    if (output.json) output.document(historySinceDocument(options.user, history, output.wallOffsetMs));
    else print(output, history, output.logTime(since).human);
    warnAfterResult(io, options, since > nowMs() ? ['--since is in the future'] : gapsOf(output, history));
  });
}

function gapsOf(output: Output, { completeSince, isComplete }: RecentHistory): string[] {
  if (completeSince === null) return ['this node keeps no history, because its --history-retention is 0'];
  const start = output.logTime(completeSince).human;
  return isComplete ? [] : [`the history is complete only since ${start}, so earlier sessions may be missing`];
}

async function readPages(client: SessionClient, since: number, options: SinceOptions): Promise<RecentHistory> {
  const { user, db, prefix, by, notBy, limit: wanted = Number.POSITIVE_INFINITY } = options;
  const items: HistoryItem[] = [];
  let [completeSince, isComplete, cursor]: [number | null, boolean, string | null] = [0, true, options.cursor ?? null];
  do {
    const limit = Math.min(wanted - items.length, limits.listLimitMax);
    const page: RecentHistory = await client.endedSessionsSince(since, { user, db, prefix, by, notBy, limit, cursor });
    items.push(...page.items);
    // Each page may come from another node, so the list is only as complete as its least complete page.
    completeSince =
      completeSince === null || page.completeSince === null ? null : Math.max(completeSince, page.completeSince);
    isComplete &&= page.isComplete;
    ({ cursor } = page);
  } while (cursor !== null && items.length < wanted);
  return { completeSince, isComplete, items: items.sort((left, right) => right.endedAt - left.endedAt), cursor };
}

function print(output: Output, { items, cursor }: RecentHistory, since: string): void {
  if (items.length === 0) output.hint(`No matching sessions are recorded as ended since ${since}.`);
  for (let at = 0; at < items.length; at += TABLE_ROWS_MAX) {
    const rows = items.slice(at, at + TABLE_ROWS_MAX).map((item) => rowOf(output, item));
    output.table(COLUMNS, rows);
  }
  if (cursor !== null) output.hint(`To see earlier sessions, add --cursor ${cursor}`);
}

function rowOf(output: Output, { endedAt, user, cause, by, reason, device, db, addresses }: HistoryItem): Cell[] {
  const time = formatTime(endedAt + output.wallOffsetMs);
  return [time, user, cause, by, reason, device, db, addresses.join(',') || null].map(text);
}
