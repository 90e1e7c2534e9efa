import { randomBytes } from 'node:crypto';
import { Meters } from '@holdfast/monitoring';
import type { RequestSink } from '@holdfast/protocol';
import type { FailoverSink } from '../../packages/frontend/src/requests/attached-member.ts';
import { RequestService, type RequestServicePorts } from '../../packages/frontend/src/requests/request-service.ts';
import { retryingRoute } from '../../packages/frontend/src/requests/retry-loop.ts';
import { systemClock } from '../../packages/node/src/system-clock.ts';

/** Without a sink it answers like a node that is starting. */
export function testService(sink?: RequestSink, ports: Partial<RequestServicePorts> = {}): RequestService {
  const service = new RequestService({
    route: retryingRoute,
    clock: systemClock,
    randomBytes,
    soon: queueMicrotask,
    meter: new Meters(() => 0).requests,
    log: () => {},
    ...ports,
  });
  if (sink !== undefined) attachSink(service, sink);
  return service;
}

/** A member without peers or state. */
export function attachSink(service: RequestService, sink: RequestSink, birthTimeMs = (): number => 1_000): void {
  const failover: FailoverSink = {
    isForwarding: false,
    submitView: (_query, _timeoutMs, target) => target.fail(0, { code: 'NOT_READY', problem: 'there is no state' }),
    submitWrite: (...write) => sink.submitWrite(...write),
    submitQuery: (...query) => sink.submitQuery(...query),
  };
  service.attach({ local: sink, failover, state: service.state, birthTimeMs });
}
