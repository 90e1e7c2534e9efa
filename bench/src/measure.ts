import { Histogram } from '../../e2e/src/histogram.ts';
import type { Measurement, RunReport } from './model.ts';

export const loadInFlight = 256;

type Frame = Pick<
  Measurement,
  'system' | 'mode' | 'workload' | 'inFlight' | 'seconds' | 'serverCpuUs' | 'proxyCpuUs' | 'proxyBytes'
>;

/** Adds up what the client processes report. The CPU times in `frame` are sums over the window. */
export function summarise(reports: readonly RunReport[], frame: Frame): Measurement {
  const histogram = new Histogram();
  for (const { buckets } of reports) histogram.add(buckets);
  const operations = reports.reduce((sum, report) => sum + report.operations, 0);
  const clientCpuUs = reports.reduce((sum, report) => sum + report.cpuUs, 0);
  return {
    ...frame,
    operationsPerSecond: operations / frame.seconds,
    p50Ms: histogram.percentileUs(0.5) / 1000,
    p99Ms: histogram.percentileUs(0.99) / 1000,
    p999Ms: histogram.percentileUs(0.999) / 1000,
    maxMs: histogram.percentileUs(1) / 1000,
    errors: reports.reduce((sum, report) => sum + report.errors, 0),
    firstError: reports.find(({ firstError }) => firstError !== undefined)?.firstError,
    serverCpuUs: operations === 0 ? 0 : frame.serverCpuUs / operations,
    ...(frame.proxyCpuUs !== undefined && { proxyCpuUs: frame.proxyCpuUs / operations }),
    clientCpuUs: operations === 0 ? 0 : clientCpuUs / operations,
  };
}
