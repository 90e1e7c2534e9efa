/** Network failures. `code` is stable; messages are not. */
export type TransportFailure =
  /** No connection could be established. */
  | { readonly code: 'UNREACHABLE'; readonly address: string; readonly problem: string }
  /** The peer is reachable, but does not support this protocol. */
  | { readonly code: 'PROTOCOL_NOT_SUPPORTED'; readonly address: string; readonly protocol: string }
  /** The peer has an unexpected identity. `expected` is null if a dial without a peer ID reached this host itself. */
  | { readonly code: 'WRONG_PEER'; readonly address: string; readonly expected: string | null; readonly actual: string }
  | { readonly code: 'ADDRESS_IN_USE'; readonly address: string }
  /** The address is malformed, or this machine cannot listen on it. */
  | { readonly code: 'INVALID_ADDRESS'; readonly address: string; readonly problem: string }
  /** An outgoing frame, or the announced length of an incoming one, exceeds the limit. */
  | { readonly code: 'FRAME_TOO_LARGE'; readonly sizeBytes: number; readonly sizeBytesMax: number }
  /** The connection broke, or the caller cancelled. */
  | { readonly code: 'ABORTED'; readonly problem: string }
  /** The local transport has been closed. */
  | { readonly code: 'CLOSED'; readonly problem: string };

export type TransportFailureCode = TransportFailure['code'];

/** The one error class of this package. `failure` says what happened. */
export class TransportError extends Error {
  override readonly name = 'TransportError';
  readonly failure: TransportFailure;
  constructor(failure: TransportFailure, options?: { readonly cause?: unknown }) {
    super(describe(failure), options);
    this.failure = failure;
  }
  get code(): TransportFailureCode {
    return this.failure.code;
  }
}

function describe(failure: TransportFailure): string {
  switch (failure.code) {
    case 'UNREACHABLE':
      return `cannot reach ${failure.address}: ${failure.problem}`;
    case 'PROTOCOL_NOT_SUPPORTED':
      return `${failure.address} does not support ${failure.protocol}`;
    case 'WRONG_PEER':
      return failure.expected === null
        ? `${failure.address} is this peer's own address (${failure.actual})`
        : `${failure.address} is peer ${failure.actual}, not ${failure.expected}`;
    case 'ADDRESS_IN_USE':
      return `cannot listen on ${failure.address}: the port is in use`;
    case 'INVALID_ADDRESS':
      return `invalid address ${failure.address}: ${failure.problem}`;
    case 'FRAME_TOO_LARGE':
      return `a frame of ${failure.sizeBytes} bytes exceeds the limit of ${failure.sizeBytesMax}`;
    case 'ABORTED':
    case 'CLOSED':
      return failure.problem;
  }
}

/** Extracts an error's message, for the `problem` of a failure. */
export function problemOf(error: unknown): string {
  // Avoids `instanceof`: in Jest, Node's errors come from another realm.
  const { errors, message } = Object(error) as Partial<AggregateError>;
  if (Array.isArray(errors) && errors.length > 0) return problemOf(errors[0]);
  return typeof message === 'string' ? message : String(error);
}

/** Common dial errors of the system and Node.js, with their readable descriptions. */
const dialProblems = [
  ['ECONNREFUSED', 'connection refused'],
  ['ECONNRESET', 'connection reset'],
  ['disconnected before secure TLS', 'connection closed'],
  ['EHOSTUNREACH', 'no route to host'],
  ['ENETUNREACH', 'network is unreachable'],
  ['EADDRNOTAVAIL', 'no local address is available'],
  ['EAFNOSUPPORT', 'address family not supported'],
  ['ENOTFOUND', 'no such host'],
  ['EAI_AGAIN', 'DNS lookup failed'],
] as const;

/** Describes why a dial failed. libp2p includes the system's error code only in its message text. */
export function dialProblemOf(error: unknown): string {
  const text = problemOf(error);
  const [errno, problem = text] = dialProblems.find(([known]) => text.includes(known)) ?? [];
  const host = /connect E[A-Z]+ (\S+):\d+/.exec(text)?.[1];
  // Add the IP version, since a host name hides it. The peer may listen only on IPv4, or this host may lack a route.
  if (errno !== undefined && host?.includes(':')) return `${problem} (IPv6)`;
  return host !== undefined && errno === 'ENETUNREACH' ? `${problem} (IPv4)` : problem;
}

/** The error for a dial whose signal timed out or was aborted. */
export function abortedDialError(address: string, signal: AbortSignal, cause: unknown): TransportError {
  return Object(signal.reason).name === 'TimeoutError'
    ? new TransportError({ code: 'UNREACHABLE', address, problem: 'timed out' }, { cause })
    : new TransportError({ code: 'ABORTED', problem: `the connection attempt to ${address} was aborted` }, { cause });
}
