/** Sends a string to any node, member or not. The node answers only whether it equals the one given to `serveProbe`. */
import type { Clock } from '@holdfast/base';
import type { Host } from '@holdfast/transport';
import type { Method, Protocol } from './protocol.ts';
import { boolean, message, text } from './schema.ts';
import { RpcServer } from './server.ts';
import type { RpcStream } from './stream.ts';

const probe: Method<string, boolean> = {
  request: message('the probe', 1_024, text),
  response: message('the response to a probe', 1_024, boolean),
  timeoutMs: 3_000,
};

export function probeProtocol(id: string): Protocol<string> {
  return {
    id,
    callers: 'anyone',
    request: probe.request,
    dialTimeoutMs: 3_000,
    requestTimeoutMs: 3_000,
    streamsMax: 64,
    refuse: () => undefined,
  };
}

export function serveProbe(ports: { host: Host; clock: Clock }, protocol: Protocol<string>, own: string): void {
  new RpcServer(protocol, { ...ports, handle: (value, stream) => stream.send(probe.response, value === own) }).start();
}

export function isMatch(stream: RpcStream, value: string): Promise<boolean> {
  return stream.call(probe, value);
}
