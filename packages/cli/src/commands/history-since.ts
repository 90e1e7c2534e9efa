/** `history --since TIME`: lists the ended sessions of all users, for an auditor. */
import { type FilterTime, historyItemDocument, historySinceDocument, inLogTime } from '@holdfast/api-json';
import { formatTime } from '@holdfast/base';
import { type HistoryItem, isRequestError, limits, type RecentHistory, reservedTokenNames } from '@holdfast/protocol';
import { type ClusterOptions, warnAfterResult, withClient } from '../command.ts';
import { ExitWith, exitCodes } from '../exit-codes.ts';
import type { Io, SessionClient } from '../io.ts';
import { type Cell, type Output, text } from '../output.ts';

const COLUMNS = ['ENDED', 'USER', 'CAUSE', 'BY', 'REASON', 'DEVICE', 'DB', 'ADDRESSES', 'APPLICATION'];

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
    const history = new PagedHistory(client, since, options);
    if (output.json) {
      const items = history.pages((item) => historyItemDocument(item, output.wallOffsetMs));
      await output.streamDocument(items, () => ({
        ...historySinceDocument(options.user, history.summary, output.wallOffsetMs),
        items: undefined,
      }));
    } else {
      const rows = history.pages((item) => rowOf(output, item));
      await output.streamTable(COLUMNS, rows);
      const { cursor } = history.summary;
      if (history.count === 0)
        output.hint(`No matching sessions are recorded as ended since ${output.logTime(since).human}.`);
      if (cursor !== null && !io.stdout.isGone) output.hint(`To see earlier sessions, add --cursor ${cursor}`);
    }
    const gaps = since > nowMs() ? ['--since is in the future'] : gapsOf(output, history.summary);
    warnAfterResult(io, options, [...gaps, ...(await unknownTokens(client, options, history.tokens))]);
    if (gaps.length > 0) throw new ExitWith(exitCodes.needsAttention);
  });
}

function gapsOf(output: Output, { completeSince, isComplete }: RecentHistory): string[] {
  if (completeSince === null) return ['this node keeps no history, because its --history-retention is 0'];
  const start = output.logTime(completeSince).human;
  return isComplete ? [] : [`the history is complete only since ${start}, so earlier sessions may be missing`];
}

/** Warns of names that are likely typos. Only an administrator's token may list the tokens. */
async function unknownTokens(
  client: SessionClient,
  options: SinceOptions,
  seen: ReadonlySet<string>,
): Promise<string[]> {
  const { by = [], notBy = [] } = options;
  const likeOf = (name: string, names: Iterable<string>) =>
    [...names].find((other) => other.toLowerCase() === name.toLowerCase());
  const doubted = [...by, ...notBy.filter((name) => likeOf(name, seen))].filter(
    (name) => !seen.has(name) && !reservedTokenNames.includes(name),
  );
  if (doubted.length === 0) return [];
  const tokens = await client.execute<'list-tokens'>({ type: 'list-tokens' }).catch((error: unknown) => {
    if (!isRequestError(error)) throw error;
  });
  const names = [...reservedTokenNames, ...seen, ...(tokens?.items.map(({ name }) => name) ?? [])];
  return doubted
    .filter((name) => !names.includes(name))
    .map((name) => {
      const like = likeOf(name, names);
      if (like !== undefined) return `no token has the name ${name}. Did you mean ${like}?`;
      return tokens === undefined
        ? `no listed session was ended by a token named ${name}. The name must match exactly, including letter case`
        : `no token has the name ${name}. See holdfast token list`;
    });
}

/** Reads the history one page at a time, and keeps only what describes the whole. */
class PagedHistory {
  /** Of the pages so far, without their items. */
  summary: RecentHistory;
  count = 0;
  /** The tokens that ended the sessions so far. */
  readonly tokens = new Set<string>();
  readonly #client: SessionClient;
  readonly #since: number;
  readonly #options: SinceOptions;

  constructor(client: SessionClient, since: number, options: SinceOptions) {
    this.#client = client;
    this.#since = since;
    this.#options = options;
    this.summary = { completeSince: 0, isComplete: true, items: [], cursor: options.cursor ?? null };
  }

  async *pages<Item>(convert: (item: HistoryItem) => Item): AsyncGenerator<Item[]> {
    const { user, db, prefix, by, notBy, limit: wanted = Number.POSITIVE_INFINITY } = this.#options;
    do {
      const { completeSince, isComplete, cursor } = this.summary;
      const limit = Math.min(wanted - this.count, limits.listLimitMax);
      const page = await this.#client.endedSessionsSince(this.#since, { user, db, prefix, by, notBy, limit, cursor });
      // Each page may come from another node, so the list is only as complete as its least complete page.
      this.summary = {
        completeSince:
          completeSince === null || page.completeSince === null ? null : Math.max(completeSince, page.completeSince),
        isComplete: isComplete && page.isComplete,
        items: [],
        cursor: page.cursor,
      };
      this.count += page.items.length;
      for (const item of page.items) if (item.by !== null) this.tokens.add(item.by);
      yield page.items.map(convert);
    } while (this.summary.cursor !== null && this.count < wanted);
  }
}

function rowOf(output: Output, item: HistoryItem): Cell[] {
  const { endedAt, user, cause, by, reason, device, db, addresses, application = null } = item;
  const time = formatTime(endedAt + output.wallOffsetMs);
  return [time, user, cause, by, reason, device, db, addresses.join(',') || null, application].map(text);
}
