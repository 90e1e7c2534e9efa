import type { Clock, Logger } from '@holdfast/base';
import type { RequestMeter } from '@holdfast/monitoring';
import {
  affectedUsers,
  type ClientCommand,
  decodeCommandBody,
  decodeQuery,
  definitionOf,
  definitionOfCode,
  describe,
  type EffectsCommand,
  type ExecuteCommand,
  encodeCommandBody,
  type Failure,
  failureOf,
  invalid,
  type LocalState,
  limits,
  operationCodes,
  type Query,
  type RefreshCommand,
  type ReplyTarget,
  type Request,
  RequestError,
  type RequestIdentity,
  type RequestSink,
  type SessionEffect,
  sessionEffect,
  type ViewQuery,
  type WireRequest,
} from '@holdfast/protocol';
import { accessOf, authorize, type ClientDefinition } from '../authorization/authorize.ts';
import { scopedIdentity } from '../authorization/scoped-identity.ts';
import { scopedCommand } from '../authorization/scoped-users.ts';
import type { Principal } from '../principal.ts';
import { Resources } from '../resources/resources.ts';
import { Admission } from './admission.ts';
import { AuditLog } from './audit-log.ts';
import { IdentityPools } from './identity-pool.ts';
import { PauseWatch } from './pause-watch.ts';
import { Recorder, type RecorderPorts, Submission } from './submission.ts';
import { WriteQueue } from './write-queue.ts';

export interface RequestServicePorts extends RecorderPorts {
  readonly randomBytes: (size: number) => Uint8Array;
  readonly log: Logger;
  /** Default: no memory budget and no descriptor limit. */
  readonly resources?: Resources;
}

/** A native client numbers and retries its writes itself. */
interface NativeClient extends Pick<RequestIdentity, 'clientId' | 'bornMs'> {
  readonly principal: Principal;
}

/** A write that has been checked and authorized. */
interface PreparedWrite {
  readonly identity: RequestIdentity;
  readonly operationCode: number;
  readonly body: Uint8Array;
  readonly number: number;
  /** Set if it affects users, of whose sessions only those in the caller's scope count. */
  readonly scoped: { readonly scope: NonNullable<Principal['scope']>; readonly command: ClientCommand } | undefined;
}

const LATE_WARNING_EVERY_MS = 10_000;

const starting: Failure = { code: 'NOT_READY', problem: 'this node is starting' };
const paused: Failure = { code: 'NOT_READY', problem: 'this node was paused for longer than the timeout of the write' };
const detached: RequestSink = {
  submitWrite: (_identity, _code, _body, _timeoutMs, target, number) => target.fail(number, starting),
  submitQuery: (_query, _timeoutMs, target, number) => target.fail(number, starting),
};
const noState: LocalState = {
  submitView: (_query, _timeoutMs, target) => target.fail(0, starting),
  visitIds: () => Promise.reject(new RequestError(starting)),
  totals: () => Promise.reject(new RequestError(starting)),
  causeOf: () => undefined,
  committed: () => ({ index: 0, version: 0, replicas: 0 }),
  wallOffsetMs: () => 0,
};

/**
 * The only way from a listener to the replica. It checks every request against the limits, authorizes it, and records its
 * outcome. Each submission is answered exactly once, possibly before the call returns. One service lasts for the whole
 * process, across in-process restarts of the member.
 */
export class RequestService {
  readonly clock: Clock;
  readonly meter: RequestMeter;
  readonly audit: AuditLog;
  readonly resources: Resources;
  readonly admission: Admission;
  readonly pauses: PauseWatch;
  /** Retry identities for callers whose protocol has none. */
  readonly identities: IdentityPools;
  readonly #recorder: Recorder;
  readonly #soon: RecorderPorts['soon'];
  readonly #closing = new AbortController();
  readonly #log: Logger;
  #warnedOfLateAtMs = Number.NEGATIVE_INFINITY;
  #nativeSink = detached;
  #sink = detached;
  #state = noState;
  #birthTimeMs = (): number => 0;

