/** A Redis proxy. It runs a node's Redis front end as a separate process, and reaches the cluster as a Holdfast client. */

export type { ProxyPlatform, ProxySettings } from './context.ts';
export { RedisProxy } from './redis-proxy.ts';
export { type ProxyConfig, type RunningProxy, startProxy } from './start-proxy.ts';
