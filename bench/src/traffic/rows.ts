/** The workloads of the traffic benchmark. */
import type { SystemName, Traffic } from '../model.ts';

export const trafficSystems = [
  'holdfast',
  'proxy',
  'other',
  'redis',
  'etcd',
  'floor',
] as const satisfies readonly SystemName[];

export type Metric =
  'round trips' | 'median' | 'p99' | 'p99.9' | 'CPU' | 'total CPU' | 'throughput' | 'proxy CPU' | 'proxy memory';

export interface Row {
  readonly name: string;
  readonly group: string;
  /** In Markdown. */
  readonly title: string;
  readonly request: Traffic['request'] | 'realistic' | 'failover';
  readonly connections: number;
  /** Requests in flight at most. Default: one per connection. */
  readonly inFlight?: number;
  readonly pipeline?: number;
  /** Each request opens and authenticates a connection of its own. */
  readonly reconnects?: boolean;
  /** Default: a closed loop. */
  readonly perSecond?: number;
  readonly keys: number;
  readonly roundTripMs?: number;
  /** The share of the sessions that fits into `--session-memory`. Default: all. */
  readonly cachedShare?: number;
  /** Starts this clone with `--lease-reads`, but not the other, which may predate that option. */
  readonly hasLease?: boolean;
  /** Gives this clone a policy with `--touch-after 1%` for all keys. */
  readonly skipsRefreshes?: boolean;
  /** How Holdfast stores the sessions. Default: as they are. */
  readonly storage?: 'encrypted' | 'compressed';
  /** Needs only half the time, because it measures latency and not CPU time. */
  readonly isShort?: boolean;
  /** Runs without turns, because the tail depends on what the servers do periodically. */
  readonly isSustained?: boolean;
  readonly metrics: readonly Metric[];
}

const distant = {
  group: 'latency',
  connections: 32,
  perSecond: 200,
  keys: 2_000,
  roundTripMs: 20,
  isShort: true,
  metrics: ['round trips', 'p99'],
} as const;
const saturated = { group: 'cpu', connections: 64, keys: 10_000, metrics: ['CPU', 'throughput'] } as const;
const multiplexed = { connections: 1, inFlight: 256 } as const;
const cold = { group: 'cold', connections: 64, keys: 100_000, cachedShare: 0.4, metrics: ['CPU', 'p99'] } as const;
const stored = { ...saturated, ...multiplexed, group: 'storage', request: 'store' } as const;
const lone = {
  group: 'lease',
  request: 'GET',
  connections: 1,
  keys: 10_000,
  isShort: true,
  metrics: ['median'],
} as const;
const failover = { group: 'lease', request: 'failover', connections: 1, keys: 1, metrics: ['median'] } as const;
const proxied = {
  ...saturated,
  group: 'proxy',
  request: 'GET',
  metrics: ['CPU', 'proxy CPU', 'total CPU', 'throughput'],
} as const;

const pages = {
  group: 'pages',
  connections: 64,
  perSecond: 200,
  keys: 10_001,
  metrics: ['total CPU', 'median', 'p99'],
} as const;
/** As node-redis, ioredis, Lettuce and StackExchange.Redis send the requests of one process. */
const shared = { connections: 1, inFlight: 64 } as const;
const skipping = { ...pages, skipsRefreshes: true } as const;

