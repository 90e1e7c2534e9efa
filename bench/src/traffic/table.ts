/** The results as Markdown: a line for each row and metric, and a column for each system. */

import { markdownTable } from '../../../e2e/src/markdown-table.ts';
import type { Measurement, SystemName } from '../model.ts';
import { rounded } from '../report.ts';
import { isProxied, type Metric, type Row, trafficSystems } from './rows.ts';

const titles: Partial<Record<SystemName, string>> = { holdfast: 'Holdfast', proxy: 'through a proxy', redis: 'Redis' };
const units: Record<Metric, string> = {
  'round trips': 'median, round trips',
  median: 'median, ms',
  p99: 'p99, ms',
  'p99.9': 'p99.9, ms',
  CPU: 'CPU, µs',
  'total CPU': 'CPU in all, µs',
  throughput: 'per second',
  'proxy CPU': 'CPU of the proxy, µs',
  'proxy memory': 'memory of the proxy, MB',
};

function metricOf(metric: Metric, measurement: Measurement, row: Row): number {
  switch (metric) {
    case 'round trips':
      return measurement.p50Ms / (row.roundTripMs ?? Number.NaN);
    case 'median':
      return measurement.p50Ms;
    case 'p99':
      return measurement.p99Ms;
    case 'p99.9':
      return measurement.p999Ms;
    case 'total CPU':
      return measurement.serverCpuUs + (measurement.proxyCpuUs ?? 0);
    case 'CPU':
      return measurement.serverCpuUs;
    case 'throughput':
      return measurement.operationsPerSecond;
    case 'proxy CPU':
      return measurement.proxyCpuUs ?? Number.NaN;
    case 'proxy memory':
      return (measurement.proxyBytes ?? Number.NaN) / 1e6;
  }
}

/** The ratios are Holdfast's metric divided by the other clone's and by Redis's. */
export function trafficTable(rows: readonly Row[], measurements: readonly Measurement[]): string {
  const ours = measurements.filter(({ workload }) => rows.some(({ name }) => name === workload));
  const systems = trafficSystems.filter((name) => ours.some(({ system }) => system === name));
  // In those groups, the other clone has a proxy too.
  const subject = rows.some(isProxied) ? 'proxy' : 'holdfast';
  const bases = systems.includes(subject) ? systems.filter((name) => name === 'other' || name === 'redis') : [];
  const titleOf = (system: SystemName): string => titles[system] ?? system;
  const lines = rows.flatMap((row) =>
    row.metrics.map((wanted, index) => {
      const metric = wanted === 'round trips' && !row.roundTripMs ? 'median' : wanted;
      const find = (name: SystemName) => ours.find(({ system, workload }) => system === name && workload === row.name);
      const resultOf = (name: SystemName): number => {
        const measurement = find(name);
        return measurement === undefined || measurement.errors > 0 ? Number.NaN : metricOf(metric, measurement, row);
      };
      return [
        index === 0 ? row.title : '',
        units[metric],
        ...systems.map((name) => ((find(name)?.errors ?? 0) > 0 ? 'errors' : rounded(resultOf(name)))),
        ...bases.map((name) => rounded(resultOf(subject) / resultOf(name))),
      ];
    }),
  );
  const head = ['workload', 'figure', ...systems.map(titleOf), ...bases.map((name) => `ratio to ${titleOf(name)}`)];
  return markdownTable([head, ...lines], 2);
}
