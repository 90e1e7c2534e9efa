/** Words the parent, its client processes and the report share. */

/** `proxy` is Holdfast behind `holdfast proxy`, `other` the Holdfast of another clone, and `floor` a bare Node.js cluster. */
export type SystemName = 'holdfast' | 'proxy' | 'other' | 'redis' | 'etcd' | 'floor';

/** The client side of one system, through its own library. */
export interface Driver {
  /** Resolves once the system acknowledged the write as durably as it was set up to. */
  store(id: string, value: Uint8Array, user: string): Promise<unknown>;
  /** Resolves with the value; rejects when there is none. */
  get(id: string): Promise<unknown>;
  close(): Promise<void>;
}

/** Sent to a client process. */
export type Order =
  | { readonly type: 'load-visitors'; readonly address: string; readonly keys: number; readonly inFlight: number }
  | ({ readonly type: 'run-visitors' } & Arrivals)
  | { readonly type: 'prepare-traffic'; readonly traffic: Traffic }
  | ({ readonly type: 'run-traffic' } & Arrivals)
  | { readonly type: 'close' };

/** `GET+SET` alternates between the two. */
export type RedisCommand = 'SET' | 'GET' | 'EXPIRE' | 'GETEX' | 'HSET' | 'GET+SET';
/**
 * What a web request sends: a GET, and then a write. `CHANGE` always stores new bytes. The others do so once in ten
 * times, and otherwise send an EXPIRE, or a SET of the same bytes.
 */
export type Page = 'PAGE EXPIRE' | 'PAGE SET' | 'PAGE CHANGE';
export type NativeOperation = 'store' | 'get' | 'save';

/** One kind of request on random keys. */
export interface Traffic {
  readonly system: SystemName;
  readonly request: RedisCommand | Page | NativeOperation;
  /** Connections are spread over them. */
  readonly addresses: readonly string[];
  readonly connections: number;
  /** Several requests are in flight on one connection. */
  readonly isShared?: boolean;
  /** Redis commands that are sent at once. */
  readonly pipeline: number;
  readonly keys: number;
  readonly valueBytes: number;
  /** Sent with `AUTH` on each Redis connection. */
  readonly password?: string | undefined;
  /** Each Redis request opens a connection of its own. */
  readonly reconnects?: boolean | undefined;
}

export interface Arrivals {
  /** Undefined: as fast as `inFlightMax` allows. */
  readonly perSecond: number | undefined;
  readonly seconds: number;
  readonly inFlightMax: number;
  /** With a seed, the intervals are exponentially distributed, as between independent users. Otherwise they are equal. */
  readonly seed?: number;
}

/** What one client process measured. */
export interface RunReport {
  readonly operations: number;
  readonly errors: number;
  readonly firstError: string | undefined;
  /** CPU time of the client process within the window. */
  readonly cpuUs: number;
  /** Bucket counts of the latency histogram. */
  readonly buckets: readonly number[];
}

export type ClientResponse =
  { readonly type: 'done'; readonly report?: RunReport } | { readonly type: 'failed'; readonly message: string };

/** One line of the result table. */
export interface Measurement {
  readonly system: SystemName;
  readonly mode: 'pipelined' | 'separate' | 'open-loop';
  /** The name of a row. */
  readonly workload: string;
  /** Operations in flight over all clients; in an open loop, their limit. */
  readonly inFlight: number;
  readonly seconds: number;
  readonly operationsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly p999Ms: number;
  readonly maxMs: number;
  readonly errors: number;
  readonly firstError: string | undefined;
  /** CPU of all server processes, per operation. */
  readonly serverCpuUs: number;
  /** CPU of the proxy, per operation. It is not a part of `serverCpuUs`. */
  readonly proxyCpuUs?: number;
  /** Resident memory of the proxy at the end. */
  readonly proxyBytes?: number;
  /** CPU of the client process or processes, per operation. */
  readonly clientCpuUs: number;
}
