import { belongsInSlowLog, firstIdOf, Requester } from '@holdfast/frontend';
import { isErrorCode, type Mark } from '@holdfast/monitoring';
import { type FailureCode, isWrite, type Request } from '@holdfast/protocol';

/** The requester of one HTTP exchange. It counts the exchange as one request, named after its first operation. */
export class MeteredRequester extends Requester {
  #first: Request | undefined;
  #startedAtMs = 0;
  #start: Mark | undefined;

  /** The exchange has its answer. */
  finish(receivedBytes: number, sentBytes: number, failureCode: FailureCode | undefined): void {
    const { principal: caller, service } = this;
    const { clock, meter } = service;
    const counts = meter.traffic.of(caller);
    counts.requests += 1;
    counts.receivedBytes += receivedBytes;
    counts.sentBytes += sentBytes;
    if (isErrorCode(failureCode)) counts.errors += 1;
    const [request, start] = [this.#first, this.#start];
    if (request === undefined || start === undefined) return;
    const nowMs = clock.monotonicMs();
    const [durationMs, sizeBytes] = [nowMs - this.#startedAtMs, receivedBytes + sentBytes];
    if (!meter.slowLog.admits(caller, durationMs, sizeBytes, nowMs)) return;
    const what = { operation: request.type, id: firstIdOf(request), outcome: failureCode ?? 'ok' };
    meter.slowLog.add(
      { ...what, protocol: 'http', atMs: clock.wallMs(), caller, durationMs, sizeBytes },
      start,
      isWrite(request),
    );
  }

  /** The time starts here, so that a slow upload is not blamed on the cluster. */
  protected override submit(...args: Parameters<Requester['submit']>): Promise<unknown> {
    if (this.#first === undefined && belongsInSlowLog(args[0].type)) {
      [this.#first] = args;
      this.#startedAtMs = this.service.clock.monotonicMs();
      this.#start = this.service.meter.timeline.mark(this.#startedAtMs);
    }
    return super.submit(...args);
  }
}
