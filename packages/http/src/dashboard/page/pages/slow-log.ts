import type { SlowEntry, SlowLogPage, SlowPhases, SlowReason } from '@holdfast/protocol';
import { type ApiError, apiErrorOf, callApi } from '../feeds/call-api.ts';
import { bytes, count, exactTime, millis, time } from '../markup/format.ts';
import { redraw } from '../markup/redraw.ts';
import { button, type Child, vnode } from '../markup/vnode.ts';
import { panel } from '../parts/panel.ts';
import { refused } from '../parts/refused.ts';
import { searchForm } from '../parts/search-form.ts';
import { type Row, table } from '../parts/table.ts';
import { tokenLink } from '../parts/traffic.ts';
import { link, searchTarget } from './address.ts';
import type { Page } from './page.ts';

const FIRST_LIMIT = 10;

const sections: readonly (readonly [SlowReason, title: string, meaning: string])[] = [
  ['execution', 'Slow to execute', 'Redis commands and scripts that kept a node busy. Other requests wait for them.'],
  ['size', 'Large', 'Requests of 256 KiB or more, together with their replies.'],
  ['latency', 'Delayed', 'Requests that waited for a busy node, its disk or the quorum.'],
];

const columns = [
  ...['Time', 'Operation', 'Key', 'Client', 'Outcome', 'Spent on'].map((name) => ({ name })),
  ...['Size', 'Duration'].map((name) => ({ name, isNumeric: true })),
];

const phaseNames: Readonly<Record<keyof SlowPhases, string>> = {
  executionMs: 'execution',
  busyMs: 'busy node',
  diskMs: 'disk',
  quorumMs: 'quorum',
};

/** The slow log of all nodes. It does not refresh by itself, so that an entry stays in place while it is read. */
export function slowLogPage(conditions: URLSearchParams): Page {
  let page: SlowLogPage | undefined;
  let refusal: ApiError | undefined;
  let limit = FIRST_LIMIT;

  const load = async (nextLimit: number) => {
    limit = nextLimit;
    const query = new URLSearchParams(conditions);
    query.set('limit', `${limit}`);
    try {
      page = (await (await callApi(`v1/slowlog?${query}`)).json()) as SlowLogPage;
      refusal = undefined;
    } catch (error) {
      refusal = apiErrorOf(error);
    }
    redraw();
  };
  void load(limit);

  return {
    title: 'Slow log',
    draw: ({ nowMs }) => [
      vnode('h1', { tabindex: -1 }, 'Slow log'),
      searchForm('slowlog', ['token'], conditions),
      refusal !== undefined && refused(refusal),
      vnode(
        'div',
        { class: 'above' },
        vnode('p', { role: 'status' }, page === undefined ? '' : statusOf(page)),
        button('Refresh', () => load(limit)),
      ),
      ...sections.map(([reason, title, meaning]) => {
        const rows = page?.entries.filter((entry) => entry.reason === reason).map((entry) => rowOf(entry, nowMs));
        const body = rows?.length === 0 ? vnode('p', {}, 'None.') : rows !== undefined && table(title, columns, rows);
        return panel(title, vnode('p', { class: 'below' }, meaning), vnode('div', { class: 'slow' }, body));
      }),
      page !== undefined && page.total > page.entries.length && button('Show more', () => load(4 * limit)),
    ],
  };
}

function statusOf({ entries, total, missing }: SlowLogPage): string {
  const gaps = missing.length === 0 ? '' : ` No entries from ${missing.join(', ')}.`;
  return `${count(entries.length)} of ${count(total)} entries, newest first.${gaps}`;
}

function rowOf(entry: SlowEntry, nowMs: number): Row {
  const { id, atMs, node, operation, protocol, script, database, outcome, sizeBytes, durationMs } = entry;
  return {
    key: `${id}`,
    cells: [
      { shown: time(atMs, nowMs), below: node, hint: exactTime(atMs) },
      {
        shown: operation,
        below: script === null ? protocol : `script ${script.slice(0, 8)}…`,
        hint: script === null ? undefined : `SHA-1 ${script}`,
      },
      { shown: keyOf(entry), below: database === 0 ? undefined : `database ${database}` },
      { shown: tokenLink(entry.token), below: entry.address },
      { shown: outcome === 'ok' ? outcome : vnode('strong', { class: 'alarm' }, outcome) },
      spentOn(entry),
      { shown: bytes(sizeBytes), hint: `${count(sizeBytes)} bytes` },
      { shown: millis(durationMs) },
    ],
  };
}

/**
 * Shows the entry's key prefix. If the request was logged for its size, links to the large sessions
 * with that prefix.
 */
function keyOf({ key, reason, database, sizeBytes }: SlowEntry): Child {
  if (key === null) return '';
  if (reason !== 'size') return vnode('code', {}, key);
  const filters = { prefix: key.slice(0, -1), db: `${database ?? 0}`, minSize: `${Math.floor(sizeBytes / 4_096)}k` };
  return link(searchTarget('sessions', filters), {}, vnode('code', {}, key));
}

function spentOn({ phases, durationMs }: SlowEntry): Row['cells'][number] {
  const all = (Object.keys(phaseNames) as (keyof SlowPhases)[]).sort((a, b) => phases[b] - phases[a]);
  const describe = (phase: keyof SlowPhases) => `${phaseNames[phase]} ${millis(phases[phase])}`;
  const [first = '', second] = all.filter((phase) => phases[phase] >= durationMs / 10).map(describe);
  return { shown: first, below: second, hint: all.map(describe).join(', ') };
}
