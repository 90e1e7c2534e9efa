import { getCounter, setCounter, viewOf } from '../bytes/bytes.ts';
import { unwrapValue, wrapValue } from './engine-values.ts';
import { type LevelDatabase, views } from './level-port.ts';

/**
 * Detects lost write batches. If batches are not synced, LevelDB may lose one in a power cut and keep a later one. So a
 * batch normally writes a numbered marker record, and on opening, the markers since the last checkpoint must have no
 * gap. Losing only the last batches is harmless, because the Raft log is replayed from the stored applied index.
 */

/** Keys at or above this one are reserved for the engine's own bookkeeping. */
export const reservedFrom = Uint8Array.of(0xff, 0xff, 0xff, 0xff);
/**
 * Compacting the empty range at this key forces a flush, for which LevelDB has no API. LevelDB begins every compaction
 * by writing its memtable to table files, and syncing them, the manifest and the directory. With an empty range, it has
 * nothing more to do.
 */
export const beyondAllKeys = new Uint8Array(64).fill(0xff);
const checkpointKey = Uint8Array.of(0xff, 0xff, 0xff, 0xff, 1);
const MARKER_PREFIX_BYTES = 5;
const markersFrom = Uint8Array.of(0xff, 0xff, 0xff, 0xff, 2);
/** The record that holds the encryption key table (key-table.ts). */
export const keyTableKey = Uint8Array.of(0xff, 0xff, 0xff, 0xff, 3);
const FORMAT_VERSION = 1;

export interface MarkerState {
  /** Every batch up to this one survives a power cut. */
  readonly checkpoint: number;
  /** The number of the last batch. */
  readonly sequence: number;
}

/** The key of the marker that shows that batch `sequence` was written. Big-endian, so that markers sort by number. */
export function markerKey(sequence: number): Uint8Array {
  const key = new Uint8Array(MARKER_PREFIX_BYTES + 8);
  key.set(markersFrom);
  const view = viewOf(key);
  view.setUint32(MARKER_PREFIX_BYTES, Math.floor(sequence / 2 ** 32));
  view.setUint32(MARKER_PREFIX_BYTES + 4, sequence >>> 0);
  return key;
}

/** The number of the batch that wrote a marker. Undefined for other keys. */
export function batchOf(key: Uint8Array): number | undefined {
  const isMarker = key.length === MARKER_PREFIX_BYTES + 8 && markersFrom.every((byte, i) => key[i] === byte);
  return isMarker ? sequenceOf(key) : undefined;
}

function sequenceOf(key: Uint8Array): number {
  const view = viewOf(key);
  return view.getUint32(MARKER_PREFIX_BYTES) * 2 ** 32 + view.getUint32(MARKER_PREFIX_BYTES + 4);
}

/**
 * Writes and syncs a checkpoint record, which says that all batches up to `sequence` are durable. Deletes the markers
 * of earlier batches.
 *
 * The marker of batch `sequence` is kept to detect data loss. That marker is in a table file, whereas the checkpoint
 * record goes to LevelDB's log. If a damaged manifest omits the table file, `readMarkers` finds a checkpoint without
 * its marker.
 */
export async function writeCheckpoint(database: LevelDatabase, from: number, sequence: number): Promise<void> {
  const value = new Uint8Array(12);
  setCounter(viewOf(value), 0, sequence);
  viewOf(value).setUint32(8, FORMAT_VERSION, true);
  const batch = database.batch();
  batch.put(checkpointKey, wrapValue(checkpointKey, value), views);
  for (let marker = from; marker < sequence; marker += 1) batch.del(markerKey(marker), views);
  await batch.write({ sync: true });
}

/** Checks the batches' markers for gaps. Damage is returned as a string, and an empty database as undefined. */
export async function readMarkers(database: LevelDatabase): Promise<MarkerState | string | undefined> {
  let checkpoint: number | undefined;
  const sequences: number[] = [];
  for await (const [key, stored] of pairs(database, reservedFrom)) {
    const value = unwrapValue(key, stored);
    if (value === undefined) return 'checksum mismatch in a marker';
    if (key[MARKER_PREFIX_BYTES - 1] === keyTableKey[MARKER_PREFIX_BYTES - 1]) continue;
    if (key.length > MARKER_PREFIX_BYTES) sequences.push(sequenceOf(key));
    else {
      checkpoint = getCounter(viewOf(value), 0);
      const version = viewOf(value).getUint32(8, true);
      if (version > FORMAT_VERSION) return `it has format ${version}; this version supports up to ${FORMAT_VERSION}`;
    }
  }
  if (checkpoint === undefined) {
    for await (const _ of pairs(database, new Uint8Array(0))) return 'it contains records but no checkpoint';
    return undefined;
  }
  if (checkpoint > 0 && !sequences.includes(checkpoint)) return `batch ${checkpoint}, the last checkpoint, was lost`;
  let sequence = checkpoint;
  for (const next of sequences) {
    // Skip markers up to the checkpoint. Older ones remain if a crash has undone their deletion.
    if (next <= checkpoint) continue;
    if (next !== sequence + 1) return `batch ${sequence + 1} was lost, but batch ${next} was not`;
    sequence = next;
  }
  return { checkpoint, sequence };
}

async function* pairs(database: LevelDatabase, from: Uint8Array): AsyncGenerator<readonly [Uint8Array, Uint8Array]> {
  const iterator = database.iterator({ gte: from, ...views });
  try {
    for (;;) {
      const found = await iterator.nextv(1_000);
      if (found.length === 0) return;
      yield* found;
    }
  } finally {
    await iterator.close();
  }
}
