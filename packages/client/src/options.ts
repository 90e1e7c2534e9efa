import { CREDENTIALS_MAX, checkReason, type Extensions, invalid, type RelayedSender } from '@holdfast/protocol';
import type { Host } from '@holdfast/transport';
import { nodeAddresses } from './failover/node-addresses.ts';
import { NodeList } from './failover/node-list.ts';
import { type Environment, environmentOption, systemEnvironment } from './runtime/environment.ts';

type Credentials = string | Uint8Array | readonly (string | Uint8Array)[];

export interface ClientOptions {
  /**
   * One or more node addresses (`host:port` or multiaddr), as an array or a comma-separated string. The other nodes
   * are discovered automatically. The default port is 7400.
   */
  readonly nodes: string | readonly string[];
  /**
   * Use the nearest of `nodes`, and return to it after a fault. Among equally near ones, prefer one on loopback, or else
   * pick one at random, so that many clients spread their reads. Default false: try `nodes` in the given order.
   */
  readonly spread?: boolean | undefined;
  /** Default request timeout in milliseconds. Default 5,000, or more if the nodes have a longer `--election-timeout`. */
  readonly timeoutMs?: number | undefined;
  /**
   * A token or the root secret. Whitespace around a string is ignored. During a rotation, pass the old and the new
   * value as an array, or pass a function, which is called for each new connection.
   */
  readonly token?: Credentials | (() => Credentials) | undefined;
  /** The expected cluster id. By default the client is pinned to the first cluster it connects to. */
  readonly clusterId?: string | undefined;
  /** Maximum number of requests in flight per node; further requests are queued. Default 1,024. */
  readonly inFlightMax?: number | undefined;
  /** When connected to a follower, send writes directly to the leader over a second connection. Default true. */
  readonly leaderWrites?: boolean | undefined;
  /**
   * Let the process exit without `close` while no request is pending and no watch is being read. Has no effect with
   * `host`. Default false.
   */
  readonly allowExitOnIdle?: boolean | undefined;
  /**
   * The network endpoint that opens the client's connections. `close` leaves it open. By default the client creates its
   * own.
   */
  readonly host?: Host | undefined;
}

/** Options of one request. */
export interface RequestOptions {
  /** Timeout in milliseconds. Default: the client's `timeoutMs`. */
  readonly timeoutMs?: number | undefined;
  /** Aborts the request. A request that was already sent may still be applied. */
  readonly signal?: AbortSignal | undefined;
  /**
   * The id from an `OUTCOME_UNKNOWN` failure, to retry that write without applying it twice. Fails with CLIENT_EXPIRED
   * or RESULT_DROPPED if the result is gone, for example after 1,023 later writes, or 1 MiB of `take` and transaction
   * results.
   */
  readonly requestId?: string | undefined;
  /** Why this write ends sessions, for the history and the events: up to 100 bytes of printable text. */
  readonly reason?: string | undefined;
}

/**
 * The key of the option that marks a Redis proxy's client, and holds the proxy's handshake extensions. It is not part
 * of the public API. Such a client does not order requests, because its many callers each keep their own order.
 */
export const proxyOption = Symbol('proxy');

/** The key of the option that names an operator's tool, whose deletions nodes audit. It is not part of the public API. */
export const toolOption = Symbol('tool');

/** The key of the option that names the clients of a proxy's write. It is not part of the public API. */
export const senderOption = Symbol('sender');

export interface RelayOptions extends RequestOptions {
  readonly [senderOption]?: RelayedSender;
}

/** The key of the option that holds a `NodeList` shared with other clients. It is not part of the public API. */
export const nodeListOption = Symbol('node list');

