import type { Clock } from '@holdfast/base';
import type { RequestMeter } from '@holdfast/monitoring';
import type { Failure, Operation, ReplyTarget, Request } from '@holdfast/protocol';
import type { Principal } from '../principal.ts';
import type { AuditLog } from './audit-log.ts';

interface Recorders {
  readonly clock: Clock;
  readonly meter: RequestMeter;
  readonly audit: AuditLog;
}

/** One request in progress. It records the outcome in metrics and the audit log, then passes it on. */
export class Submission implements ReplyTarget {
  readonly principal: Principal;
  /** Set for an authorized administrative request. */
  audited: Request | undefined;
  readonly #recorders: Recorders;
  readonly #operationCode: number;
  readonly #target: ReplyTarget;
  readonly #startedAtMs: number;

  constructor(recorders: Recorders, principal: Principal, operationCode: number, target: ReplyTarget) {
    this.principal = principal;
    this.#recorders = recorders;
    this.#operationCode = operationCode;
    this.#target = target;
    this.#startedAtMs = recorders.clock.monotonicMs();
  }

  get elapsedMs(): number {
    return this.#recorders.clock.monotonicMs() - this.#startedAtMs;
  }

  reply(number: number, operation: Operation, answer: object): void {
    const { meter, audit } = this.#recorders;
    meter.served(this.#operationCode, this.elapsedMs);
    meter.countForToken(this.principal.name, undefined);
    if (this.audited !== undefined) audit.operation(this.principal, this.audited, 'ok');
    this.#target.reply(number, operation, answer);
  }

  fail(number: number, failure: Failure): void {
    const { meter, audit } = this.#recorders;
    const { name, address } = this.principal;
    meter.failed(this.#operationCode, failure.code, this.elapsedMs);
    meter.countForToken(name, failure.code);
    if (failure.code === 'FORBIDDEN') audit.refusal(name, address, failure.problem);
    else if (this.audited !== undefined) audit.operation(this.principal, this.audited, failure.code);
    this.#target.fail(number, failure);
  }
}
