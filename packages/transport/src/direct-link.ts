/**
 * Direct links: TLS 1.3 on a socket of its own, with one channel and nothing else on it. The listening end has the same
 * certificate as for libp2p. The dialling end has none: what it proves by other means is bound to the link itself.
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

/** Bytes that may wait inside TLS before a writer is told to wait. Node's types do not know that TLS takes this too. */
export const tuning = { highWaterMark: 262_144 };
/** By itself Node.js 20 takes P-384, with which a handshake costs both ends five times as much. */
export const tlsSettings = { minVersion: 'TLSv1.3', maxVersion: 'TLSv1.3', ecdhCurve: 'X25519:P-256' } as const;

/** How long `close` lets channels send what they have queued. */
const closeTimeoutMs = 1_500;
const unsent = { code: 'CLOSED', problem: 'the transport closed before all data was sent' } as const;

export function tuneSocket(socket: Socket): void {
  socket.setNoDelay(true);
  socket.setKeepAlive(true, tcpKeepAlive.keepAliveInitialDelay);
}

/** A value that only the two ends of this link have (RFC 9266): who stands between two links has two of them. */
export function bindingOf(secured: TLSSocket): string {
  return secured.exportKeyingMaterial(32, 'EXPORTER-Channel-Binding', Buffer.alloc(0)).toString('hex');
}

/** The direct links of one host that are open. */
export class DirectLinks {
  readonly #frameBytesMax: number;
  readonly #open = new Map<SocketStream, Channel>();
  readonly #unref: boolean;

  /** @param options.unref the links do not keep the process alive */
  constructor(frameBytesMax: number, { unref = false } = {}) {
    this.#frameBytesMax = frameBytesMax;
    this.#unref = unref;
  }

  get size(): number {
    return this.#open.size;
  }

  /** The channel on a link whose handshake is done. */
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

/** Sends what the channels have queued, as far as the far ends take it soon, and closes all. */
export async function closeChannels(open: { values(): Iterable<Channel> }): Promise<void> {
  const timer = setTimeout(() => {
    for (const channel of open.values()) channel.abort(new TransportError(unsent));
  }, closeTimeoutMs);
  await Promise.all([...open.values()].map((channel) => channel.close()));
  clearTimeout(timer);
}
