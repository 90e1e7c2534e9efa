/**
 * A direct connection is one channel over its own TLS 1.3 socket. The server uses its libp2p certificate. The client
 * has no certificate: it authenticates later, with credentials that are bound to the connection.
 */

import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { isLoopback, tcpKeepAlive, withoutIPv4Mapping } from '@holdfast/base';
import { formatAddress } from './address.ts';
import { StreamChannel } from './channel.ts';
import { TransportError } from './errors.ts';
import type { Channel } from './ports.ts';
import { SocketStream } from './socket-stream.ts';
import { clearTimeout, setTimeout } from './timers.ts';

/** Bytes that TLS buffers before it signals backpressure. Node's types omit this TLS option. */
export const tuning = { highWaterMark: 262_144 };
/**
 * Sets the key exchange curves, because P-384, the default of Node.js 20, makes a handshake five times as expensive for
 * both ends.
 */
export const tlsSettings = { minVersion: 'TLSv1.3', maxVersion: 'TLSv1.3', ecdhCurve: 'X25519:P-256' } as const;

/** How long `close` lets channels send what they have queued. */
const CLOSE_TIMEOUT_MS = 1_500;
const unsent = { code: 'CLOSED', problem: 'the transport closed before all data was sent' } as const;

export function tuneSocket(socket: Socket): void {
  socket.setNoDelay(true);
  socket.setKeepAlive(true, tcpKeepAlive.keepAliveInitialDelay);
}

/**
 * The TLS channel binding (RFC 9266), which only the two ends of this connection know. With a man in the middle, client
 * and server get different values.
 */
export function bindingOf(secured: TLSSocket): string {
  return secured.exportKeyingMaterial(32, 'EXPORTER-Channel-Binding', Buffer.alloc(0)).toString('hex');
}

export class DirectConnections {
  readonly #frameBytesMax: number;
  readonly #open = new Map<SocketStream, Channel>();
  readonly #unref: boolean;

  /** @param options.unref the connections do not keep the process alive */
  constructor(frameBytesMax: number, { unref = false } = {}) {
    this.#frameBytesMax = frameBytesMax;
    this.#unref = unref;
  }

  get size(): number {
    return this.#open.size;
  }

  /** Wraps a connection in a channel, after its handshake. */
  adopt(secured: TLSSocket, ids: { readonly selfId: string; readonly remoteId: string }): Channel {
    const [host, port] = [withoutIPv4Mapping(secured.remoteAddress), secured.remotePort ?? 0];
    const remote = { peerId: ids.remoteId, address: formatAddress({ host, port }), loopback: isLoopback(host) };
    if (this.#unref) secured.unref();
    const stream = new SocketStream(secured);
    const channel = new StreamChannel(stream, { remote, selfId: ids.selfId }, this.#frameBytesMax);
    this.#open.set(stream, channel);
    stream.addEventListener('close', () => this.#open.delete(stream));
    return channel;
  }

  async close(): Promise<void> {
    await closeChannels(this.#open);
    for (const stream of this.#open.keys()) stream.abort(new TransportError(unsent));
  }
}

/** Closes all channels gracefully, and aborts those that cannot send their queued data in time. */
export async function closeChannels(open: { values(): Iterable<Channel> }): Promise<void> {
  const timer = setTimeout(() => {
    for (const channel of open.values()) channel.abort(new TransportError(unsent));
  }, CLOSE_TIMEOUT_MS);
  await Promise.all([...open.values()].map((channel) => channel.close()));
  clearTimeout(timer);
}
