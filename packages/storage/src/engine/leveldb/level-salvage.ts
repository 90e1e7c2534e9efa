/**
 * Copies the readable records of a damaged LevelDB directory into a new one. It reads the files itself: LevelDB would
 * change them, can crash on a damaged table, and does not open without a sound MANIFEST.
 */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { viewOf } from '../../bytes/bytes.ts';
import { errnoOf } from '../../errors.ts';
import { isBlockKey } from '../block-keys.ts';
import { batchOf, keyTableKey, reservedFrom, writeCheckpoint } from '../engine-markers.ts';
import { lastEpochIn } from '../key-table.ts';
import { translateWrite } from '../level-failures.ts';
import { views } from '../level-port.ts';
import { DiskDatabase } from './disk-database.ts';
import { FieldReader } from './level-fields.ts';
import { intactLogRecords } from './level-log.ts';
import { intactTableEntries } from './level-tables.ts';
import { readMetadataCopy } from './metadata-copy.ts';

/** A key in a table ends with a u64 of its sequence number and, in the lowest byte, its type. */
const KEY_TRAILER_BYTES = 8;
/** A batch in a log begins with a u64 sequence number and a u32 count. */
const BATCH_HEADER_BYTES = 12;
const PUT = 1;

interface Put {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly sequence: number;
}

/**
 * Copies the newest readable value of each key, without changing `source`. Deletions are ignored: if the state
 * machine's last checkpoint is unreadable, the previous one may still need the deleted values.
 * @param rootKey the key whose write commits a checkpoint. Of the records written after its last readable write, only
 *   data blocks (immutable groups of stored entries) and the encryption key table are copied.
 * @throws {StorageError} if the source cannot be listed or the copy cannot be written
 */
export async function copyReadableRecords(source: string, target: string, rootKey: Uint8Array): Promise<void> {
  const database = await DiskDatabase.open(target, setImmediate);
  const sequences = new Map<string, number>();
  const write = async (puts: readonly Put[]): Promise<void> => {
    const batch = database.batch();
    for (const { key, value, sequence } of puts) {
      const name = Buffer.from(key).toString('latin1');
      if ((sequences.get(name) ?? -1) >= sequence) continue;
      sequences.set(name, sequence);
      batch.put(key, value, views);
    }
    await batch.write();
  };
  try {
    const metadata: Put[] = [];
    for (const name of (await readdir(source)).sort()) {
      const puts = await putsIn(source, name);
      await write(puts.filter(({ key }) => isBlockKey(key)));
      for (const put of puts) if (!isBlockKey(put.key)) metadata.push({ ...put, value: new Uint8Array(put.value) });
    }
    const copy = (await readMetadataCopy(source)).map((pair) => ({ ...pair, sequence: 0 }));
    await write([...newestCheckpoint(metadata, copy, rootKey), ...newestKeyTable([...metadata, ...copy])]);
    await writeCheckpoint(database, 0, 0);
  } catch (error) {
    throw translateWrite({ directory: target }, error);
  } finally {
    await database.close();
  }
}

/**
 * The last checkpoint's records other than data blocks. They come from LevelDB's files (`metadata`) or from the
 * redundant METADATA file (`copy`), whichever is newer.
 */
function newestCheckpoint(metadata: readonly Put[], copy: readonly Put[], rootKey: Uint8Array): Put[] {
  const isRoot = ({ key }: Put) => Buffer.compare(key, rootKey) === 0;
  const committed = metadata.reduce((last, put) => (isRoot(put) ? Math.max(last, put.sequence) : last), -1);
  const batchesOf = (puts: readonly Put[]) => puts.flatMap(({ key }) => batchOf(key) ?? []).sort((a, b) => a - b);
  // Find the number of the batch that last wrote `rootKey`. That batch ends with a marker record that holds its number,
  // so use the first marker after that write.
  const [rootBatch = 0] = committed < 0 ? [] : batchesOf(metadata.filter(({ sequence }) => sequence > committed));
  const usesCopy = copy.some(isRoot) && (batchesOf(copy).at(-1) ?? 0) >= rootBatch;
  const puts = usesCopy ? copy : metadata.filter(({ sequence }) => sequence <= committed);
  return puts.filter(({ key }) => Buffer.compare(key, reservedFrom) < 0);
}

function newestKeyTable(puts: readonly Put[]): Put[] {
  const keyTables = puts.filter(({ key }) => Buffer.compare(key, keyTableKey) === 0);
  return keyTables.sort((a, b) => lastEpochIn(a.value) - lastEpochIn(b.value) || a.sequence - b.sequence).slice(-1);
}

async function putsIn(directory: string, name: string): Promise<Put[]> {
  if (!/^\d+\.(ldb|log)$/.test(name)) return [];
  const file = await readFile(join(directory, name)).catch((error: unknown) => {
    // A bad sector. Any other failure, such as a missing permission, must not be mistaken for damage.
    if (errnoOf(error) === 'EIO') return new Uint8Array(0);
    throw error;
  });
  return name.endsWith('.ldb') ? [...putsInTable(file)] : [...intactLogRecords(file)].flatMap(putsInBatch);
}

function* putsInTable(table: Uint8Array): Generator<Put> {
  for (const { key, value } of intactTableEntries(table)) {
    const end = key.length - KEY_TRAILER_BYTES;
    if (key[end] !== PUT) continue;
    yield { key: key.subarray(0, end), value, sequence: Number(viewOf(key).getBigUint64(end, true) >> 8n) };
  }
}

function putsInBatch(batch: Uint8Array): Put[] {
  const puts: Put[] = [];
  const fields = new FieldReader(batch, BATCH_HEADER_BYTES);
  for (let sequence = Number(viewOf(batch).getBigUint64(0, true)); fields.at < batch.length; sequence += 1) {
    const [type, key] = [fields.number(), new Uint8Array(fields.bytes())];
    if (type === PUT) puts.push({ key, value: fields.bytes(), sequence });
  }
  return puts;
}
