import assert from 'node:assert/strict';
import { formatMetric } from '../src/metrics/exposition.ts';

describe("Prometheus's text format", () => {
  const gauge = { name: 'g', type: 'gauge', help: 'Help.' } as const;
  const samplesOf = (text: string): string[] => text.split('\n').slice(2, -1);

  it('describes a metric that has no value yet', () => {
    assert.equal(formatMetric(gauge, []), '# HELP g Help.\n# TYPE g gauge\n');
  });

  it('prints labels in order, and the parts of a histogram under their own names', () => {
    const text = formatMetric({ ...gauge, type: 'histogram' }, [
      { metricName: 'g_bucket', labels: { kind: 'get', le: 0.005 }, value: 2 },
      { metricName: 'g_count', labels: {}, value: 2 },
    ]);
    assert.deepEqual(samplesOf(text), ['g_bucket{kind="get",le="0.005"} 2', 'g_count 2']);
  });

  it('escapes backslashes and line breaks, and quotes only in labels', () => {
    const unusual = 'a\\n"b"\nç';
    assert.equal(
      formatMetric({ ...gauge, help: unusual }, [{ labels: { name: unusual }, value: 1 }]),
      '# HELP g a\\\\n"b"\\nç\n# TYPE g gauge\ng{name="a\\\\n\\"b\\"\\nç"} 1\n',
    );
  });

  it('spells numbers as Prometheus reads them', () => {
    const values = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, Number.NaN, 1e21, -0.5];
    const text = formatMetric(
      gauge,
      values.map((value) => ({ value })),
    );
    assert.deepEqual(samplesOf(text), ['g +Inf', 'g -Inf', 'g NaN', 'g 1e+21', 'g -0.5']);
  });
});
