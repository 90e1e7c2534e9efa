/** Sorted tables with a write-back cache, stored as blocks in a key-value engine. Start reading at `table.ts`. */

export { type Block, BlockIo, type BlockOptions, closed } from './blocks/block-io.ts';
export { Directory, DirectoryBuilder, entryBytes } from './blocks/directory.ts';
export { bitmapKey, KEY_PREFIX_BYTES, newKey, numberedKey, rootKey } from './blocks/keys.ts';
export { type EncodedState, Manifest, type Root, readRoot } from './blocks/manifest.ts';
export { noKey, Row } from './blocks/row.ts';
export { RunCursor } from './blocks/run-cursor.ts';
export { Run, RunSet } from './blocks/run-set.ts';
export { isSet, KEY_LENGTH_BYTES, Segment, type SegmentView } from './blocks/segment.ts';
export { SparseRunSet } from './blocks/sparse-run-set.ts';
export { pointToEntry } from './change-cursor.ts';
export { marks } from './memory/entries.ts';
export { END_OF_GROUP, NEVER } from './memory/expiry-bounds.ts';
export type { Address } from './memory/heap.ts';
export { finish, hashIdAt, mix, murmur3, scramble } from './murmur3.ts';
export { Pacer, type Rest } from './pacer.ts';
export { type Key, keyOf, type StoredTable, Table } from './table.ts';
export { TableCaches } from './table-caches.ts';
export { checkedOverflow, overflowBytesOf, type TableFormat } from './table-parts.ts';
export { type ScanPosition, TableView } from './table-view.ts';
export { writeChanges } from './write-changes.ts';
