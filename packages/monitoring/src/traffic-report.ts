/** Sums the client traffic of connections, intervals and nodes by access token and host, and selects the busiest. */
import type { ClientTraffic, TokenTraffic } from '@holdfast/protocol';

/** Stands for the hosts that have no row of their own. */
export const OTHER = '(other)';

const measures = [
  'requestsPerSecond',
  'errorsPerSecond',
  'receivedBytesPerSecond',
  'sentBytesPerSecond',
  'executionMsPerSecond',
] as const;

/** A client has its own row if it is among this many busiest clients by any measure. */
const TOP = 10;

export function isClientTraffic(value: unknown): value is ClientTraffic {
  const row: Record<string, unknown> = Object(value);
  const hasNames = ['token', 'host', 'address'].every((name) => typeof row[name] === 'string');
  return hasNames && measures.every((measure) => typeof row[measure] === 'number');
}

/** The busiest tokens and clients of all nodes. */
export function mergeTraffic(rows: readonly ClientTraffic[]): { tokens: TokenTraffic[]; clients: ClientTraffic[] } {
  const tokens = summed(rows, ({ token }) => token).map(({ host: _host, address: _address, ...token }) => token);
  return { tokens: busiest(tokens), clients: busiest(mergeClients(rows)) };
}

/** Returns one row for each of the busiest token and host pairs, and one row per token for its remaining hosts. */
export function mergeClients(rows: readonly ClientTraffic[], divisor = 1): ClientTraffic[] {
  const keyOf = ({ token, host }: ClientTraffic): string => `${token} ${host}`;
  const hosts = summed(rows, keyOf);
  const kept = new Set(busiest(hosts));
  const bounded = hosts.map((row) => (kept.has(row) ? row : { ...row, host: OTHER, address: OTHER }));
  return summed(bounded, keyOf, divisor);
}

/** Sums rows by key. Each sum takes its token, host and address from its row with the most requests. */
function summed(rows: readonly ClientTraffic[], keyOf: (row: ClientTraffic) => string, divisor = 1): ClientTraffic[] {
  const sums = new Map<string, { -readonly [Name in keyof ClientTraffic]: ClientTraffic[Name] }>();
  for (const row of rows.toSorted(byRequests)) {
    const sum = sums.get(keyOf(row));
    if (sum === undefined) sums.set(keyOf(row), { ...row });
    else for (const measure of measures) sum[measure] += row[measure];
  }
  for (const sum of sums.values()) {
    for (const measure of measures) sum[measure] = Math.round((sum[measure] / divisor) * 100) / 100;
  }
  return [...sums.values()];
}

/** The rows that are among the `TOP` highest by any measure, with the most requests first. */
function busiest<Row extends TokenTraffic>(rows: readonly Row[]): Row[] {
  const tops = measures.flatMap((measure) =>
    rows
      .filter((row) => row[measure] > 0)
      .sort((a, b) => b[measure] - a[measure])
      .slice(0, TOP),
  );
  return [...new Set(tops)].sort(byRequests);
}

function byRequests(a: TokenTraffic, b: TokenTraffic): number {
  return b.requestsPerSecond - a.requestsPerSecond;
}