export interface Settings {
  readonly proxy?: Extensions | undefined;
  readonly tool?: string | undefined;
  readonly environment: Environment;
  readonly nodes: NodeList;
  readonly timeoutMs: number | undefined;
  /** The credentials for the next connection. */
  readonly token: () => readonly Uint8Array[];
  readonly inFlightMax: number;
  readonly leaderWrites: boolean;
  /**
   * How many requests may queue beyond `inFlightMax`. `openBytesMax` limits the total size of queued and in-flight
   * requests.
   */
  readonly waitingMax: number;
  readonly openBytesMax: number;
}

/** @throws {RequestError} VALIDATION */
export function settingsOf(options: ClientOptions): Settings {
  const given: Partial<ClientOptions> & {
    [environmentOption]?: Environment;
    [proxyOption]?: Extensions;
    [toolOption]?: string;
    [nodeListOption]?: NodeList;
  } = Object(options);
  const { timeoutMs, token, inFlightMax = 1_024, leaderWrites = true } = given;
  const nodes = nodeAddresses(given.nodes);
  if (!Number.isSafeInteger(inFlightMax) || inFlightMax < 1) {
    throw invalid(`inFlightMax is ${inFlightMax}`, 'use an integer of at least 1');
  }
  if (timeoutMs !== undefined) checkTimeout(timeoutMs);
  const environment = given[environmentOption] ?? systemEnvironment();
  return {
    environment,
    proxy: given[proxyOption],
    tool: given[toolOption],
    nodes: given[nodeListOption] ?? new NodeList(nodes, given.spread === true ? environment.random : undefined),
    timeoutMs,
    token: credentialSource(token),
    inFlightMax,
    leaderWrites,
    waitingMax: 65_536,
    openBytesMax: 256 * 1_048_576,
  };
}

/** @throws {RequestError} VALIDATION */
export function checkOptions(options: RequestOptions): void {
  if (typeof options !== 'object' || options === null || Symbol.iterator in options || options instanceof Date)
    throw invalid('a value was given in place of the options', 'pass an object, such as { ttlMs: 60000 }');
  const { timeoutMs, signal, reason } = options;
  if (reason !== undefined) checkReason(reason);
  if (timeoutMs !== undefined) checkTimeout(timeoutMs);
  checkSignal(signal);
}

function credentialSource(token: ClientOptions['token']): Settings['token'] {
  if (typeof token === 'function') return () => credentialsOf(token());
  const fixed = token === undefined ? [] : credentialsOf(token);
  return () => fixed;
}

function credentialsOf(given: Credentials): Uint8Array[] {
  const list: readonly unknown[] = Array.isArray(given) ? given : [given];
  if (list.length >= 1 && list.length <= CREDENTIALS_MAX) return list.map(tokenBytes);
  throw invalid(`${list.length} tokens were specified`, 'pass one token, or the old and the new one during a rotation');
}

function tokenBytes(token: unknown): Uint8Array {
  const bytes = typeof token === 'string' ? Buffer.from(token.trim()) : token;
  if (bytes instanceof Uint8Array && bytes.length > 0) return bytes;
  // The message must not reveal the token.
  const isEmpty = bytes instanceof Uint8Array;
  const problem = isEmpty ? 'the token is empty' : 'the token must be a string or a Uint8Array';
  throw invalid(problem, 'pass an access token or the root secret, or omit the token option');
}

function checkTimeout(timeoutMs: number): void {
  if (timeoutMs > 0 && Number.isFinite(timeoutMs)) return;
  throw invalid(`the timeout is ${timeoutMs} ms`, 'use a positive number of milliseconds');
}

/** @throws {RequestError} VALIDATION if `signal` is not an AbortSignal */
export function checkSignal(signal: AbortSignal | undefined): void {
  if (signal === undefined) return;
  // `instanceof` would reject a signal from another realm.
  const { aborted, addEventListener } = Object(signal) as Partial<AbortSignal>;
  if (typeof aborted === 'boolean' && typeof addEventListener === 'function') return;
  throw invalid('the signal is not an AbortSignal', 'pass the signal property of an AbortController');
}
