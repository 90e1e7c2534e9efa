import { boundsMs, type Durations, type Gauges, type MemberGauges, type Meters } from '@holdfast/monitoring';

/** The inputs from which all metrics of one scrape are read. */
export interface Scrape {
  readonly meters: Meters;
  readonly gauges: Gauges;
}

type Labels = Readonly<Record<string, string | number>>;

export interface Sample {
  readonly value: number;
  readonly labels?: Labels;
  /** Overrides the name for a histogram's `_bucket`, `_sum` and `_count` series. */
  readonly metricName?: string;
}

/** One metric, following Prometheus conventions: seconds, bytes, and `_total` for counters. */
export interface Metric {
  readonly name: string;
  readonly labels: readonly string[];
  readonly type: 'counter' | 'gauge' | 'histogram';
  /** The HELP text, written for readers who do not know Holdfast. */
  readonly help: string;
  /** Returns no samples while the value is unknown. */
  readonly read: (scrape: Scrape) => readonly Sample[];
}

/** Null and undefined mean that the value is currently unknown. */
type Value = number | boolean | null | undefined;
/** One value, or several that are told apart by their labels. */
export type Reading = Value | readonly Sample[];

/** @param series the name, followed by any labels, as in `holdfast_requests_total{operation,outcome}` */
export function metric(type: Metric['type'], series: string, help: string, read: (scrape: Scrape) => Reading): Metric {
  const [name = '', ...labels] = series.match(/\w+/g) ?? [];
  return { name, labels, help, type, read: (scrape) => samplesOf(read(scrape)) };
}

function samplesOf(reading: Reading): readonly Sample[] {
  return typeof reading === 'object' && reading !== null ? reading : sample(reading);
}

export function counter(series: string, help: string, read: (meters: Meters) => Reading): Metric {
  return metric('counter', series, help, ({ meters }) => read(meters));
}

/** A gauge that is read even before the node has loaded its data directory. */
export function nodeGauge(series: string, help: string, read: (scrape: Scrape) => Reading): Metric {
  return metric('gauge', series, help, read);
}

/** A gauge that is available only once the node has loaded its data directory. */
export function gauge(series: string, help: string, read: (member: MemberGauges) => Reading): Metric {
  return nodeGauge(series, help, ({ gauges: { member } }) => member && read(member));
}

export function sample(value: Value, labels: Labels = {}): readonly Sample[] {
  return value === undefined || value === null ? [] : [{ value: Number(value), labels }];
}

export function histogram(
  series: string,
  help: string,
  read: (meters: Meters) => Durations | readonly (readonly [Labels, Durations])[],
): Metric {
  const defined: Metric = metric('histogram', `${series}{le}`, help, ({ meters }) => {
    const durations = read(meters);
    if (!Array.isArray(durations)) return buckets(defined.name, {}, durations as Durations);
    return durations.flatMap(([labels, one]) => buckets(defined.name, labels, one));
  });
  return defined;
}

function buckets(name: string, labels: Labels, { counts, sumMs }: Durations): readonly Sample[] {
  const samples: Sample[] = [];
  let count = 0;
  for (const [bucket, inBucket] of counts.entries()) {
    count += inBucket;
    const boundMs = boundsMs[bucket];
    const le = boundMs === undefined ? '+Inf' : boundMs / 1_000;
    samples.push({ metricName: `${name}_bucket`, value: count, labels: { ...labels, le } });
  }
  samples.push({ metricName: `${name}_sum`, value: sumMs / 1_000, labels });
  samples.push({ metricName: `${name}_count`, value: count, labels });
  return samples;
}
