/** The Redis listener of a node. */

export { readCertificates, readPrivateKey } from '@holdfast/frontend';
export { LocalAccess } from './access/local-access.ts';
export type { ClusterMode, Health, OtherListener, RedisBackend } from './backend.ts';
export { CacheKeeper } from './caches/cache-keeper.ts';
export { SharedState } from './cluster/shared-state.ts';
export { infoText } from './commands/server-info.ts';
export type { ServerContext } from './connection/client-session.ts';
export type { ExecutionEnvironment } from './execution/keyspace.ts';
export { redisExecutor } from './execution/leader.ts';
export { limitRedisMemory } from './memory-limits.ts';
export type { Publication } from './messages/channels.ts';
export type { NumberedPublication } from './messages/message-backlog.ts';
export { ProxyService } from './proxies/proxy-service.ts';
export { RedisListener } from './redis-listener.ts';
export { isMasterName, MasterNames } from './sentinel/master-names.ts';
export { SentinelListener } from './sentinel/sentinel-listener.ts';
export type { Topology } from './sentinel/topology.ts';
export { serverContext } from './server-context.ts';
export { type CacheSettings, checkPlaintext, type RedisSettings } from './settings.ts';
export type { Statistics } from './statistics.ts';
export { databaseOf } from './values/ids.ts';
