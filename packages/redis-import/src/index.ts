/** Copies a running Redis into a cluster, and back. */
export { checkSource, type SourceCheck } from './check/check-source.ts';
export type { ClusterClient } from './cluster-client.ts';
export type { ExportOptions, ExportReport } from './export/options.ts';
export { runExport } from './export/redis-export.ts';
export { type MemberPage, SessionReader } from './export/session-reader.ts';
export type { NotedKeys } from './key-notes.ts';
export type { MigrationOptions, MigrationProgress } from './migration.ts';
export type { ImportOptions, ImportReport } from './options.ts';
export { parseRedisUrl } from './redis/address.ts';
export { runImport } from './redis-import.ts';
export { scopeOf } from './scope.ts';
