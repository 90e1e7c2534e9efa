import type { Clock, Logger } from '@holdfast/base';
import type { RequestMeter } from '@holdfast/monitoring';
import {
  changedIdsOf,
  databaseOf,
  definitionOf,
  definitionOfWrite,
  describe,
  encodeCommandBody,
  type Failure,
  failureOf,
  idsOf,
  invalid,
  type LocalState,
  operationCodes,
  type Query,
  type Refresh,
  type ReplyTarget,
  RequestError,
  type RequestIdentity,
  timeouts,
  totalWaitMs,
  type ViewQuery,
  type WireRequest,
  type WriteSender,
} from '@holdfast/protocol';
import type { ClientDefinition } from '../authorization/authorize.ts';
import type { Principal } from '../principal.ts';
import { Resources } from '../resources/resources.ts';
import { Admission } from './admission.ts';
import { type AttachedMember, detached, starting } from './attached-member.ts';
import { AuditLog } from './audit-log.ts';
import { FairQueue } from './fair-queue.ts';
import { IdentityPools } from './identity-pool.ts';
import type { ListenerWrite, RequestRoute } from './listener-call.ts';
import { type NativeClient, NativeIntake } from './native-intake.ts';
import { PauseWatch } from './pause-watch.ts';
import { admit, countCommands, isClientCommand, operationsOf, prepare, propose } from './prepared-write.ts';
import type { ProxyHandler } from './proxy-ports.ts';
import { Recorder, type RecorderPorts } from './recorder.ts';
import { Submission } from './submission.ts';
import { WriteQueue } from './write-queue.ts';

export interface RequestServicePorts extends RecorderPorts {
  readonly randomBytes: (size: number) => Uint8Array;
  readonly log: Logger;
  /** Default: no memory budget and no descriptor limit. */
  readonly resources?: Resources;
  readonly electionTimeoutMs?: number;
  /** The databases that are caches. A proxy does not know them. */
  readonly cacheDatabases?: () => readonly number[];
  readonly route: (service: RequestService) => RequestRoute;
}

const LATE_WARNING_EVERY_MS = 10_000;

/**
 * Passes listeners' requests to the replica. It checks each against the limits, authorizes it, and records its outcome.
 * Each submission is answered exactly once, possibly before the call returns. One service lasts for the whole process,
 * across in-process restarts of the member.
 */
export class RequestService {
  readonly clock: Clock;
  readonly meter: RequestMeter;
  readonly log: Logger;
  readonly audit: AuditLog;
  readonly resources: Resources;
  readonly admission: Admission;
  readonly fairQueue: FairQueue;
  readonly pauses: PauseWatch;
  /** The client IDs that deduplicate retried HTTP and Redis writes, since those protocols have no request IDs. */
  readonly identities: IdentityPools;
  readonly recorder: Recorder;
  /** Serves the requests of proxies. Only nodes set it. */
  proxies: ProxyHandler | undefined;
  readonly route: RequestRoute;
  readonly #soon: RecorderPorts['soon'];
  readonly #cacheDatabases: RequestServicePorts['cacheDatabases'];
  readonly #closing = new AbortController();
  readonly #electionTimeoutMs: number;
  #warnedOfLateAtMs = Number.NEGATIVE_INFINITY;
  #member = detached;

