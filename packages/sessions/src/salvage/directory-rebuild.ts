/** Rebuilds a segment's lost directory (its row index) from its blocks, in which each session record states its length. */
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
import { unlessDamaged } from './unless-damaged.ts';

/** A directory follows its blocks on disk, so damage often hits the last blocks too. Up to this many are skipped. */
const LOST_BLOCKS_MAX = 2;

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
export function rebuildDirectory({ io, format }: RunSet, lastBlock: number): RebuiltDirectory | undefined {
  const read = (number: number) => (number < 0 ? undefined : unlessDamaged(() => io.read(number)));
  let end = lastBlock;
  while (end > lastBlock - LOST_BLOCKS_MAX && read(end - 1) === undefined) end -= 1;
  const blocks: Row[][] = [];
  for (let rows = rowsIn(read(end - 1)); rows !== undefined; rows = rowsIn(read(end - 1 - blocks.length))) {
    blocks.push(rows);
  }
  if (blocks.length === 0) return undefined;
  const builder = new DirectoryBuilder(format);
  for (const rows of blocks.reverse()) {
    builder.beginBlock(rows[0] as Row);
    for (const row of rows) builder.add(row, KEY_LENGTH_BYTES + row.end - row.keyAt);
  }
  return { directory: new Directory(builder.finish()), firstBlock: end - blocks.length, isTruncated: end < lastBlock };
}

/** Parses a block of session records. Undefined for anything else, such as a directory, which begins with two zero bytes. */
function rowsIn(block: Block | undefined): Row[] | undefined {
  if (block === undefined || block.bytes.length === 0) return undefined;
  const { bytes, view } = block;
  const rows: Row[] = [];
  for (let at = 0; at < bytes.length; ) {
    const keyAt = at + KEY_LENGTH_BYTES;
    if (keyAt > bytes.length || view.getUint16(at) === 0) return undefined;
    const valueAt = keyAt + view.getUint16(at);
    const head = valueAt + RECORD_HEAD_AT;
    if (head + LABELS_AT > bytes.length || bytes[head] !== RECORD_FORMAT) return undefined;
    const sizeBytes = view.getUint32(head + headAt.sizeBytes);
    // The four bytes before `head` hold the length of the session's metadata.
    at = head + view.getUint32(head - 4) + (hasOverflowRow({ sizeBytes }) ? 0 : sizeBytes);
    if (at > bytes.length) return undefined;
    rows.push(Object.assign(new Row(), { bytes, view, keyAt, valueAt, end: at, hash: hashIdAt(view, keyAt, valueAt) }));
  }
  return rows;
}
