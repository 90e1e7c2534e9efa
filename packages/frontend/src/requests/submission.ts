import { isErrorCode, type Mark } from '@holdfast/monitoring';
import {
  decodeCommandBody,
  decodeQuery,
  definitionOfCode,
  type Failure,
  isQueryCode,
  isShed,
  type Operation,
  operationCodes,
  type ReplyTarget,
  type Request,
  type ViewQuery,
  type WriteSender,
} from '@holdfast/protocol';
import { redact } from '../authorization/authorize.ts';
import type { Principal } from '../principal.ts';
import type { AuditLog } from './audit-log.ts';
import type { ProxyHandler } from './proxy-ports.ts';
import type { MeteredRequest, Recorder, RecorderPorts, RequestDescription } from './recorder.ts';
import { belongsInSlowLog, dataBytes, firstIdOf } from './slow-requests.ts';

interface SubmissionPorts extends Omit<RecorderPorts, 'soon'> {
  readonly audit: AuditLog;
  readonly recorder: Recorder;
  readonly proxies?: ProxyHandler | undefined;
}

const noBody = new Uint8Array(0);

/** One attempt in progress. It has its outcome recorded, and passes it on. */
export class Submission implements ReplyTarget, MeteredRequest {
  readonly principal: Principal;
  readonly startedAtMs: number;
  /** Set for an authorized administrative request. */
  audited: Request | undefined;
  failureIn: ViewQuery['failureIn'];
  /** The number of client commands that it carries. */
  commands = 1;
  /** How many of them are reads that were pipelined with writes. */
  reads = 0;
  isProxied = false;
  caller: Principal | undefined;
  start: Mark | undefined;
  sentBytes = 0;
  readonly #ports: SubmissionPorts;
  readonly #operationCode: number;
  readonly #target: ReplyTarget;
  #body: Uint8Array = noBody;
  #failure: Failure | undefined;

  constructor(ports: SubmissionPorts, principal: Principal, operationCode: number, target: ReplyTarget) {
    this.principal = principal;
    this.startedAtMs = target.sinceMs ?? ports.clock.monotonicMs();
    this.#ports = ports;
    this.#operationCode = operationCode;
    this.#target = target;
  }

  get sinceMs(): number {
    return this.startedAtMs;
  }

  get sender(): WriteSender | undefined {
    return this.#target.sender;
  }

  get receivedBytes(): number {
    return this.#body.length;
  }

  get isError(): boolean {
    return isErrorCode(this.#failure?.code);
  }

  /** In the native protocol, an attempt is a whole request. The other listeners record their requests themselves. */
  native(body: Uint8Array): this {
    this.caller = this.principal;
    this.#body = body;
    if (belongsInSlowLog(this.#operationCode)) this.start = this.#ports.meter.timeline.mark(this.startedAtMs);
    return this;
  }

  reply(number: number, operation: Operation, answer: object): void {
    if (this.caller !== undefined) this.sentBytes = dataBytes(operation, answer);
    this.#end(this.failureIn?.(answer));
    this.#target.reply(number, operation, redact(this.principal, operation, answer));
  }

  fail(number: number, failure: Failure): void {
    if (isShed(failure)) this.#ports.meter.shedRequests += 1;
    this.#end(failure);
    this.#target.fail(number, failure);
  }

  measure(durationMs: number): void {
    const { meter } = this.#ports;
    const code = this.#failure?.code;
    if (this.reads > 0) meter.count(operationCodes.get, code, durationMs, this.reads);
    if (this.commands > this.reads) meter.count(this.#operationCode, code, durationMs, this.commands - this.reads);
    // Only requests on sessions have a start. The others are the proxy's own, and it repeats those that fail.
    if (this.isProxied && this.start !== undefined && !this.isError) meter.proxiedCommands += this.commands;
    if (this.commands > 0) meter.countForToken(this.principal.name, code, this.commands);
  }

  describe(): RequestDescription {
    const code = this.#operationCode;
    const what = { operation: definitionOfCode(code)?.type ?? '', ...this.#subject() };
    return { ...what, protocol: 'native', outcome: this.#failure?.code ?? 'ok', isWrite: !isQueryCode(code) };
  }

  /** Decodes the request again, as few are logged and keeping all of them decoded would cost memory. */
  #subject(): Pick<RequestDescription, 'id' | 'script'> {
    const code = this.#operationCode;
    try {
      const request = (isQueryCode(code) ? decodeQuery : decodeCommandBody)(code, this.#body) as Request;
      const batch = 'units' in request ? this.#ports.proxies?.subjectOf(this.principal, request.units) : undefined;
      return batch ?? { id: firstIdOf(request) };
    } catch {
      // It was refused as malformed or forbidden.
      return { id: undefined };
    }
  }

  #end(failure: Failure | undefined): void {
    const { principal, audited } = this;
    const { audit, recorder } = this.#ports;
    this.#failure = failure;
    if (failure?.code === 'FORBIDDEN') audit.refusal(principal.name, principal.address, failure.problem);
    else if (audited !== undefined) audit.operation(principal, audited, failure?.code ?? 'ok');
    recorder.add(this);
  }
}
