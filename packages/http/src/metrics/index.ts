/** `@holdfast/http/metrics`, which `@holdfast/proxy` uses to serve its own metrics. Not a stable interface. */
export { counter, type Metric, nodeGauge, sample } from './metric.ts';
export { MetricsPage } from './metrics.ts';
export { nodeMetrics } from './node-metrics.ts';
