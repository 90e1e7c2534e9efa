/**
 * Lists the live table files in LevelDB's MANIFEST. Any others were left by an interrupted process. The MANIFEST is a
 * log of version edits (LevelDB's `log_format.md` and `version_edit.cc`).
 */
import { createReadStream } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { errnoOf } from '../../errors.ts';
import { FieldReader } from './level-fields.ts';
import { LevelLogReader, LOG_BLOCK_BYTES } from './level-log.ts';

const manifestName = /^MANIFEST-\d+/;
const BLOCKS_PER_READ = 8;

/** The field tags of a version edit. */
const tags = {
  comparator: 1,
  logNumber: 2,
  nextFile: 3,
  lastSequence: 4,
  compactPointer: 5,
  deletedTable: 6,
  newTable: 7,
  previousLogNumber: 9,
} as const;

/** A stored key ends with its type (0 for a deletion) and a sequence number. */
const KEY_TRAILER_BYTES = 8;

export interface TableFile {
  readonly number: number;
  readonly first: Uint8Array;
  readonly last: Uint8Array;
  /** Whether the table's first or last key is a deletion. */
  readonly hasDeletions: boolean;
}

/** The live tables, as far as the MANIFEST is readable. LevelDB itself reports a damaged MANIFEST. */
export async function tablesOf(directory: string): Promise<TableFile[]> {
  const tables = new Map<number, TableFile>();
  try {
    const [name] = manifestName.exec(await readFile(join(directory, 'CURRENT'), 'utf8')) ?? [];
    if (name !== undefined) await readRecords(join(directory, name), (change) => applyChange(tables, change));
  } catch (error) {
    if (errnoOf(error) !== 'ENOENT') throw error;
  }
  return [...tables.values()];
}

/** Visits the records before the first damaged one. It streams the file, which grows as long as LevelDB stays open. */
async function readRecords(path: string, visit: (record: Uint8Array) => void): Promise<void> {
  const reader = new LevelLogReader();
  for await (const blocks of createReadStream(path, { highWaterMark: BLOCKS_PER_READ * LOG_BLOCK_BYTES })) {
    for (const record of reader.read(blocks)) {
      if (record === undefined) return;
      visit(record);
    }
  }
}

function applyChange(tables: Map<number, TableFile>, change: Uint8Array): void {
  const fields = new FieldReader(change);
  while (fields.at < change.length) {
    switch (fields.number()) {
      case tags.comparator:
        fields.bytes();
        break;
      case tags.logNumber:
      case tags.nextFile:
      case tags.lastSequence:
      case tags.previousLogNumber:
        fields.number();
        break;
      case tags.compactPointer:
        fields.number();
        fields.bytes();
        break;
      case tags.deletedTable:
        fields.number();
        tables.delete(fields.number());
        break;
      case tags.newTable: {
        const [_level, number, _sizeBytes] = [fields.number(), fields.number(), fields.number()];
        const [first, last] = [fields.bytes(), fields.bytes()];
        tables.set(number, {
          number,
          first: first.subarray(0, -KEY_TRAILER_BYTES),
          last: last.subarray(0, -KEY_TRAILER_BYTES),
          hasDeletions: first.at(-KEY_TRAILER_BYTES) === 0 || last.at(-KEY_TRAILER_BYTES) === 0,
        });
        break;
      }
      default:
        return;
    }
  }
}
