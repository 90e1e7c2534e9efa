/** The metrics that a node gossips every two seconds for the cluster overview. */
import { decodeArray, encodeArray, Fields } from '@holdfast/protocol';

const FORMAT = 1;
const MESSAGE_BYTES_MAX = 4_096;

/** A value is null if the node does not know it, or its release does not report it. */
export interface NodeMetrics extends Readonly<Record<(typeof numbers)[number], number | null>> {
  /** `host:port` of the node's HTTP listener. */
  readonly http: string | null;
}

/** The numeric fields in wire order, after `http`. New fields must be appended. */
const numbers = [
  'appliedIndex',
  'startedAtMs',
  'memoryBytes',
  'diskFreeBytes',
  'clients',
  'readsPerSecond',
  'writesPerSecond',
  'readP99Ms',
  'writeP99Ms',
  'fsyncP99Ms',
  'backupEveryMs',
  // The node wants no requests until this time, because it is about to be stopped.
  'drainedUntilMs',
  // Medians of the phases of a write, which only a leader measures.
  'waitingMs',
  'networkMs',
  'diskMs',
  'applyingMs',
  // Counters since the process started.
  'readsTotal',
  'writesTotal',
  // `redisClients` is null without a Redis listener.
  'redisCommandsTotal',
  'redisCommandsPerSecond',
  'redisClients',
] as const;

export interface MetricsMessage {
  readonly bootCounter: number;
  readonly sequence: number;
  readonly metrics: NodeMetrics;
}

export function encodeMetrics({ bootCounter, sequence, metrics }: MetricsMessage): Uint8Array {
  return encodeArray([FORMAT, bootCounter, sequence, metrics.http, ...numbers.map((name) => metrics[name])]);
}

/** Ignores fields that later releases append. @throws {RequestError} VALIDATION for a malformed message */
export function decodeMetrics(message: Uint8Array): MetricsMessage {
  const what = 'the node metrics';
  const fields = new Fields(decodeArray(message.length > MESSAGE_BYTES_MAX ? new Uint8Array(0) : message, what), what);
  if (fields.integer('format') !== FORMAT) throw fields.wrong('format', `${FORMAT}`);
  const [bootCounter, sequence] = [fields.integer('bootCounter'), fields.integer('sequence')];
  const http = fields.textOrNull('http');
  const metrics: Partial<Record<(typeof numbers)[number], number | null>> = {};
  for (const name of numbers) metrics[name] = fields.left === 0 || fields.skipNull() ? null : fields.number(name);
  return { bootCounter, sequence, metrics: { http, ...(metrics as Omit<NodeMetrics, 'http'>) } };
}
