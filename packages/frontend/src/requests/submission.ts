import type { Clock } from '@holdfast/base';
import { isErrorCode, type Mark, type RequestMeter } from '@holdfast/monitoring';
import {
  decodeCommandBody,
  decodeQuery,
  definitionOfCode,
  type Failure,
  isShed,
  type Operation,
  operationCodes,
  type ReplyTarget,
  type Request,
  type ViewQuery,
} from '@holdfast/protocol';
import { redact } from '../authorization/authorize.ts';
import type { Principal } from '../principal.ts';
import type { AuditLog } from './audit-log.ts';
import { belongsInSlowLog, dataBytes, firstIdOf } from './slow-requests.ts';

export interface RecorderPorts {
  readonly clock: Clock;
  readonly meter: RequestMeter;
  /** Runs at the end of this turn of the event loop. */
  readonly soon: (run: () => void) => void;
}

/** One request in progress. It has its outcome recorded, and passes it on. */
export class Submission implements ReplyTarget {
  readonly principal: Principal;
  readonly operationCode: number;
  readonly startedAtMs: number;
  /** Set for an authorized administrative request. */
  audited: Request | undefined;
  failure: Failure | undefined;
  failureIn: ViewQuery['failureIn'];
  /** The number of client commands that it carries. */
  commands = 1;
  /** How many of them are reads that were pipelined with writes. */
  reads = 0;
  /** Set for a request of the native protocol. The other listeners count their traffic and slow requests themselves. */
  body: Uint8Array | undefined;
  start: Mark | undefined;
  sentBytes = 0;
  readonly #recorder: Recorder;
  readonly #target: ReplyTarget;

  constructor(recorder: Recorder, principal: Principal, operationCode: number, target: ReplyTarget) {
    this.principal = principal;
    this.operationCode = operationCode;
    this.startedAtMs = recorder.nowMs();
    this.#recorder = recorder;
    this.#target = target;
  }

  get sinceMs(): number | undefined {
    return this.#target.sinceMs;
  }

  /** Marks it as a request of the native protocol. */
  native(body: Uint8Array): this {
    this.body = body;
    this.start = this.#recorder.mark(this.startedAtMs);
    return this;
  }

  reply(number: number, operation: Operation, answer: object): void {
    if (this.body !== undefined) this.sentBytes = dataBytes(operation, answer);
    this.failure = this.failureIn?.(answer);
    this.#recorder.record(this);
    this.#target.reply(number, operation, redact(this.principal, operation, answer));
  }

  fail(number: number, failure: Failure): void {
    this.failure = failure;
    this.#recorder.record(this);
    this.#target.fail(number, failure);
  }
}

/** Records completed requests in the audit log and the metrics. */
export class Recorder {
  readonly #ports: RecorderPorts;
  readonly #audit: AuditLog;
  #completed: Submission[] = [];

  constructor(ports: RecorderPorts, audit: AuditLog) {
    this.#ports = ports;
    this.#audit = audit;
  }

  nowMs(): number {
    return this.#ports.clock.monotonicMs();
  }

  mark(nowMs: number): Mark {
    return this.#ports.meter.timeline.mark(nowMs);
  }

  record(submission: Submission): void {
    const { principal, audited, failure } = submission;
    if (failure !== undefined && isShed(failure)) this.#ports.meter.shedRequests += 1;
    if (failure?.code === 'FORBIDDEN') this.#audit.refusal(principal.name, principal.address, failure.problem);
    else if (audited !== undefined) this.#audit.operation(principal, audited, failure?.code ?? 'ok');
    if (this.#completed.push(submission) === 1) this.#ports.soon(this.#measure);
  }

  /** Latency lasts until the end of the turn, when its replies are sent together. */
  readonly #measure = (): void => {
    const { meter } = this.#ports;
    const nowMs = this.nowMs();
    for (const submission of this.#completed) {
      const { principal, operationCode, startedAtMs, failure, commands, reads } = submission;
      this.#measureNative(submission, nowMs);
      this.#count(operationCodes.get, failure, nowMs - startedAtMs, reads);
      this.#count(operationCode, failure, nowMs - startedAtMs, commands - reads);
      if (commands > 0) meter.countForToken(principal.name, failure?.code, commands);
    }
    this.#completed = [];
  };

  #count(operationCode: number, failure: Failure | undefined, tookMs: number, count: number): void {
    if (count === 0) return;
    if (failure === undefined) this.#ports.meter.served(operationCode, tookMs, count);
    else this.#ports.meter.failed(operationCode, failure.code, tookMs, count);
  }

  #measureNative(submission: Submission, nowMs: number): void {
    const { principal: caller, operationCode, body, start, sentBytes, failure } = submission;
    if (body === undefined || start === undefined) return;
    const { traffic, slowLog } = this.#ports.meter;
    const counts = traffic.of(caller);
    counts.requests += 1;
    counts.receivedBytes += body.length;
    counts.sentBytes += sentBytes;
    if (isErrorCode(failure?.code)) counts.errors += 1;
    const durationMs = nowMs - submission.startedAtMs;
    const sizeBytes = body.length + sentBytes;
    if (!slowLog.isSlowOrLarge(durationMs, sizeBytes)) return;
    const definition = definitionOfCode(operationCode);
    if (definition === undefined || !belongsInSlowLog(definition.type)) return;
    if (!slowLog.admits(caller, durationMs, sizeBytes, nowMs)) return;
    const isWrite = definition.kind === 'write';
    const what = { operation: definition.type, id: idIn(operationCode, body, isWrite), outcome: failure?.code ?? 'ok' };
    const atMs = this.#ports.clock.wallMs();
    slowLog.add({ ...what, protocol: 'native', atMs, caller, durationMs, sizeBytes }, start, isWrite);
  }
}

/** Decodes a request again, as few are logged and keeping all of them decoded would cost memory. */
function idIn(operationCode: number, body: Uint8Array, isWrite: boolean): string | undefined {
  try {
    return firstIdOf((isWrite ? decodeCommandBody : decodeQuery)(operationCode, body) as Request);
  } catch {
    // It was refused as malformed.
    return undefined;
  }
}
