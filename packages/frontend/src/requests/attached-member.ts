import { type Failure, type LocalState, RequestError, type RequestSink } from '@holdfast/protocol';

/** Takes the requests of HTTP and Redis callers, and forwards them to a peer while the local replica is unavailable. */
export interface FailoverSink extends RequestSink, Pick<LocalState, 'submitView'> {
  /** The local replica is unavailable, so writes and queries of replicated data go to a peer. `submitView` stays local. */
  readonly isForwarding: boolean;
}

/** The running cluster member, through which requests reach this node's replica. */
export interface AttachedMember {
  /** Takes the requests of native clients, which fail over by themselves. */
  readonly local: RequestSink;
  readonly failover: FailoverSink;
  readonly state: Omit<LocalState, 'submitView'>;
  /** The current cluster time, for use as the creation time of a new client ID. */
  birthTimeMs(): number;
}

export const starting: Failure = { code: 'NOT_READY', problem: 'this node is starting' };
const refusing: FailoverSink = {
  isForwarding: false,
  submitView: (_query, _timeoutMs, target) => target.fail(0, starting),
  submitWrite: (_identity, _code, _body, _timeoutMs, target, number) => target.fail(number, starting),
  submitQuery: (_query, _timeoutMs, target, number) => target.fail(number, starting),
};
const noState: AttachedMember['state'] = {
  observe: () => 0,
  removeExpired: () => Promise.resolve(true),
  visitIds: () => Promise.reject(new RequestError(starting)),
  totals: () => Promise.reject(new RequestError(starting)),
  storedBytes: () => 0,
  hasUntrackedSessions: () => false,
  policyOf: () => undefined,
  trySkip: () => false,
  beforeWrite: () => {},
  causeOf: () => undefined,
  committed: () => ({ index: 0, version: 0, replicas: 0 }),
  wallOffsetMs: () => 0,
  announceStall: () => Promise.resolve(),
};
export const detached: AttachedMember = { local: refusing, failover: refusing, state: noState, birthTimeMs: () => 0 };
