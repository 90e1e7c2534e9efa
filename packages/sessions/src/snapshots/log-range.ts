/**
 * Encodes a range of the log for an incremental backup, framed like a snapshot (see `snapshot-items.ts`): a preamble,
 * one item for each entry, and a checksum trailer.
 */

import { viewOf } from '@holdfast/base';
import { type BatchCommand, decodeBatch, encodeArray, encodeBatch, operationCodes } from '@holdfast/protocol';
import type { LogIndex, Term } from '@holdfast/raft';
import type { HashBytes } from '../hash.ts';
import type { LogEntry } from '../types.ts';
import { damagedSnapshot, type Item, itemKinds, toChunks } from './snapshot-items.ts';
import { encodePreamble, preambles } from './snapshot-preamble.ts';
import { verifiedItems } from './verified-items.ts';

const ENTRY_HEAD_BYTES = 16;
/** Backups omit these commands. Omitting `set-version` is safe, because a range never spans a change of version. */
const leftOut: ReadonlySet<number> = new Set([
  operationCodes['allocate-member'],
  operationCodes['update-member'],
  operationCodes['set-version'],
]);

/**
 * @param slices consecutive applied entries; a configuration change has an empty payload
 * @param version the state machine version at which all of them were applied
 * @throws {RequestError} CORRUPT for an entry that is not a batch, UPGRADE_REQUIRED
 */
export function logRangeChunks(
  slices: AsyncIterable<readonly LogEntry[]>,
  version: number,
  hashBytes: HashBytes,
): AsyncIterable<Uint8Array> {
  async function* items(): AsyncGenerator<Item[]> {
    const preamble = encodePreamble(preambles.log, version);
    let hash = hashBytes(preamble, 0) >>> 0;
    yield [{ kind: itemKinds.preamble, parts: [preamble] }];
    for await (const slice of slices) {
      const entries = slice.map((entry): Item => ({ kind: itemKinds.entry, parts: entryParts(entry) }));
      for (const { parts } of entries) for (const part of parts) hash = hashBytes(part, hash) >>> 0;
      yield entries;
    }
    yield [{ kind: itemKinds.trailer, parts: [encodeArray([hash])] }];
  }
  return toChunks(items());
}

/**
 * The entries of a range. They are verified only once the iteration has ended without an error.
 * @param after the index of the entry that precedes the range
 * @throws {RequestError} CORRUPT, UPGRADE_REQUIRED
 */
export async function* readLogRange(
  chunks: AsyncIterable<Uint8Array>,
  after: LogIndex,
  hashBytes: HashBytes,
): AsyncGenerator<LogEntry> {
  let index = after;
  for await (const { kind, payload } of verifiedItems(preambles.log, chunks, hashBytes)) {
    if (kind !== itemKinds.entry) throw damagedSnapshot(`a log range contains unexpected items of kind ${kind}`);
    const entry = readEntry(payload);
    if (entry.index !== index + 1) throw damagedSnapshot(`entry ${entry.index} is out of order after entry ${index}`);
    index = entry.index;
    yield entry;
  }
}

/** f64 index, f64 term, and the batch without the commands in `leftOut`. */
function entryParts({ index, term, payload }: LogEntry): Uint8Array[] {
  const head = new Uint8Array(ENTRY_HEAD_BYTES);
  viewOf(head).setFloat64(0, index);
  viewOf(head).setFloat64(8, term);
  return payload.length === 0 ? [head] : [head, withoutLeftOut(payload)];
}

function withoutLeftOut(payload: Uint8Array): Uint8Array {
  const { header, commands } = decodeBatch(payload);
  const isKept = ({ operationCode }: BatchCommand) => !leftOut.has(operationCode);
  return commands.every(isKept) ? payload : encodeBatch(header, commands.filter(isKept));
}

function readEntry(item: Uint8Array): LogEntry {
  if (item.length < ENTRY_HEAD_BYTES) throw damagedSnapshot('an entry is too short');
  const index: LogIndex = viewOf(item).getFloat64(0);
  const term: Term = viewOf(item).getFloat64(8);
  // Copy the payload, so that its chunk can be freed.
  return { index, term, payload: item.slice(ENTRY_HEAD_BYTES) };
}
