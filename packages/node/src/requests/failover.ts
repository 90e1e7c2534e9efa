import type { Clock, Logger, Timer } from '@holdfast/base';
import {
  definitionOf,
  type Failure,
  isQuick,
  type Operation,
  operationCodes,
  type Query,
  type ReplyTarget,
  type RequestIdentity,
  type RequestSink,
} from '@holdfast/protocol';
import { isUnavailable } from './forwarding-connection.ts';
import { HedgedExecution } from './hedged-execution.ts';

/** A local attempt ends after this long, so that a peer can still answer before the caller's deadline. */
const LOCAL_ATTEMPT_MS = 2_000;
/** A larger write may need all of its time on a healthy node. */
const SMALL_WRITE_BYTES = 16_384;
const PROBE_TIMEOUT_MS = 1_000;
const PROBE_INTERVAL_MS = 200;
const slow: Failure = { code: 'NOT_READY', problem: 'the local replica did not answer in time' };

export interface FailoverPorts {
  readonly clock: Clock;
  readonly log: Logger;
  readonly local: RequestSink;
  /** A connection to another member. */
  readonly remote: { readonly sink: RequestSink | undefined; connect(): Promise<void> };
  /** False while the node starts or stops. */
  readonly isEnabled: () => boolean;
  /** A linearizable read from the local replica. */
  readonly probe: (timeoutMs: number) => Promise<void>;
}

/**
 * Directs the requests of HTTP and Redis callers to a peer while the local replica cannot serve them: it lags, installs a
 * snapshot, has a hung disk or cannot reach the leader. Native clients change nodes themselves.
 * The request service repeats failed requests under the same identity. Only a slow `execute` request is repeated here.
 */
export class Failover implements RequestSink {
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
    if (remote !== undefined) remote.submitWrite(identity, operationCode, body, timeoutMs, target, number);
    else {
      const attemptMs = body.length > SMALL_WRITE_BYTES ? timeoutMs : this.attemptMs(timeoutMs);
      if (operationCode === operationCodes.execute && attemptMs < timeoutMs) {
        this.#submitHedged(identity, body, timeoutMs, target, number);
      } else this.#ports.local.submitWrite(identity, operationCode, body, attemptMs, this.observe(target), number);
    }
  }

  submitQuery(query: Query, timeoutMs: number, target: ReplyTarget, number: number): void {
    const { local } = this.#ports;
    const remote = this.#remote();
    if (!isReplicated(query)) local.submitQuery(query, timeoutMs, target, number);
    else if (remote !== undefined) remote.submitQuery(query, timeoutMs, target, number);
    else
      local.submitQuery(
        query,
        isQuick(query.type) ? this.attemptMs(timeoutMs) : timeoutMs,
        this.observe(target),
        number,
      );
  }

  /** The timeout of a local attempt. */
  attemptMs(timeoutMs: number): number {
    return Math.min(timeoutMs, LOCAL_ATTEMPT_MS);
  }

  /** Wraps the target of a local attempt. */
  observe(target: ReplyTarget): ReplyTarget {
    return new LocalAttempt(target, this.#onFailure);
  }

  close(): void {
    this.#timer?.cancel();
  }

  /** The local attempt keeps its whole timeout, and a peer is asked as well when it is slow. */
  #submitHedged(
    identity: RequestIdentity,
    body: Uint8Array,
    timeoutMs: number,
    target: ReplyTarget,
    number: number,
  ): void {
    const { clock, local } = this.#ports;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    const askPeer = (): void => {
      const remote = this.#remote();
      const leftMs = deadlineMs - clock.monotonicMs();
      if (remote === undefined || leftMs < 1 || !execution.addAttempt()) return;
      remote.submitWrite(identity, operationCodes.execute, body, leftMs, execution, number);
    };
    const timer = clock.after(LOCAL_ATTEMPT_MS, () => this.#onFailure(slow, askPeer));
    const execution = new HedgedExecution(target, timer);
    local.submitWrite(identity, operationCodes.execute, body, timeoutMs, this.observe(execution), number);
  }

  #remote(): RequestSink | undefined {
    return this.#isSuspect && this.#ports.isEnabled() ? this.#ports.remote.sink : undefined;
  }

  /** The failure is passed on after the connection attempt, so that the retry can use it. */
  readonly #onFailure = (failure: Failure, passOn: () => void): void => {
    const { isEnabled, remote, log } = this.#ports;
    if (!isUnavailable(failure) || !isEnabled()) {
      passOn();
      return;
    }
    if (!this.#isSuspect) {
      this.#isSuspect = true;
      log('info', 'the local replica is unavailable; trying a peer for HTTP and Redis requests', {
        code: failure.code,
      });
      void this.#probe();
    }
    void remote.connect().then(passOn);
  };

  async #probe(): Promise<void> {
    const { probe, clock, log, remote, isEnabled } = this.#ports;
    try {
      await probe(PROBE_TIMEOUT_MS);
      this.#isSuspect = false;
      log('info', 'the local replica is available again');
    } catch {
      if (!isEnabled()) return;
      void remote.connect();
      this.#timer = clock.after(PROBE_INTERVAL_MS, () => void this.#probe());
    }
  }
}

class LocalAttempt implements ReplyTarget {
  readonly #target: ReplyTarget;
  readonly #onFailure: (failure: Failure, passOn: () => void) => void;

  constructor(target: ReplyTarget, onFailure: (failure: Failure, passOn: () => void) => void) {
    this.#target = target;
    this.#onFailure = onFailure;
  }

  reply(number: number, operation: Operation, answer: object): void {
    this.#target.reply(number, operation, answer);
  }

  fail(number: number, failure: Failure): void {
    this.#onFailure(failure, () => this.#target.fail(number, failure));
  }
}

/** Whether every member gives the same answer. Status, statistics and backups belong to one node. */
function isReplicated({ type }: Query): boolean {
  const definition = definitionOf(type);
  return definition.kind === 'query' && (definition.isQuick === true || definition.access === 'read');
}
