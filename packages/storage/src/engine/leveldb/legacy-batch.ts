/**
 * Version 0.1.0 staged large batches in a file and copied them to LevelDB in parts. A progress record marks a copy that
 * was interrupted: u32 parts done, u64 file size, u32 last checksum. Each part is u32 size, u32 running checksum, and
 * operations of the form u32 key size, u32 value size, key, value.
 */
import { open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { ClassicLevel } from 'classic-level';
import { checksum, getCounter, viewOf } from '../../bytes/bytes.ts';
import type { EngineWrite } from '../engine.ts';
import { beyondAllKeys, markerKey } from '../engine-markers.ts';
import { unwrapValue } from '../engine-values.ts';
import { damaged } from '../level-failures.ts';

const FILE_NAME = 'BATCH';
const progressKey = markerKey(Number.MAX_SAFE_INTEGER);
const HEADER_BYTES = 8;
const DELETION = 0xffff_ffff;

/** Completes an interrupted batch. Safe to repeat after a crash. @throws {StorageError} `ENGINE_DAMAGED` */
export async function finishLegacyBatch(leveldb: ClassicLevel<Uint8Array, Uint8Array>): Promise<void> {
  const directory = leveldb.location;
  const stored = leveldb.getSync(progressKey);
  if (stored !== undefined) {
    const progress = unwrapValue(progressKey, stored);
    if (progress === undefined) throw damaged({ directory }, 'checksum mismatch in the pending batch record');
    for await (const part of remainingParts(directory, viewOf(progress))) await leveldb.batch(operationsOf(part));
    await leveldb.compactRange(beyondAllKeys, beyondAllKeys);
    await leveldb.del(progressKey, { sync: true });
    await leveldb.compactRange(beyondAllKeys, beyondAllKeys);
  }
  await rm(join(directory, FILE_NAME), { force: true });
}

async function* remainingParts(directory: string, progress: DataView): AsyncGenerator<Uint8Array> {
  const invalid = (at: number) => damaged({ directory }, `file ${FILE_NAME} is invalid at byte ${at}`);
  const sizeBytes = getCounter(progress, 4);
  const file = await open(join(directory, FILE_NAME), 'r');
  const read = async (at: number, length: number) => {
    if (at + length > sizeBytes) throw invalid(at);
    const { buffer, bytesRead } = await file.read(new Uint8Array(length), 0, length, at);
    if (bytesRead < length) throw invalid(at + bytesRead);
    return buffer;
  };
  try {
    let sum = 0;
    for (let at = 0, number = 0; at < sizeBytes; number += 1) {
      const header = viewOf(await read(at, HEADER_BYTES));
      const part = await read(at + HEADER_BYTES, header.getUint32(0, true));
      sum = checksum(part, sum);
      if (sum !== header.getUint32(4, true)) throw invalid(at);
      if (number >= progress.getUint32(0, true)) yield part;
      at += HEADER_BYTES + part.length;
    }
    if (sum !== progress.getUint32(12, true)) throw invalid(0);
  } finally {
    await file.close();
  }
}

function operationsOf(part: Uint8Array): EngineWrite[] {
  const view = viewOf(part);
  const operations: EngineWrite[] = [];
  for (let at = 0; at < part.length;) {
    const valueAt = at + HEADER_BYTES + view.getUint32(at, true);
    const valueBytes = view.getUint32(at + 4, true);
    const key = part.subarray(at + HEADER_BYTES, valueAt);
    const isDeletion = valueBytes === DELETION;
    at = isDeletion ? valueAt : valueAt + valueBytes;
    operations.push(isDeletion ? { type: 'del', key } : { type: 'put', key, value: part.subarray(valueAt, at) });
  }
  return operations;
}
