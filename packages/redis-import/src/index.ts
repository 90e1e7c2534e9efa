/** Copies a running Redis into a cluster. */
export type { ImportClient } from './import-client.ts';
export { type ImportOptions, type ImportProgress, type ImportReport, RedisImport } from './redis-import.ts';
export { parseSourceUrl, type SourceAddress } from './source-address.ts';
