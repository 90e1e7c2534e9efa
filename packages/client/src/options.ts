import { credentialsMax, RequestError } from '@holdfast/protocol';
import type { Host } from '@holdfast/transport';
import { nodeAddresses } from './node-addresses.ts';

type Credentials = string | Uint8Array | readonly (string | Uint8Array)[];

export interface ClientOptions {
  /**
   * `host:port` or multiaddr of one or more nodes of one cluster; the others are learned. Text may name several, with
   * commas between them. Without a port it is 7400.
   */
  readonly nodes: string | readonly string[];
  /** How long a request may take unless it says otherwise. Default 5,000. */
  readonly timeoutMs?: number;
  /**
   * A token or the root secret. In text, surrounding whitespace is ignored. To rotate it, give the old and the new one, or
   * a function, which is called for each new connection.
   */
  readonly token?: Credentials | (() => Credentials);
  /** The only cluster to talk to. Without it: the first one met, from then on. */
  readonly clusterId?: string;
  /** Requests under way at once with one node; further ones wait. Default 1,024. */
  readonly inFlightMax?: number;
  /** Sends writes to the leader itself, over a second connection, when another node serves the rest. Default true. */
  readonly leaderWrites?: boolean;
  /** Dials with this host and leaves it open on close. Without it the client starts its own. */
  readonly host?: Host;
}

/** Options of one request. */
export interface RequestOptions {
  /** Give up after this long. Default: the client's. */
  readonly timeoutMs?: number;
  /** Gives up early. What was sent may still be carried out. */
  readonly signal?: AbortSignal;
  /**
   * Repeats an earlier write, as `OUTCOME_UNKNOWN` named it: it is applied once. CLIENT_EXPIRED when too much was written
   * since for its outcome to be kept: 1,023 writes, or takes and transactions whose answers count 1 MiB.
   */
  readonly requestId?: string;
}

/** Options with their defaults. */
export interface Settings {
  readonly nodes: readonly string[];
  readonly timeoutMs: number;
  /** The credentials for the next connection. */
  readonly token: () => readonly Uint8Array[];
  readonly inFlightMax: number;
  readonly leaderWrites: boolean;
  /** Requests that wait for a place among those in flight, and the bytes of all open ones. */
  readonly waitingMax: number;
  readonly openBytesMax: number;
}

/** @throws {RequestError} VALIDATION */
export function settingsOf(options: ClientOptions): Settings {
  const given: Partial<ClientOptions> = Object(options);
  const { timeoutMs = 5_000, token, inFlightMax = 1_024, leaderWrites = true } = given;
  const nodes = nodeAddresses(given.nodes);
  if (!Number.isSafeInteger(inFlightMax) || inFlightMax < 1) {
    throw invalid(`inFlightMax is ${inFlightMax}`, 'use an integer of at least 1');
  }
  checkTimeout(timeoutMs);
  return {
    nodes,
    timeoutMs,
    token: credentialSource(token),
    inFlightMax,
    leaderWrites,
    waitingMax: 65_536,
    openBytesMax: 256 * 1_048_576,
  };
}

/** @throws {RequestError} VALIDATION */
export function checkOptions({ timeoutMs, signal }: RequestOptions): void {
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
  if (list.length >= 1 && list.length <= credentialsMax) return list.map(tokenBytes);
  throw invalid(`${list.length} tokens were specified`, 'pass one token, or the old and the new one during a rotation');
}

function tokenBytes(token: unknown): Uint8Array {
  const bytes = typeof token === 'string' ? Buffer.from(token.trim()) : token;
  if (bytes instanceof Uint8Array && bytes.length > 0) return bytes;
  // Its value is nobody's to see.
  const isEmpty = bytes instanceof Uint8Array;
  const problem = isEmpty ? 'the token is empty' : 'the token must be a string or a Uint8Array';
  throw invalid(problem, 'pass an access token or the root secret, or omit the token option');
}

function checkTimeout(timeoutMs: number): void {
  if (timeoutMs > 0 && Number.isFinite(timeoutMs)) return;
  throw invalid(`the timeout is ${timeoutMs} ms`, 'use a positive number of milliseconds');
}

/** @throws {RequestError} VALIDATION for what is no AbortSignal, such as its controller */
export function checkSignal(signal: AbortSignal | undefined): void {
  if (signal === undefined) return;
  // By its parts: one of another realm is a signal too.
  const { aborted, addEventListener } = Object(signal) as Partial<AbortSignal>;
  if (typeof aborted === 'boolean' && typeof addEventListener === 'function') return;
  throw invalid('the signal is not an AbortSignal', 'pass the signal property of an AbortController');
}

function invalid(problem: string, hint: string): RequestError {
  return new RequestError({ code: 'VALIDATION', problem, hint });
}
