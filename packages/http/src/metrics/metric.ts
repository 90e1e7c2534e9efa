import { boundsMs, type Durations, type Gauges, type MemberGauges, type Meters } from '@holdfast/monitoring';

/** What a node knows of itself when somebody asks. */
export interface Look {
  readonly meters: Meters;
  readonly gauges: Gauges;
}

type Labels = Readonly<Record<string, string | number>>;

export interface Sample {
  readonly value: number;
  readonly labels?: Labels;
  /** Of the parts of a histogram. */
  readonly metricName?: string;
}

/** One metric, in the units and with the names that Prometheus wants: seconds, bytes, `_total` for what only grows. */
export interface Metric {
  readonly name: string;
  readonly type: 'counter' | 'gauge' | 'histogram';
  /** For people who have never seen this product. */
  readonly help: string;
  /** None: not known now. */
  readonly read: (look: Look) => readonly Sample[];
}

/** Undefined: not known now. */
type Value = number | boolean | null | undefined;
/** One value, or several that are told apart by their labels. */
export type Reading = Value | readonly Sample[];

export function metric(type: Metric['type'], name: string, help: string, read: (look: Look) => Reading): Metric {
  return { name, help, type, read: (look) => samplesOf(read(look)) };
}

function samplesOf(reading: Reading): readonly Sample[] {
  return typeof reading === 'object' && reading !== null ? reading : sample(reading);
}

export function counter(name: string, help: string, read: (meters: Meters) => Reading): Metric {
  return metric('counter', name, help, ({ meters }) => read(meters));
}

/** Of what is known from the start of the process on. */
export function nodeGauge(name: string, help: string, read: (look: Look) => Reading): Metric {
  return metric('gauge', name, help, read);
}

/** Of what is known once the node has opened its disk. */
export function gauge(name: string, help: string, read: (member: MemberGauges) => Reading): Metric {
  return nodeGauge(name, help, ({ gauges: { member } }) => member && read(member));
}

export function sample(value: Value, labels: Labels = {}): readonly Sample[] {
  return value === undefined || value === null ? [] : [{ value: Number(value), labels }];
}

/** Several durations are told apart by a label. */
export function histogram(
  name: string,
  help: string,
  read: (meters: Meters) => Durations | readonly (readonly [Labels, Durations])[],
): Metric {
  return metric('histogram', name, help, ({ meters }) => {
    const durations = read(meters);
    if (!Array.isArray(durations)) return buckets(name, {}, durations as Durations);
    return durations.flatMap(([labels, one]) => buckets(name, labels, one));
  });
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
