/** Copies a running Redis into a cluster. */
export type { ImportOptions, ImportProgress, ImportReport } from './options.ts';
export { runImport } from './redis-import.ts';
export { parseSourceUrl } from './source/address.ts';
export type { ImportClient } from './target/client.ts';
