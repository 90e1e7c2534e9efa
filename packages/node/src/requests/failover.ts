import { type Clock, type Logger, Threshold, type Timer } from '@holdfast/base';
import type { FailoverSink } from '@holdfast/frontend';
import {
  definitionOf,
  type Failure,
  type FailureCode,
  isQuick,
  QUICK_WRITE_BYTES_MAX,
  type Query,
  type ReplyTarget,
  type RequestIdentity,
  type RequestSink,
  timeouts,
  type ViewQuery,
} from '@holdfast/protocol';
import { isUnavailable } from './forwarding-connection.ts';

const localAttemptMs = new Threshold('node.localAttemptMs', timeouts.failoverMs, [5, 300]);
const PROBE_TIMEOUT_MS = 1_000;
const PROBE_INTERVAL_MS = 200;
const unknown: Failure = { code: 'OUTCOME_UNKNOWN', requestId: '' };

export interface FailoverPorts {
  readonly clock: Clock;
  readonly log: Logger;
  readonly local: RequestSink & Pick<FailoverSink, 'submitView'>;
  /** A connection to another member. */
  readonly remote: { readonly sink: RequestSink | undefined; connect(): Promise<void> };
  /** False while the node starts, stops, otherwise refuses requests, or has no peers. */
  readonly isEnabled: () => boolean;
  /** A linearizable read from the local replica. */
  readonly probe: (timeoutMs: number) => Promise<void>;
}

/**
 * Directs the requests of HTTP and Redis callers to a peer while the local replica cannot serve them: it lags, installs a
 * snapshot, has a hung disk or cannot reach the leader. Native clients change nodes themselves.
 * It only routes: `RetryLoop` repeats a request that fails here.
 */
export class Failover implements FailoverSink {
  readonly #ports: FailoverPorts;
  #isSuspect = false;
  #timer: Timer | undefined;

  constructor(ports: FailoverPorts) {
    this.#ports = ports;
  }

  get isForwarding(): boolean {
    return this.#remote() !== undefined;
  }

  submitWrite(
    identity: RequestIdentity,
    operationCode: number,
    body: Uint8Array,
    timeoutMs: number,
    target: ReplyTarget,
    number: number,
  ): void {
    const remote = this.#remote();
    if (remote === undefined) {
      const localMs = this.#localMs(timeoutMs, body.length <= QUICK_WRITE_BYTES_MAX);
      this.#ports.local.submitWrite(identity, operationCode, body, localMs, this.#observe(target), number);
      return;
    }
    let isSent = false;
    const forwarded: ReplyTarget = {
      sinceMs: target.sinceMs,
      sender: target.sender,
      reply: (_number, operation, response) => target.reply(number, operation, response),
      // OVERLOADED normally means that the write was not applied. But a peer also returns it for an applied write whose
      // reply does not fit its queue. So once the write was sent, report that error as an unknown outcome.
      fail: (_number, failure) => target.fail(number, isSent && failure.code === 'OVERLOADED' ? unknown : failure),
    };
    remote.submitWrite(identity, operationCode, body, timeoutMs, forwarded, number);
    isSent = true;
  }

  submitQuery(query: Query, timeoutMs: number, target: ReplyTarget, number: number): void {
    const { local } = this.#ports;
    const remote = this.#remote();
    if (!isReplicated(query)) local.submitQuery(query, timeoutMs, target, number);
    else if (remote !== undefined) remote.submitQuery(query, timeoutMs, target, number);
    else local.submitQuery(query, this.#localMs(timeoutMs, isQuick(query.type)), this.#observe(target), number);
  }

  submitView(query: ViewQuery, timeoutMs: number, target: ReplyTarget): void {
    this.#ports.local.submitView(query, this.#localMs(timeoutMs, true), this.#observe(target));
  }

  close(): void {
    this.#timer?.cancel();
  }

  /** Routes requests to a peer until the local replica answers a probe. Resolves after trying to connect to a peer. */
  async #failOver(code: FailureCode): Promise<void> {
    const { remote, log } = this.#ports;
    if (!this.#isSuspect) {
      this.#isSuspect = true;
      log('info', 'the local replica is unavailable; trying a peer for HTTP and Redis requests', { code });
      void this.#probe();
    }
    await remote.connect();
  }

  #remote(): RequestSink | undefined {
    return this.#isSuspect && this.#ports.isEnabled() ? this.#ports.remote.sink : undefined;
  }

  /** The local attempt's timeout. It is shortened for quick queries and small writes, to leave time to retry on a peer. */
  #localMs(timeoutMs: number, isQuickRequest: boolean): number {
    const isCut = isQuickRequest && this.#ports.isEnabled() && localAttemptMs.isExceededBy(timeoutMs);
    return isCut ? localAttemptMs.value : timeoutMs;
  }

  /**
   * Wraps `target` to fail over if the local replica is unavailable. The failure is passed on only after the attempt to
   * connect to a peer, so that the caller's retry can use that connection.
   */
  #observe(target: ReplyTarget): ReplyTarget {
    return {
      sinceMs: target.sinceMs,
      sender: target.sender,
      reply: (number, operation, response) => target.reply(number, operation, response),
      fail: (number, failure) => {
        if (!isUnavailable(failure) || !this.#ports.isEnabled()) target.fail(number, failure);
        else void this.#failOver(failure.code).then(() => target.fail(number, failure));
      },
    };
  }

  async #probe(): Promise<void> {
    const { probe, clock, log, remote, isEnabled } = this.#ports;
    try {
      await probe(PROBE_TIMEOUT_MS);
      this.#isSuspect = false;
      log('info', 'the local replica is available again');
    } catch {
      // Only a probe ends forwarding, so the replica must not stay suspect once probing stops.
      this.#isSuspect = isEnabled();
      if (!this.#isSuspect) return;
      void remote.connect();
      this.#timer = clock.after(PROBE_INTERVAL_MS, () => void this.#probe());
    }
  }
}

/** Whether every member gives the same response. Status, statistics and backups belong to one node. */
function isReplicated({ type }: Query): boolean {
  // These do not encode the prefix of a token's scope, so a peer would answer for all keys.
  if (type === 'history' || type === 'history-since') return false;
  const definition = definitionOf(type);
  return definition.kind === 'query' && (definition.isQuick === true || definition.access === 'read');
}
