import type { NodeOverview, Overview } from '@holdfast/protocol';
import { bytes, count, duration, exactTime, millis, percent, rate } from '../markup/format.ts';
import { type Child, vnode } from '../markup/vnode.ts';
import { unknown } from './exact.ts';
import { dashboardUrl } from './node-links.ts';
import { type Column, type Row, table } from './table.ts';

const columns: readonly Column[] = [
  { name: 'Node' },
  { name: 'Role' },
  ...[
    'Lag',
    'Round trip',
    'fsync p99',
    'Reads/s',
    'Writes/s',
    'Errors/s',
    'Clients',
    'Proxies',
    'CPU',
    'Memory',
    'Disk free',
    'Clock offset',
  ].map((name) => ({ name, isNumeric: true })),
  { name: 'Version', isNumeric: true },
];

export function nodes({ nodes: all, toldBy }: Overview, nowMs: number): Child {
  return table(
    'Nodes',
    columns,
    all.map((node) => rowOf(node, node.name === toldBy, nowMs)),
  );
}

function rowOf(node: NodeOverview, isHere: boolean, nowMs: number): Row {
  const { name, address, http, state, role, downSinceMs, startedAtMs, disk, slow, version } = node;
  const isDown = state === 'down';
  const url = dashboardUrl(node);
  const since = isDown ? downSinceMs : startedAtMs;
  const age = since === null ? undefined : `${isDown ? 'for' : 'up'} ${duration(nowMs - since)}`;
  return {
    key: address,
    ...(isDown && { state: 'down' }),
    cells: [
      {
        shown: vnode(
          'span',
          { class: 'name' },
          vnode('span', { class: 'dot', 'aria-hidden': 'true' }),
          isHere || url === undefined ? name : vnode('a', { href: url }, name),
        ),
        below: address,
        hint: http === null ? address : `${address}, HTTP at ${http}${isHere ? ' (this node)' : ''}`,
      },
      {
        shown: vnode('span', { class: role === 'leader' ? 'badge' : undefined }, isDown ? 'down' : (role ?? unknown)),
        below: slow ? vnode('strong', { class: 'alarm' }, `slow ${slow === 'cpu' ? 'CPU' : slow}`) : age,
        hint: since === null ? undefined : `since ${exactTime(since)}`,
      },
      metricCell(node.behind, count, (value) => `${value} entries behind the commit index`),
      metricCell(node.roundTripMs, millis, exactMs),
      metricCell(node.fsyncP99Ms, millis, exactMs),
      reads(node),
      flow(node.writesPerSecond, node.writeP99Ms),
      metricCell(node.errorsPerSecond ?? null, rate, (value) => `${value} per second over the last minute`),
      metricCell(node.clients, count, (value) => `${value} client connections`),
      metricCell(node.proxies ?? null, count, () => 'Connected proxies. One that writes also connects to the leader'),
      {
        ...metricCell(node.busyShare ?? null, percent, () => 'How much of the last 10 s its main thread was busy'),
        below: typeof node.eventLoopDelayP99Ms === 'number' ? `delay ${millis(node.eventLoopDelayP99Ms)}` : undefined,
      },
      metricCell(node.memoryBytes, bytes, exactBytes),
      {
        ...metricCell(node.diskFreeBytes, bytes, exactBytes),
        below: disk === null || disk === 'ok' ? undefined : vnode('strong', { class: 'alarm' }, disk),
      },
      metricCell(node.clockOffsetMs, signed, (value) => `${exactMs(value)} relative to the reporting node`),
      { shown: version ?? unknown },
    ],
  };
}

function metricCell(
  value: number | null,
  write: (value: number) => string,
  exact: (value: number) => string,
): Row['cells'][number] {
  return value === null ? { shown: unknown } : { shown: write(value), hint: exact(value) };
}

function flow(perSecond: number | null, p99Ms: number | null): Row['cells'][number] {
  return {
    ...metricCell(
      perSecond,
      rate,
      (value) => `${value.toFixed(2)} per second${p99Ms === null ? '' : `, p99 ${exactMs(p99Ms)}`}`,
    ),
    below: p99Ms === null ? undefined : `p99 ${millis(p99Ms)}`,
  };
}

function reads({ readsPerSecond, readP99Ms, leaseReadShare }: NodeOverview): Row['cells'][number] {
  const cell = flow(readsPerSecond, readP99Ms);
  if (typeof leaseReadShare !== 'number') return cell;
  const share = percent(leaseReadShare);
  const explained = `In the last minute, it served ${share} of its reads alone, under a lease`;
  return {
    ...cell,
    below: vnode('div', {}, cell.below ?? '', vnode('div', {}, `${share} by lease`)),
    hint: cell.hint === undefined ? explained : `${cell.hint}. ${explained}`,
  };
}

function signed(valueMs: number): string {
  return `${valueMs > 0 ? '+' : ''}${millis(valueMs).replace('-', '−')}`;
}

function exactMs(valueMs: number): string {
  return `${Number(valueMs.toFixed(3))} ms`;
}

function exactBytes(value: number): string {
  return `${count(value)} bytes`;
}
