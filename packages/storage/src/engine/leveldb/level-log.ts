/** LevelDB's format of logs (its `log_format.md`), which its write-ahead log and its MANIFEST share. */
import { viewOf } from '../../bytes/bytes.ts';
import { maskedChecksum } from './level-fields.ts';

export const LOG_BLOCK_BYTES = 32_768;
/** A fragment's header: checksum (u32) of the kind and data, data length (u16), kind (u8). */
const HEADER_BYTES = 7;
const LENGTH_AT = 4;
const KIND_AT = 6;
/** A record is stored whole, or split into fragments at block boundaries. */
const kinds = { whole: 1, first: 2, last: 4 } as const;

export class LevelLogReader {
  #fragments: Uint8Array[] = [];

  /**
   * Yields each record that ends within `blocks`. At a damaged record, it yields undefined and skips to the next block.
   * @param blocks the next bytes of the file: whole blocks, except at the end of the file
   */
  *read(blocks: Uint8Array): Generator<Uint8Array | undefined> {
    const view = viewOf(blocks);
    for (let at = 0; at + HEADER_BYTES <= blocks.length;) {
      const blockEnd = at + LOG_BLOCK_BYTES - (at % LOG_BLOCK_BYTES);
      if (blockEnd - at < HEADER_BYTES) {
        at = blockEnd;
        continue;
      }
      const end = at + HEADER_BYTES + view.getUint16(at + LENGTH_AT, true);
      if (end > blocks.length || maskedChecksum(blocks.subarray(at + KIND_AT, end)) !== view.getUint32(at, true)) {
        this.#fragments = [];
        at = blockEnd;
        yield undefined;
        continue;
      }
      const kind = view.getUint8(at + KIND_AT);
      const fragment = blocks.subarray(at + HEADER_BYTES, end);
      at = end;
      if (kind === kinds.whole || kind === kinds.first) this.#fragments = [];
      else if (this.#fragments.length === 0) continue;
      this.#fragments.push(fragment);
      if (kind === kinds.whole || kind === kinds.last) yield Buffer.concat(this.#fragments.splice(0));
    }
  }
}

export function* intactLogRecords(file: Uint8Array): Generator<Uint8Array> {
  for (const record of new LevelLogReader().read(file)) if (record !== undefined) yield record;
}