  constructor(ports: RequestServicePorts) {
    const { clock, randomBytes, meter, log } = ports;
    this.clock = clock;
    this.meter = meter;
    this.resources = ports.resources ?? new Resources({ clock, log });
    this.admission = new Admission(clock);
    this.pauses = new PauseWatch(clock);
    this.#soon = ports.soon;
    this.#log = log;
    this.audit = new AuditLog(clock, log);
    this.#recorder = new Recorder(ports, this.audit);
    this.identities = new IdentityPools({ randomBytes, birthTimeMs: () => this.#birthTimeMs() });
  }

  /** Aborts when the node stops for good. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  get state(): Omit<LocalState, 'submitView'> {
    return this.#state;
  }

  /** The client has gone, so only the log can tell that its write was dropped. */
  noteLateWrite(nowMs: number): void {
    if (nowMs - this.#warnedOfLateAtMs < LATE_WARNING_EVERY_MS) return;
    this.#warnedOfLateAtMs = nowMs;
    this.#log('warn', 'dropped writes that waited too long, because their clients have closed their connections');
  }

  /**
   * Directs requests to a member.
   * @param birthTimeMs the cluster time at which a new client id is created
   * @param nativeSink for native clients, which fail over themselves
   */
  attach(sink: RequestSink, birthTimeMs: () => number, state = noState, nativeSink = sink): void {
    this.#nativeSink = nativeSink;
    this.#state = state;
    this.#sink = sink;
    this.#birthTimeMs = birthTimeMs;
  }

  /** Releases a member that has stopped. */
  detach(): void {
    this.attach(detached, () => 0);
  }

  /** Ends watches and retries. Requests in progress still get their outcome. */
  close(): void {
    this.#closing.abort(new RequestError({ code: 'NOT_READY', problem: 'this node is stopping' }));
    this.pauses.stop();
  }

  /** For a native connection, which closes it at its end. */
  newWriteQueue(): WriteQueue {
    return new WriteQueue({ admission: this.admission, clock: this.clock, soon: this.#soon });
  }

  /** Submits a request of the native protocol. A write's bytes go into the log as they are. */
  submitEncoded(client: NativeClient, wire: WireRequest, target: ReplyTarget, writes: WriteQueue): void {
    const { number, operationCode, body, sequence, lowestUnanswered } = wire;
    const submission = new Submission(this.#recorder, client.principal, operationCode, target).native(body);
    const timeoutMs = Math.min(Math.max(wire.timeoutMs, 1), limits.timeoutMsMax);
    const definition = definitionOfCode(operationCode);
    try {
      if (definition?.kind === 'query') {
        const query = admit(submission, definition, decodeQuery(operationCode, body));
        this.#nativeSink.submitQuery(query, timeoutMs, submission, number);
      } else if (definition?.kind === 'write') {
        const command = admit(submission, definition, decodeCommandBody(operationCode, body) as ClientCommand);
        if (sequence < 1 || lowestUnanswered < 1) {
          throw invalid(
            'the write has no sequence number',
            'number writes consecutively from 1 so that retries can be deduplicated',
          );
        }
        if (this.pauses.delayMs(submission.startedAtMs) >= timeoutMs) throw new RequestError(paused);
        const identity = { clientId: client.clientId, bornMs: client.bornMs, sequence, lowestUnanswered };
        const write = prepare(client.principal, identity, command, body, number);
        writes.add({
          operation: command.type,
          sizeBytes: body.length,
          timeoutMs,
          deadlineMs: submission.startedAtMs + timeoutMs,
          target: submission,
          number,
          start: (leftMs, started) => this.#propose(this.#nativeSink, write, leftMs, started),
        });
      } else {
        submission.fail(number, {
          code: 'NOT_SUPPORTED',
          problem: `operation ${operationCode} is not available to clients`,
        });
      }
    } catch (error) {
      submission.fail(number, failureOf(error));
    }
  }

  /** Fails a request that its connection has no capacity for, and counts it. */
  reject(
    principal: Principal,
    { operationCode, number, body }: WireRequest,
    failure: Failure,
    target: ReplyTarget,
  ): void {
    new Submission(this.#recorder, principal, operationCode, target).native(body).fail(number, failure);
  }

  /** Makes one attempt. A `Requester` adds retries. */
  submitQuery(principal: Principal, query: Query, timeoutMs: number, target: ReplyTarget, number: number): void {
    const definition = definitionOf(query.type) as ClientDefinition;
    const submission = new Submission(this.#recorder, principal, definition.code, target);
    try {
      this.#sink.submitQuery(admit(submission, definition, query), timeoutMs, submission, number);
    } catch (error) {
      submission.fail(number, failureOf(error));
    }
  }

  /** Makes one attempt. A `Requester` adds the identity and retries. */
  submitWrite(
    principal: Principal,
    identity: RequestIdentity,
    command: ClientCommand,
    timeoutMs: number,
    target: ReplyTarget,
  ): void {
    const definition = definitionOf(command.type) as ClientDefinition;
    const submission = new Submission(this.#recorder, principal, definition.code, target);
    try {
      admit(submission, definition, command);
      const write = prepare(principal, identity, command, encodeCommandBody(command), 0);
      this.#propose(this.#sink, write, timeoutMs, submission);
    } catch (error) {
      submission.fail(0, failureOf(error));
    }
  }

  /** Makes one attempt. The commands that read from the view authorize their own keys. */
  submitView(principal: Principal, query: ViewQuery, timeoutMs: number, target: ReplyTarget): void {
    const submission = new Submission(this.#recorder, principal, operationCodes.get, target);
    submission.commands = query.commands;
    submission.failureIn = query.failureIn;
    this.#state.submitView(query, timeoutMs, submission);
  }

  /** Makes one attempt. The commands in an `execute` request are authorized as the leader executes them. */
  submitExecution(
    principal: Principal,
    identity: RequestIdentity,
    command: ExecuteCommand | EffectsCommand | RefreshCommand,
    timeoutMs: number,
    target: ReplyTarget,
  ): void {
    const operations = operationsOf(command);
    const counted = (command.type === 'effects' ? operations[0]?.type : undefined) ?? 'txn';
    const submission = new Submission(this.#recorder, principal, operationCodes[counted], target);
    submission.commands = command.type === 'execute' ? command.commands : operations.length;
    if (command.type === 'execute') submission.reads = command.reads;
    try {
      for (const operation of operations)
        admit(submission, definitionOf(operation.type) as ClientDefinition, operation);
      const { scope } = principal;
      const scoped = scope === undefined ? identity : scopedIdentity(scope, identity);
      this.#sink.submitWrite(
        scoped,
        operationCodes[command.type],
        encodeCommandBody(command),
        timeoutMs,
        submission,
        0,
      );
    } catch (error) {
      submission.fail(0, failureOf(error));
    }
  }

  /** Records a refusal by a listener's own table: of a Redis command, or of an HTTP route. */
  refuse({ name, address }: Principal, failure: Failure): RequestError {
    this.meter.countForToken(name, failure.code);
    this.audit.refusal(name, address, describe(failure));
    return new RequestError(failure);
  }

  /** Never throws. */
  #propose(sink: RequestSink, write: PreparedWrite, timeoutMs: number, target: ReplyTarget): void {
    const { identity, operationCode, body, number, scoped } = write;
    try {
      if (scoped === undefined) sink.submitWrite(identity, operationCode, body, timeoutMs, target, number);
      else void this.#proposeScoped(sink, write, scoped, timeoutMs, target);
    } catch (error) {
      target.fail(number, failureOf(error));
    }
  }

  async #proposeScoped(
    sink: RequestSink,
    { identity, body, number }: PreparedWrite,
    scoped: NonNullable<PreparedWrite['scoped']>,
    timeoutMs: number,
    target: ReplyTarget,
  ): Promise<void> {
    const deadlineMs = this.clock.monotonicMs() + timeoutMs;
    try {
      const command = await scopedCommand(sink, scoped.scope, scoped.command, body, timeoutMs);
      const leftMs = Math.max(1, deadlineMs - this.clock.monotonicMs());
      sink.submitWrite(identity, operationCodes[command.type], encodeCommandBody(command), leftMs, target, number);
    } catch (error) {
      target.fail(number, failureOf(error));
    }
  }
}

function prepare(
  { scope }: Principal,
  identity: RequestIdentity,
  command: ClientCommand,
  body: Uint8Array,
  number: number,
): PreparedWrite {
  return {
    identity: scope === undefined ? identity : scopedIdentity(scope, identity),
    operationCode: operationCodes[command.type],
    body,
    number,
    scoped: scope === undefined || affectedUsers(command).length === 0 ? undefined : { scope, command },
  };
}

/** @throws {RequestError} VALIDATION, TOO_LARGE, FORBIDDEN */
function admit<R extends Request>(submission: Submission, definition: ClientDefinition, request: R): R {
  definition.check?.(request);
  const authorized = authorize(submission.principal, definition, request);
  if (accessOf(definition, request) === 'admin') submission.audited = request;
  return authorized;
}

/** The writes by which a listener's own request is checked and authorized. */
function operationsOf(command: ExecuteCommand | EffectsCommand | RefreshCommand): readonly SessionEffect[] {
  if (command.type === 'refresh') return [{ type: 'touch', id: command.id, ttlMs: command.ttlMs }];
  return command.type === 'effects' ? command.operations.map(sessionEffect) : [];
}
