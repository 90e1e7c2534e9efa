import { randomBytes } from 'node:crypto';
import { Meters } from '@holdfast/monitoring';
import type { RequestSink } from '@holdfast/protocol';
import { systemClock } from '../../node/src/system-clock.ts';
import { RequestService, type RequestServicePorts } from '../src/requests/request-service.ts';

/** Without a sink it answers like a node that is starting. */
export function testService(sink?: RequestSink, ports: Partial<RequestServicePorts> = {}): RequestService {
  const service = new RequestService({
    clock: systemClock,
    randomBytes,
    soon: queueMicrotask,
    meter: new Meters(() => 0).requests,
    log: () => {},
    ...ports,
  });
  if (sink !== undefined) service.attach(sink, () => 1_000);
  return service;
}