/** Consecutive rows that need the same servers share them. */
export const rows: readonly Row[] = [
  { ...distant, name: 'get', title: '`GET`', request: 'GET' },
  { ...distant, name: 'set', title: '`SET`', request: 'SET' },
  { ...distant, name: 'expire', title: '`EXPIRE`', request: 'EXPIRE' },
  { ...distant, name: 'getex', title: '`GETEX`', request: 'GETEX' },
  { ...distant, name: 'hset', title: '`HSET`', request: 'HSET' },
  { ...distant, name: 'store', title: 'native `store`', request: 'store' },
  { ...distant, name: 'save', title: 'native `save`', request: 'save' },
  { ...saturated, name: 'set-64', title: '`SET`, 64 connections', request: 'SET' },
  { ...saturated, name: 'expire-64', title: '`EXPIRE`, 64 connections', request: 'EXPIRE' },
  { ...saturated, name: 'get-64', title: '`GET`, 64 connections', request: 'GET' },
  { ...saturated, name: 'get-pipelined', title: '`GET`, pipelines of 16', request: 'GET', pipeline: 16 },
  { ...saturated, ...multiplexed, name: 'store-256', title: 'native `store`, 256 in flight', request: 'store' },
  { ...saturated, ...multiplexed, name: 'get-256', title: 'native `get`, 256 in flight', request: 'get' },
  {
    name: 'realistic',
    group: 'cpu',
    title: 'realistic workload',
    request: 'realistic',
    connections: 1,
    inFlight: 16_384,
    perSecond: 4_000,
    keys: 20_000,
    metrics: ['CPU', 'median', 'p99'],
  },
  { ...lone, name: 'get-1', title: 'lone `GET`' },
  { ...failover, name: 'failover', title: 'failover' },
  { ...lone, name: 'get-lease', title: 'lone `GET`, `--lease-reads`', hasLease: true },
  { ...cold, name: 'get-cold', title: '`GET`, 40% in memory', request: 'GET' },
  { ...cold, ...multiplexed, name: 'get-256-cold', title: 'native `get`, 40% in memory', request: 'get' },
  { ...stored, name: 'store-encrypted', title: 'native `store`, encrypted', storage: 'encrypted' },
  { ...stored, name: 'store-compressed', title: 'native `store`, always compressed', storage: 'compressed' },
  { ...proxied, name: 'proxy-set', title: '`SET`, 64 connections', request: 'SET' },
  { ...proxied, name: 'proxy-hset', title: '`HSET`, 64 connections', request: 'HSET' },
  { ...proxied, name: 'proxy-expire', title: '`EXPIRE`, 64 connections', request: 'EXPIRE' },
  { ...proxied, name: 'proxy-get', title: '`GET`, 64 connections' },
  { ...proxied, name: 'proxy-pipelined', title: '`GET`, pipelines of 16', pipeline: 16 },
  { ...proxied, ...shared, name: 'shared-set', title: '`SET`, 64 callers on one connection', request: 'SET' },
  { ...proxied, ...shared, name: 'shared-get', title: '`GET`, 64 callers on one connection' },
  { ...lone, name: 'proxy-get-1', group: 'proxy', title: 'lone `GET`' },
  { ...proxied, name: 'proxy-1000', title: '`GET`, 1,000 connections', connections: 1_000, metrics: ['proxy memory'] },
  {
    ...proxied,
    name: 'proxy-connect',
    title: 'connect, `AUTH`, `GET`',
    connections: 16,
    reconnects: true,
    metrics: ['throughput'],
  },
  {
    ...proxied,
    name: 'proxy-1500',
    title: '`GET` and `SET`, 1,500 a second',
    request: 'GET+SET',
    perSecond: 1_500,
    keys: 100_000,
    isSustained: true,
    metrics: ['CPU', 'proxy CPU', 'total CPU', 'median', 'p99', 'p99.9', 'proxy memory'],
  },
  { ...pages, name: 'page-expire', title: '`GET`, `EXPIRE`; no policy', request: 'PAGE EXPIRE' },
  { ...pages, name: 'page-set', title: '`GET`, `SET`; no policy', request: 'PAGE SET' },
  { ...skipping, name: 'skip-expire', title: '`GET`, `EXPIRE`; `--touch-after`', request: 'PAGE EXPIRE' },
  { ...skipping, name: 'skip-set', title: '`GET`, `SET`; `--touch-after`', request: 'PAGE SET' },
  { ...skipping, name: 'skip-none', title: '`GET`, a change; `--touch-after`', request: 'PAGE CHANGE' },
  {
    ...pages,
    ...shared,
    name: 'shared-page',
    title: '`GET`, `EXPIRE`; one connection; no policy',
    request: 'PAGE EXPIRE',
  },
  {
    ...skipping,
    ...shared,
    name: 'shared-skip',
    title: '`GET`, `EXPIRE`; one connection; `--touch-after`',
    request: 'PAGE EXPIRE',
  },
];

/** Whether the row's clones run with a proxy and a token. */
export function isProxied({ group }: Row): boolean {
  return group === 'proxy' || group === 'pages';
}

export function isHoldfast(system: SystemName): boolean {
  return system === 'holdfast' || system === 'proxy' || system === 'other';
}

/** Whether the system has an equivalent of the row's workload. */
export function appliesTo(
  { request, pipeline, cachedShare, hasLease, storage, group, skipsRefreshes, connections }: Row,
  system: SystemName,
): boolean {
  if (group === 'pages') {
    // On a shared connection, the `WAIT` that Redis gets after each write would hold up all other callers.
    const hasPeers = !skipsRefreshes && connections > 1;
    return system === 'proxy' || system === 'other' || (hasPeers && (system === 'redis' || system === 'etcd'));
  }
  if (group === 'proxy' || system === 'proxy') return group === 'proxy' && isHoldfast(system);
  if (isHoldfast(system)) return true;
  if (request === 'realistic' || request === 'failover' || request === 'save' || storage) return false;
  if (system === 'redis') return true;
  if (cachedShare !== undefined || hasLease === true) return false;
  if (request === 'SET' || request === 'GET') return system === 'floor' || pipeline === undefined;
  return system === 'etcd' && (request === 'store' || request === 'get');
}
