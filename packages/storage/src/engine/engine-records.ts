import { unpack } from '../envelope/compression.ts';
import { EncryptedRecords } from './encrypted-records.ts';
import type { EnginePair } from './engine.ts';
import { unwrapValue, wrapInScratch } from './engine-values.ts';
import { KeyTable } from './key-table.ts';
import type { LevelDatabase } from './level-port.ts';
import type { RecordFormat, RecordOptions } from './record-format.ts';

/**
 * @param isNew the database holds nothing
 * @throws {StorageError} `KEY_MISSING`, `ENGINE_DAMAGED`, `NEWER_VERSION`
 */
export async function openRecords(
  database: LevelDatabase,
  directory: string,
  { sealing }: RecordOptions,
  isNew: boolean,
): Promise<RecordFormat> {
  const keyTable = await KeyTable.open(database, directory, sealing?.keyring, isNew);
  if (keyTable === undefined || sealing === undefined) return new PlainRecords();
  return new EncryptedRecords(keyTable, sealing.secretParts ?? (() => []));
}

/** Stores keys unchanged, and values with a checksum. */
class PlainRecords implements RecordFormat {
  readonly keyTable = undefined;

  storedKey(key: Uint8Array): Uint8Array {
    return key;
  }

  encode(storedKey: Uint8Array, _key: Uint8Array, packed: readonly Uint8Array[]): Uint8Array {
    return wrapInScratch(storedKey, packed);
  }

  decode(storedKey: Uint8Array, stored: Uint8Array): EnginePair | string {
    const packed = unwrapValue(storedKey, stored);
    if (packed === undefined) return 'the checksum';
    try {
      return { key: storedKey, value: unpack(packed) };
    } catch (error) {
      if (error instanceof RangeError) return 'the compression';
      throw error;
    }
  }
}
