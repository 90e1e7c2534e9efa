import type { Clock } from '@holdfast/base';
import type { RequestMeter } from '@holdfast/monitoring';
import { type Failure, type Operation, operationCodes, type ReplyTarget, type Request } from '@holdfast/protocol';
import { redact } from '../authorization/authorize.ts';
import type { Principal } from '../principal.ts';
import type { AuditLog } from './audit-log.ts';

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
  /** The number of client commands that it carries. */
  commands = 1;
  /** How many of them are reads that were pipelined with writes. */
  reads = 0;
  readonly #recorder: Recorder;
  readonly #target: ReplyTarget;

  constructor(recorder: Recorder, principal: Principal, operationCode: number, target: ReplyTarget) {
    this.principal = principal;
    this.operationCode = operationCode;
    this.startedAtMs = recorder.nowMs();
    this.#recorder = recorder;
    this.#target = target;
  }

  reply(number: number, operation: Operation, answer: object): void {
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

  record(submission: Submission): void {
    const { principal, audited, failure } = submission;
    if (failure?.code === 'FORBIDDEN') this.#audit.refusal(principal.name, principal.address, failure.problem);
    else if (audited !== undefined) this.#audit.operation(principal, audited, failure?.code ?? 'ok');
    if (this.#completed.push(submission) === 1) this.#ports.soon(this.#measure);
  }

  /** Latency lasts until the end of the turn, when its replies are sent together. */
  readonly #measure = (): void => {
    const { meter } = this.#ports;
    const nowMs = this.nowMs();
    for (const { principal, operationCode, startedAtMs, failure, commands, reads } of this.#completed) {
      for (let i = 0; i < commands; i += 1) {
        const code = i < reads ? operationCodes.get : operationCode;
        if (failure === undefined) meter.served(code, nowMs - startedAtMs);
        else meter.failed(code, failure.code, nowMs - startedAtMs);
        meter.countForToken(principal.name, failure?.code);
      }
    }
    this.#completed = [];
  };
}