  constructor(ports: RequestServicePorts) {
    const { clock, randomBytes, meter, log } = ports;
    this.clock = clock;
    this.meter = meter;
    this.resources = ports.resources ?? new Resources({ clock, log });
    this.admission = new Admission(clock);
    this.fairQueue = new FairQueue(clock);
    this.pauses = new PauseWatch(clock);
    this.#soon = ports.soon;
    this.#cacheDatabases = ports.cacheDatabases;
    this.log = log;
    this.#electionTimeoutMs = ports.electionTimeoutMs ?? timeouts.electionMs;
    this.audit = new AuditLog(clock, log);
    this.recorder = new Recorder(ports);
    this.identities = new IdentityPools({ randomBytes, birthTimeMs: () => this.#member.birthTimeMs() });
    this.route = ports.route(this);
  }

  /** Aborts when the node stops for good. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  /** It changes when the member restarts, so a request that waits must look it up again. */
  get member(): AttachedMember {
    return this.#member;
  }

  get state(): AttachedMember['state'] {
    return this.#member.state;
  }

  get isForwarding(): boolean {
    return this.#member.failover.isForwarding;
  }

  /**
   * The current time by the clock that timestamps Raft entries.
   * @throws {RequestError} NOT_READY
   */
  clusterNowMs(): number {
    if (this.#member === detached) throw new RequestError(starting);
    return this.#member.birthTimeMs();
  }

  /** @throws {RequestError} VALIDATION if a cache would evict a login record with this ID */
  checkLoginRecord(id: string): void {
    const db = databaseOf(id);
    if (!this.#cacheDatabases?.().includes(db)) return;
    throw invalid(
      `database ${db} is a cache, which would evict the login record`,
      'keep the sessions in another database, or remove this one from --redis-cache on every node',
    );
  }

  totalWaitMs(defaultMs: number): number {
    return totalWaitMs(defaultMs, this.#electionTimeoutMs);
  }

  /** Logs a rate-limited warning about a dropped write, since its client is no longer there to get an error. */
  noteLateWrite(nowMs: number): void {
    if (nowMs - this.#warnedOfLateAtMs < LATE_WARNING_EVERY_MS) return;
    this.#warnedOfLateAtMs = nowMs;
    this.log('warn', 'dropped writes that waited too long, because their clients have closed their connections');
  }

  attach(member: AttachedMember): void {
    this.#member = member;
  }

  /** Used instead of `attach` in a proxy, which has no replica and can provide only these parts of the state. */
  attachState(state: Pick<LocalState, 'causeOf' | 'committed'>): void {
    this.#member = { ...detached, state: { ...detached.state, ...state } };
  }

  /** Call when the local replica has stopped. Requests then fail with NOT_READY until the next `attach`. */
  detach(): void {
    this.#member = detached;
  }

  /** Ends watches and retries. Requests in progress still get their outcome. */
  close(): void {
    this.#closing.abort(new RequestError({ code: 'NOT_READY', problem: 'this node is stopping' }));
    this.pauses.stop();
  }

  /** The size of the stored sessions that applying a write will copy, as far as this node knows. */
  rewrittenBytes(command: ListenerWrite): number {
    if (!definitionOfWrite(command).rewrites) return 0;
    const ids = isClientCommand(command) ? idsOf(command) : (changedIdsOf(command) ?? []);
    return ids.reduce((sum, id) => sum + this.state.storedBytes(id), 0);
  }

  /** Whether a user may have sessions that did not fit into the per-user index. A forwarding node's state is outdated. */
  readonly mayHaveUntracked = (user: string): boolean => this.isForwarding || this.state.hasUntrackedSessions(user);

  /** The caller must close the queue when its connection ends. */
  newWriteQueue(): WriteQueue {
    return new WriteQueue({ admission: this.admission, clock: this.clock, soon: this.#soon });
  }

  /**
   * Submits a request of the native protocol.
   * @param sender set for a write that comes through a proxy
   */
  submitEncoded(
    client: NativeClient,
    wire: WireRequest,
    target: ReplyTarget,
    writes: WriteQueue,
    sender?: WriteSender,
  ): void {
    new NativeIntake(this, client, wire, target).submit(writes, sender);
  }

  /** Fails a request that its connection has no capacity for, and counts it. */
  reject(
    principal: Principal,
    { operationCode, number, body }: WireRequest,
    failure: Failure,
    target: ReplyTarget,
  ): void {
    new Submission(this, principal, operationCode, target).native(body).fail(number, failure);
  }

  /**
   * Makes one attempt, without retries. A `view` query runs Redis commands against the local state. It skips
   * authorization here, because each command checks the principal's access to its keys.
   */
  submitQuery(principal: Principal, query: Query | ViewQuery, timeoutMs: number, target: ReplyTarget): void {
    const { failover } = this.#member;
    if (query.type === 'view') {
      const submission = new Submission(this, principal, operationCodes.get, target);
      submission.commands = query.commands;
      failover.submitView(query, timeoutMs, submission);
      return;
    }
    const definition = definitionOf(query.type) as ClientDefinition;
    const submission = new Submission(this, principal, definition.code, target);
    try {
      failover.submitQuery(admit(submission, definition, query), timeoutMs, submission, 0);
    } catch (error) {
      submission.fail(0, failureOf(error));
    }
  }

  /** Like `state.trySkip`, for a listener's client. The metrics count a skipped write as they would have counted it. */
  trySkip({ name }: Principal, write: Refresh, done: (isSkipped: boolean) => void): boolean {
    const sinceMs = this.clock.monotonicMs();
    return this.state.trySkip(write, (isSkipped) => {
      if (isSkipped) {
        const code = operationCodes[write.data === undefined ? 'txn' : 'store'];
        this.meter.count(code, undefined, this.clock.monotonicMs() - sinceMs, 1);
        this.meter.countForToken(name, undefined, 1);
      }
      done(isSkipped);
    });
  }

  /**
   * Makes one attempt, without retries. The Redis commands in an `execute` request are authorized as the leader
   * executes them.
   */
  submitWrite(
    principal: Principal,
    identity: RequestIdentity,
    command: ListenerWrite,
    timeoutMs: number,
    target: ReplyTarget,
    reason?: string,
  ): void {
    const operations = operationsOf(command);
    const counted = (command.type === 'refresh' ? undefined : operations[0]?.type) ?? 'txn';
    const submission = new Submission(this, principal, operationCodes[counted], target);
    countCommands(submission, command);
    try {
      for (const operation of operations)
        admit(submission, definitionOf(operation.type) as ClientDefinition, operation);
      submission.body = encodeCommandBody(command);
      this.state.beforeWrite(submission.body);
      const write = prepare(principal, identity, command, reason, submission.body, 0, this.mayHaveUntracked);
      propose(this.#member.failover, write, timeoutMs, submission);
    } catch (error) {
      submission.fail(0, failureOf(error));
    }
  }

  /** Records that a listener's own permission check has refused a Redis command or an HTTP route. */
  refuse({ name, address }: Principal, failure: Failure): RequestError {
    this.meter.countForToken(name, failure.code);
    this.audit.refusal(name, address, describe(failure));
    return new RequestError(failure);
  }
}
