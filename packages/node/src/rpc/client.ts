import { setMaxListeners } from 'node:events';
import type { Clock } from '@holdfast/base';
import type { Channel, Dialler } from '@holdfast/transport';
import type { Endpoint } from './protocol.ts';
import { RpcStream } from './stream.ts';
import { withTimeout } from './timeout.ts';

export interface ClientPorts {
  readonly host: Pick<Dialler, 'dial'>;
  readonly clock: Clock;
  /** Aborts the dial, and later the stream. */
  readonly signal?: AbortSignal | undefined;
}

export interface Target {
  readonly address: string;
  /** If given, the dial fails unless the node at `address` has this peer ID. */
  readonly peerId?: string | undefined;
}

/** @throws {TransportError} */
export function dial(
  { host, clock, signal }: ClientPorts,
  { id, dialTimeoutMs, frameBytesMax }: Endpoint,
  { address, peerId }: Target,
): Promise<Channel> {
  // Streams to many peers may share one signal, so disable Node's warning about too many listeners.
  if (signal !== undefined) setMaxListeners(0, signal);
  return withTimeout(clock, dialTimeoutMs, signal, async (signal) => {
    const channel = await host.dial(address, id, peerId === undefined ? { signal } : { peerId, signal });
    if (frameBytesMax !== undefined) channel.frameBytesMax = frameBytesMax;
    return channel;
  });
}

/** The peer was reached and authenticated, but does not serve the protocol. */
export function isUnsupported(error: unknown): boolean {
  return Object(error).code === 'PROTOCOL_NOT_SUPPORTED';
}

/** Opens a stream, which the caller must close. @throws {TransportError} */
export async function connect(ports: ClientPorts, endpoint: Endpoint, target: Target): Promise<RpcStream> {
  return new RpcStream(await dial(ports, endpoint, target), ports.clock, ports.signal);
}

/** Opens a stream for the duration of `use`. @throws {TransportError} if the dial fails; any error of `use` */
export async function withStream<T>(
  ports: ClientPorts,
  endpoint: Endpoint,
  target: Target,
  use: (stream: RpcStream) => Promise<T>,
): Promise<T> {
  const stream = await connect(ports, endpoint, target);
  try {
    return await use(stream);
  } finally {
    void stream.close();
  }
}
