/** A Redis proxy: the Redis front end of a node, in a process of its own, over the native client. */

export type { ProxyPlatform, ProxySettings } from './context.ts';
export { RedisProxy } from './redis-proxy.ts';
export { type ProxyConfig, type RunningProxy, startProxy } from './start-proxy.ts';
