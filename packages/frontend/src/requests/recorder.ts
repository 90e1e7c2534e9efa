import type { Clock } from '@holdfast/base';
import type { Mark, RequestMeter, SlowRequest } from '@holdfast/monitoring';
import type { Principal } from '../principal.ts';

export interface RecorderPorts {
  readonly clock: Clock;
  readonly meter: RequestMeter;
  /** Runs at the end of this turn of the event loop. */
  readonly soon: (run: () => void) => void;
}

export interface RequestDescription extends Pick<SlowRequest, 'protocol' | 'operation' | 'id' | 'script' | 'outcome'> {
  readonly isWrite: boolean;
}

/** A completed request of any listener. */
export interface Measurement {
  /** Undefined if the request does not count as client traffic. */
  readonly caller: Principal | undefined;
  readonly startedAtMs: number;
  /** Undefined if the request is excluded from the slow log. */
  readonly start: Mark | undefined;
  readonly receivedBytes: number;
  readonly sentBytes: number;
  /** The size of a Redis transaction's queued commands, which the slow log adds to the request's size. */
  readonly queuedBytes?: number;
  readonly isError: boolean;
  /** Adds the request to the statistics of its operation or command. */
  measure?(durationMs: number): void;
  /** Called only for the few requests that enter the slow log. */
  describe(): RequestDescription;
}

/** Records traffic, latency and slow requests. The requests whose replies are sent together share one clock reading. */
export class Recorder {
  readonly #ports: RecorderPorts;
  #completed: Measurement[] = [];
  #isScheduled = false;

  constructor(ports: RecorderPorts) {
    this.#ports = ports;
  }

  add(request: Measurement): void {
    this.#completed.push(request);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#ports.soon(this.#endTurn);
  }

  /** Records the completed requests now, for a listener that sends its replies before the end of the turn. */
  flush(): void {
    const completed = this.#completed;
    if (completed.length === 0) return;
    this.#completed = [];
    const nowMs = this.#ports.clock.monotonicMs();
    for (const request of completed) this.#record(request, nowMs);
  }

  readonly #endTurn = (): void => {
    this.#isScheduled = false;
    this.flush();
  };

  #record(request: Measurement, nowMs: number): void {
    const { caller, start, receivedBytes, sentBytes, queuedBytes = 0 } = request;
    const durationMs = nowMs - request.startedAtMs;
    request.measure?.(durationMs);
    if (caller === undefined) return;
    const { clock, meter } = this.#ports;
    const counts = meter.traffic.of(caller);
    counts.requests += 1;
    counts.receivedBytes += receivedBytes;
    counts.sentBytes += sentBytes;
    if (request.isError) counts.errors += 1;
    const sizeBytes = queuedBytes + receivedBytes + sentBytes;
    if (start === undefined || !meter.slowLog.admits(caller, durationMs, sizeBytes, nowMs)) return;
    const { isWrite, ...what } = request.describe();
    meter.slowLog.add({ ...what, atMs: clock.wallMs(), caller, durationMs, sizeBytes }, start, isWrite);
  }
}
