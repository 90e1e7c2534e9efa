import type { EnginePair, EngineWrite } from './engine.ts';
import { reservedFrom } from './engine-markers.ts';
import { type LevelDatabase, views } from './level-port.ts';

const SLICE_VALUES = 96;
const SLICE_BYTES = 393_216;
/** The rewritten range is compacted after this many batches, so that the old values take little extra space. */
const SLICES_PER_COMPACTION = 32;

interface RewritePorts {
  readonly database: LevelDatabase;
  /**
   * Runs `work` while other writes wait. Skips it, resolving to undefined, if the database was cleared during the
   * rewrite.
   */
  readonly exclusively: <T>(work: () => Promise<T>) => Promise<T | undefined>;
  readonly decode: (storedKey: Uint8Array, stored: Uint8Array) => EnginePair;
  readonly write: (batch: readonly EngineWrite[]) => Promise<void>;
  readonly translate: (error: unknown) => Error;
  readonly yieldTurn: () => Promise<void>;
  readonly report: (values: number) => void;
}

/** Rewrites every value, so that all are encrypted with the newest encryption key. */
export async function rewriteAll(ports: RewritePorts): Promise<void> {
  const { database, exclusively, report, yieldTurn } = ports;
  let last: Uint8Array | undefined;
  let compactedTo: Uint8Array = Uint8Array.of(0);
  let values = 0;
  for (let slices = 1; ; slices += 1) {
    const keys = (await exclusively(() => rewriteSlice(ports, last))) ?? [];
    const end = keys.at(-1) ?? reservedFrom;
    if (keys.length === 0 || slices % SLICES_PER_COMPACTION === 0) {
      await exclusively(async () => database.compactRange?.(compactedTo, end, views));
      compactedTo = end;
    }
    if (keys.length === 0) return;
    last = end;
    values += keys.length;
    report(values);
    await yieldTurn();
  }
}

/** Rewrites the next few records, starting after the key `after`. @returns their stored keys */
async function rewriteSlice(ports: RewritePorts, after: Uint8Array | undefined): Promise<Uint8Array[]> {
  const iterator = ports.database.iterator({
    ...(after === undefined ? { gte: new Uint8Array(0) } : { gt: after }),
    lt: reservedFrom,
    limit: SLICE_VALUES,
    highWaterMarkBytes: SLICE_BYTES,
    fillCache: false,
    ...views,
  });
  const found = await iterator
    .nextv(SLICE_VALUES)
    .catch((error) => Promise.reject(ports.translate(error)))
    .finally(() => iterator.close());
  const batch = found.map(([storedKey, stored]): EngineWrite => {
    const { key, value } = ports.decode(storedKey, stored);
    const wasCompressed = stored.length < value.length;
    return { type: 'put', key, value, recordBytes: wasCompressed ? value.length : 0 };
  });
  if (batch.length > 0) await ports.write(batch);
  return found.map(([storedKey]) => storedKey);
}
