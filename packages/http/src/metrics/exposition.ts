/** Prometheus's text exposition format, version 0.0.4. */
import type { Metric, Sample } from './metric.ts';

export const CONTENT_TYPE: string = 'text/plain; version=0.0.4; charset=utf-8';

export function formatMetric(
  { name, help, type }: Omit<Metric, 'read' | 'labels'>,
  samples: readonly Sample[],
): string {
  const lines = samples.map(({ metricName = name, labels = {}, value }) => {
    const pairs = Object.entries(labels).map(([label, text]) => `${label}="${escaped(String(text), /[\\\n"]/g)}"`);
    return `${metricName}${pairs.length === 0 ? '' : `{${pairs.join(',')}}`} ${formatValue(value)}\n`;
  });
  return `# HELP ${name} ${escaped(help, /[\\\n]/g)}\n# TYPE ${name} ${type}\n${lines.join('')}`;
}

function escaped(text: string, special: RegExp): string {
  return text.replace(special, (character) => (character === '\n' ? '\\n' : `\\${character}`));
}

function formatValue(value: number): string {
  if (Math.abs(value) === Number.POSITIVE_INFINITY) return value < 0 ? '-Inf' : '+Inf';
  return String(value);
}
