/** The reference of metrics, from the definitions that `/metrics` serves. */
import { type Metric, nodeMetrics } from '../../../packages/http/src/metrics/index.ts';
import { proxyMetrics, sharedMetrics } from '../../../packages/proxy/src/endpoints.ts';
import type { RedisProxy } from '../../../packages/proxy/src/redis-proxy.ts';
import { escapeText, generatedNotice } from './markdown.ts';

export function metricsPage(): string {
  // No value is read, so the definitions need no running proxy.
  const ofProxies = proxyMetrics({} as RedisProxy);
  return `# Metrics

${generatedNotice}

Nodes and proxies [serve](../operating/monitoring.md) these metrics at \`GET /metrics\`. A metric has no samples while its value is unknown. Its labels are in
parentheses, after its type unless it is a gauge.

## Nodes

${metricsList(nodeMetrics.filter(({ name }) => !sharedMetrics.test(name)))}

## Nodes and proxies

On a proxy, these describe the proxy itself.

${metricsList(nodeMetrics.filter(({ name }) => sharedMetrics.test(name)))}

## Proxies

${metricsList(ofProxies)}
`;
}

function metricsList(metrics: readonly Metric[]): string {
  const items = metrics.map(({ name, labels, type, help }) => {
    const details = [...(type === 'gauge' ? [] : [type]), ...labels.map((label) => `\`${label}\``).sort()].join(', ');
    return `- \`${name}\`${details === '' ? '' : ` (${details})`}: ${escapeText(help)}`;
  });
  return items.join('\n');
}
