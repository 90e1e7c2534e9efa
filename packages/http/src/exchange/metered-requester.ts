import { belongsInSlowLog, firstIdOf, type Measurement, Requester } from '@holdfast/frontend';
import { isErrorCode } from '@holdfast/monitoring';
import { type FailureCode, isWrite, operationCodes, type Request } from '@holdfast/protocol';

/**
 * Submits the operations of one HTTP request. Traffic statistics and the slow log count them as one request, named
 * after the first operation on sessions.
 */
export class MeteredRequester extends Requester {
  #first: Request | undefined;
  #startedAtMs = 0;
  #start: Measurement['start'];

  /** Called once the response is ready. */
  finish(receivedBytes: number, sentBytes: number, failureCode: FailureCode | undefined): void {
    this.service.recorder.add({
      caller: this.principal,
      startedAtMs: this.#startedAtMs,
      start: this.#start,
      receivedBytes,
      sentBytes,
      isError: isErrorCode(failureCode),
      describe: () => {
        const request = this.#first as Request;
        const outcome = failureCode ?? 'ok';
        return {
          protocol: 'http',
          operation: request.type,
          id: firstIdOf(request),
          outcome,
          isWrite: isWrite(request),
        };
      },
    });
  }

  /** Timing starts at the first operation, so that a slow upload does not count as the cluster's latency. */
  protected override submit(...args: Parameters<Requester['submit']>): Promise<unknown> {
    if (this.#first === undefined && belongsInSlowLog(operationCodes[args[0].type])) {
      [this.#first] = args;
      this.#startedAtMs = this.service.clock.monotonicMs();
      this.#start = this.service.meter.timeline.mark(this.#startedAtMs);
    }
    return super.submit(...args);
  }
}
