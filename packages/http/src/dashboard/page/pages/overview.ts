import type { NodeOverview, Overview } from '@holdfast/protocol';
import { bytes, count, many, millis, rate } from '../markup/format.ts';
import { type Child, vnode } from '../markup/vnode.ts';
import { chart, rangeChoice } from '../parts/chart.ts';
import { checks } from '../parts/checks.ts';
import { eventList } from '../parts/event-list.ts';
import { unknown } from '../parts/exact.ts';
import { nodes } from '../parts/nodes.ts';
import { panel } from '../parts/panel.ts';
import { policies } from '../parts/policies.ts';
import { clientTraffic, tokenTraffic } from '../parts/traffic.ts';
import type { Page } from './page.ts';

/** The nodes and the latest events come first, so that they fit on a laptop's screen with the health banner. */
export const overviewPage: Page = {
  title: 'Overview',
  draw: ({ overview, nowMs }) => {
    if (overview === undefined) return [];
    return [
      panel('Nodes', nodes(overview, nowMs)),
      panel('Cluster events', eventList(overview.happened, overview, nowMs)),
      rangeChoice(),
      vnode('div', { class: 'numbers' }, ...charts(overview)),
      vnode(
        'div',
        { class: 'columns' },
        panel('Traffic by token, last minute', tokenTraffic(overview.tokens ?? [])),
        panel('Busiest clients, last minute', clientTraffic(overview.clients ?? [])),
      ),
      policies(overview.policies ?? []),
      vnode(
        'div',
        { class: 'columns' },
        vnode('div', {}, overview.checks !== undefined && panel('Health checks', checks(overview.checks))),
        vnode(
          'div',
          {},
          panel('Median write latency by phase, last minute', writeParts(overview.writeParts)),
          redisListeners(overview.nodes),
        ),
      ),
    ];
  },
};

function charts({ sessions, sessionBytes, nodes, history, atMs, happened: events }: Overview): readonly Child[] {
  const { everyMs } = history;
  const period = { everyMs, endMs: atMs, elections: events.filter(({ kind }) => kind === 'leader') };
  const reported = (field: keyof NodeOverview) =>
    nodes.map((node) => node[field]).filter((value) => typeof value === 'number');
  const throughput = (title: string, field: `${'reads' | 'writes' | 'redisCommands'}PerSecond`, beside: string) =>
    panel(
      title,
      big(reported(field).length === 0 ? unknown : rate(sum(reported(field))), beside),
      chart(title, { ...period, values: history[field] ?? [], write: rate }),
    );
  const latency = (title: string, field: 'readP99Ms' | 'writeP99Ms') =>
    panel(
      title,
      big(reported(field).length === 0 ? unknown : millis(Math.max(...reported(field))), 'slowest node, last minute'),
      chart(title, { ...period, values: history[field] ?? [], write: millis }),
    );
  const note = growth(history.sessions, everyMs);
  return [
    panel(
      'Sessions',
      big(count(sessions), bytes(sessionBytes)),
      chart('Sessions', { ...period, values: history.sessions, write: count, note }),
    ),
    throughput('Writes per second', 'writesPerSecond', 'all nodes'),
    throughput('Reads per second', 'readsPerSecond', 'all nodes'),
    throughput('Redis commands per second', 'redisCommandsPerSecond', 'direct and through proxies'),
    latency('Write latency, p99', 'writeP99Ms'),
    latency('Read latency, p99', 'readP99Ms'),
  ];
}

function big(value: Child, beside: Child): Child {
  return vnode('p', { class: 'big' }, vnode('strong', {}, value), ' ', vnode('span', {}, beside));
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

/** Describes the change in the number of sessions over the last minute. */
function growth(sessions: readonly (number | null)[], everyMs: number): string | undefined {
  const now = sessions.at(-1) ?? null;
  const before = sessions.at(-1 - Math.round(60_000 / everyMs)) ?? null;
  if (now === null || before === null) return undefined;
  if (now === before) return 'No change in the last minute';
  return `${now > before ? '+' : '−'}${count(Math.abs(now - before))} in the last minute`;
}

function redisListeners(nodes: readonly NodeOverview[]): Child {
  const rows = nodes.flatMap(({ name, redis, redisClients }) => {
    if (typeof redis !== 'string') return [];
    const clients = typeof redisClients === 'number' && `, ${many(redisClients, 'connection')}`;
    return [vnode('dt', {}, name), vnode('dd', {}, vnode('code', {}, redis), clients)];
  });
  return rows.length > 0 && panel('Redis listeners', vnode('dl', { class: 'details' }, ...rows));
}

function writeParts(parts: Overview['writeParts']): Child {
  if (parts.length === 0) return vnode('p', {}, 'No data: the leader has received no recent writes from clients.');
  const longest = Math.max(...parts.map(({ medianMs }) => medianMs));
  return vnode(
    'dl',
    { class: 'bars' },
    ...parts.flatMap(({ name, medianMs }) => [
      vnode('dt', {}, name),
      vnode(
        'dd',
        {},
        vnode(
          'svg',
          { 'aria-hidden': 'true' },
          vnode('line', { x1: 0, x2: `${(medianMs / longest) * 100}%`, y1: '50%', y2: '50%' }),
        ),
        millis(medianMs),
      ),
    ]),
  );
}
