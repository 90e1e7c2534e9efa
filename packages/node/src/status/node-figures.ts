/** What a node tells the others of itself for the overview, beside its descriptor: sent once every two seconds. */
import { decodeArray, encodeArray, Fields } from '@holdfast/protocol';

const format = 1;
const messageBytesMax = 4_096;

/** Null: the node does not know, or is of a version that does not tell. */
export interface NodeFigures extends Readonly<Record<(typeof numbers)[number], number | null>> {
  /** `host:port` at which it answers HTTP. */
  readonly http: string | null;
}

/** In the order of the wire, behind `http`. A later version adds at the end. */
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
  // How often a backup is to be taken.
  'backupEveryMs',
  // Until then it wants no more requests, as it is about to be stopped.
  'drainedUntilMs',
  // Medians of the parts of a write; known only of a leader.
  'waitingMs',
  'networkMs',
  'diskMs',
  'applyingMs',
  // Counters since the process started.
  'readsTotal',
  'writesTotal',
  // The Redis values are null without a Redis listener.
  'redisCommandsTotal',
  'redisCommandsPerSecond',
  'redisClients',
] as const;

export interface FiguresMessage {
  readonly bootCounter: number;
  readonly sequence: number;
  readonly figures: NodeFigures;
}

export function encodeFigures({ bootCounter, sequence, figures }: FiguresMessage): Uint8Array {
  return encodeArray([format, bootCounter, sequence, figures.http, ...numbers.map((name) => figures[name])]);
}

/** @throws {RequestError} VALIDATION for anything but figures; what a later version adds is passed over */
export function decodeFigures(message: Uint8Array): FiguresMessage {
  const what = 'the node metrics';
  const fields = new Fields(decodeArray(message.length > messageBytesMax ? new Uint8Array(0) : message, what), what);
  if (fields.integer('format') !== format) throw fields.wrong('format', `${format}`);
  const [bootCounter, sequence] = [fields.integer('bootCounter'), fields.integer('sequence')];
  const http = fields.textOrNull('http');
  const figures: Partial<Record<(typeof numbers)[number], number | null>> = {};
  for (const name of numbers) figures[name] = fields.left === 0 || fields.skipNull() ? null : fields.number(name);
  return { bootCounter, sequence, figures: { http, ...(figures as Omit<NodeFigures, 'http'>) } };
}
