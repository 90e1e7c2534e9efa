import type { ClientTraffic, TokenTraffic } from '@holdfast/protocol';
import { bytes, percent, rate } from '../markup/format.ts';
import { type Child, vnode } from '../markup/vnode.ts';
import { link, searchTarget } from '../pages/address.ts';
import { type Row, table } from './table.ts';

const metricColumns = ['Requests/s', 'Errors/s', 'Received/s', 'Sent/s', 'CPU'].map((name) => ({
  name,
  isNumeric: true,
}));

export function tokenTraffic(tokens: readonly TokenTraffic[]): Child {
  if (tokens.length === 0) return vnode('p', {}, 'No requests in the last minute.');
  const rows = tokens.map((row) => ({ key: row.token, cells: [{ shown: tokenLink(row.token) }, ...cellsOf(row)] }));
  return table('Traffic by token', [{ name: 'Token' }, ...metricColumns], rows);
}

export function clientTraffic(clients: readonly ClientTraffic[]): Child {
  if (clients.length === 0) return vnode('p', {}, 'No requests in the last minute.');
  const rows = clients.map((row) => ({
    key: `${row.token} ${row.host}`,
    cells: [
      { shown: tokenLink(row.token), below: row.address, hint: `All connections from ${row.host}` },
      ...cellsOf(row),
    ],
  }));
  return table('Busiest clients', [{ name: 'Token and busiest connection' }, ...metricColumns], rows);
}

/** Leads to the token's entries in the slow log. */
export function tokenLink(token: string): Child {
  return link(searchTarget('slowlog', { token }), {}, token);
}

function cellsOf(row: TokenTraffic): Row['cells'] {
  const { requestsPerSecond, errorsPerSecond, receivedBytesPerSecond, sentBytesPerSecond, executionMsPerSecond } = row;
  const isFailing = errorsPerSecond >= Math.max(0.1, requestsPerSecond / 100);
  return [
    { shown: rate(requestsPerSecond), hint: "A proxy's batch of commands counts as one request" },
    { shown: isFailing ? vnode('strong', { class: 'alarm' }, rate(errorsPerSecond)) : rate(errorsPerSecond) },
    { shown: bytes(receivedBytesPerSecond) },
    { shown: bytes(sentBytesPerSecond) },
    {
      shown: percent(executionMsPerSecond / 1_000),
      hint: `${executionMsPerSecond} ms per second executing Redis commands and scripts`,
    },
  ];
}
