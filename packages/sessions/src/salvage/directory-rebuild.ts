/** Rebuilds a segment's lost directory (its row index) from its blocks, in which each row states its length. */
import {
  type Block,
  Directory,
  DirectoryBuilder,
  hashIdAt,
  KEY_LENGTH_BYTES,
  Row,
  type RunSet,
} from '@holdfast/tables';
import { hasOverflowRow, headAt, LABELS_AT, RECORD_FORMAT } from '../records/record-codec.ts';
import { RECORD_HEAD_AT } from '../records/stored-record.ts';
import { ID_LENGTH_BYTES, userIndexAt } from '../records/user-indexes.ts';
import { unlessDamaged } from './unless-damaged.ts';

/** A directory follows its blocks on disk, so damage often hits the last blocks too. Up to this many are skipped. */
const LOST_BLOCKS_MAX = 2;

/** Finds the end of a row's value. Undefined if the bytes cannot be a value of the table. */
export type ValueEnd = (block: Block, valueAt: number) => number | undefined;

interface RebuiltDirectory {
  readonly directory: Directory;
  readonly firstBlock: number;
  /** The last blocks of the segment are lost too. */
  readonly isTruncated: boolean;
}

/**
 * Reads backwards from the lost directory to find the segment's blocks. It stops at another segment's directory, or at
 * a deleted or damaged block.
 * @param lastBlock the block number of the lost directory
 */
export function rebuildDirectory(
  { io, format }: RunSet,
  lastBlock: number,
  valueEnd: ValueEnd,
): RebuiltDirectory | undefined {
  const read = (number: number) => (number < 0 ? undefined : unlessDamaged(() => io.read(number)));
  let end = lastBlock;
  while (end > lastBlock - LOST_BLOCKS_MAX && read(end - 1) === undefined) end -= 1;
  const blocks: Row[][] = [];
  const previous = () => rowsIn(read(end - 1 - blocks.length), valueEnd);
  for (let rows = previous(); rows !== undefined; rows = previous()) blocks.push(rows);
  if (blocks.length === 0) return undefined;
  const builder = new DirectoryBuilder(format);
  for (const rows of blocks.reverse()) {
    builder.beginBlock(rows[0] as Row);
    for (const row of rows) builder.add(row, KEY_LENGTH_BYTES + row.end - row.keyAt);
  }
  return { directory: new Directory(builder.finish()), firstBlock: end - blocks.length, isTruncated: end < lastBlock };
}

/** Parses a block of rows. Undefined for anything else, such as a directory, which begins with two zero bytes. */
function rowsIn(block: Block | undefined, valueEnd: ValueEnd): Row[] | undefined {
  if (block === undefined || block.bytes.length === 0) return undefined;
  const { bytes, view } = block;
  const rows: Row[] = [];
  for (let at = 0; at < bytes.length;) {
    const keyAt = at + KEY_LENGTH_BYTES;
    if (keyAt > bytes.length || view.getUint16(at) === 0) return undefined;
    const valueAt = keyAt + view.getUint16(at);
    at = valueEnd(block, valueAt) ?? Number.POSITIVE_INFINITY;
    if (at > bytes.length) return undefined;
    rows.push(Object.assign(new Row(), { bytes, view, keyAt, valueAt, end: at, hash: hashIdAt(view, keyAt, valueAt) }));
  }
  return rows;
}

export const sessionEnd: ValueEnd = ({ bytes, view }, valueAt) => {
  const head = valueAt + RECORD_HEAD_AT;
  if (head + LABELS_AT > bytes.length || bytes[head] !== RECORD_FORMAT) return undefined;
  const sizeBytes = view.getUint32(head + headAt.sizeBytes);
  // The four bytes before `head` hold the length of the session's metadata.
  return head + view.getUint32(head - 4) + (hasOverflowRow({ sizeBytes }) ? 0 : sizeBytes);
};

export const userIndexEnd: ValueEnd = ({ bytes, view }, valueAt) => {
  let at = valueAt + userIndexAt.ids;
  if (at > bytes.length) return undefined;
  for (let left = view.getUint16(valueAt + userIndexAt.count); left > 0; left -= 1) {
    if (at + ID_LENGTH_BYTES > bytes.length) return undefined;
    at += ID_LENGTH_BYTES + view.getUint16(at);
  }
  return at;
};
