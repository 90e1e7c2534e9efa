/** Accepts direct TLS connections on libp2p's port. A connection's first byte tells whether it is TLS or libp2p. */
import type { AddressInfo, Server, Socket } from 'node:net';
import { type SecureContext, TLSSocket } from 'node:tls';
import { noteAccepted } from '@holdfast/base';
import { Acceptors, type CopyDescriptor } from './acceptors.ts';
import { bindingOf, DirectConnections, tuneSocket, tuning } from './direct-connections.ts';
import type { HostLimits } from './limits.ts';
import type { Channel } from './ports.ts';
import type { OwnContext } from './secure-context.ts';
import { clearTimeout, monotonicMs, setImmediate, setTimeout } from './timers.ts';

/** The first byte of TLS. libp2p begins with 19, the length of a protocol name. */
const TLS_HANDSHAKE = 0x16;
/**
 * The TLS alert `internal_error`, which tells a client that the node refuses more connections. A socket that just closed
 * would not say why.
 */
const refusalAlert = Buffer.from([0x15, 3, 3, 0, 2, 2, 80]);
const REFUSAL_TIMEOUT_MS = 500;
/**
 * Handshakes started per event loop turn. Each takes about 1 ms of CPU, so a burst of hundreds would otherwise stall
 * other work, such as leading the cluster.
 */
const HANDSHAKES_PER_TURN = 4;
/**
 * A busy event loop has fewer turns per second. To keep up the handshake rate, a turn starts one extra handshake for
 * each interval of this length that has passed since `#beginSoon`.
 */
const TURN_MS_PER_HANDSHAKE = 10;

/** An accepted socket that has not finished its handshake. */
interface Pending {
  /** Closes the socket on timeout. */
  readonly timer: NodeJS.Timeout;
  /** Set when the handshake starts. From then on, destroy this wrapper and never the raw socket. */
  secured: TLSSocket | undefined;
}

export interface DirectListenerOptions {
  readonly peerId: string;
  readonly context: OwnContext;
  readonly limits: HostLimits;
  readonly copyDescriptor?: CopyDescriptor | undefined;
}

export class DirectListener {
  readonly #options: DirectListenerOptions;
  readonly #connections: DirectConnections;
  readonly #handlers = new Map<string, (channel: Channel) => void>();
  readonly #pending = new Map<Socket, Pending>();
  /** Sockets whose first bytes have arrived, queued for their handshake. */
  #waiting: Socket[] = [];
  /** Connection counts in the current second, by IP address. */
  readonly #recent = new Map<string, number>();
  /** When `#beginSoon` was last called. */
  #dueAtMs = 0;
  readonly #acceptors: Acceptors[] = [];
  #isClosed = false;
  /** The port on which the server passed to `guard` listens. */
  port: number | undefined;

  constructor(options: DirectListenerOptions) {
    this.#options = options;
    this.#connections = new DirectConnections(options.limits.frameBytesMax);
  }

  /** Registers a handler for direct TLS connections that request `protocol`. Their clients are not authenticated yet. */
  handle(protocol: string, onChannel: (channel: Channel) => void): void {
    this.#handlers.set(protocol, onChannel);
  }

  /** Intercepts every connection to `server`, and passes those that are not TLS to its original handlers. */
  guard(server: Server): void {
    const others = server.listeners('connection') as ((socket: Socket) => void)[];
    server.removeAllListeners('connection');
    server.on('listening', () => {
      this.port = (server.address() as AddressInfo).port;
    });
    server.on('connection', (socket) => {
      noteAccepted();
      this.#accept(socket, () => {
        for (const accept of others) accept.call(server, socket);
      });
    });
    const { copyDescriptor } = this.#options;
    if (copyDescriptor !== undefined) this.#acceptors.push(new Acceptors(server, copyDescriptor));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const acceptors of this.#acceptors) acceptors.close();
    for (const socket of this.#pending.keys()) this.#end(socket);
    await this.#connections.close();
  }

  #accept(socket: Socket, leave: () => void): void {
    const { pendingConnectionsMax, connectionsMax, handshakeTimeoutMs } = this.#options.limits;
    // An error without a listener would end the process.
    socket.on('error', () => {});
    if (this.#pending.size >= pendingConnectionsMax && !this.#dropSilent()) {
      // Too many handshakes are pending, so refuse and close without waiting for the client.
      socket.end(refusalAlert).destroySoon();
      return;
    }
    const isRefused = this.#isClosed || !this.#isWithinRateLimit(socket.remoteAddress ?? '');
    const timer = setTimeout(() => this.#end(socket), isRefused ? REFUSAL_TIMEOUT_MS : handshakeTimeoutMs);
    this.#pending.set(socket, { timer, secured: undefined });
    socket.on('close', () => this.#settle(socket));
    if (isRefused) {
      refuse(socket);
      return;
    }
    socket.once('data', (bytes: Buffer) => {
      // Put the bytes back, so that TLS or libp2p reads from the start.
      socket.pause();
      socket.unshift(bytes);
      if (bytes[0] !== TLS_HANDSHAKE) {
        this.#settle(socket);
        try {
          leave();
          socket.resume();
        } catch {
          // libp2p throws if it has stopped listening since the socket was accepted.
          socket.destroy();
        }
      } else if (this.#connections.size < connectionsMax) this.#enqueue(socket);
      else refuse(socket);
    });
  }

  /**
   * Closes the oldest socket that has sent nothing, so that idle sockets cannot keep other nodes or an administrator's
   * client from connecting.
   */
  #dropSilent(): boolean {
    for (const [socket, { secured }] of this.#pending) {
      if (secured !== undefined || socket.bytesRead > 0) continue;
      this.#settle(socket);
      socket.end(refusalAlert).destroySoon();
      return true;
    }
    return false;
  }

  #settle(socket: Socket): void {
    clearTimeout(this.#pending.get(socket)?.timer);
    this.#pending.delete(socket);
  }

  #end(socket: Socket): void {
    (this.#pending.get(socket)?.secured ?? socket).destroy();
  }

  #isWithinRateLimit(address: string): boolean {
    if (this.#recent.size === 0) setTimeout(() => this.#recent.clear(), 1_000).unref();
    const count = (this.#recent.get(address) ?? 0) + 1;
    this.#recent.set(address, count);
    return count <= this.#options.limits.connectionsPerSecondMax;
  }

  #enqueue(socket: Socket): void {
    this.#waiting.push(socket);
    if (this.#waiting.length === 1) this.#beginSoon();
  }

  #beginSoon(): void {
    this.#dueAtMs = monotonicMs();
    setImmediate(this.#begin);
  }

  readonly #begin = async (): Promise<void> => {
    const context = await this.#options.context().catch(() => undefined);
    const count = HANDSHAKES_PER_TURN + Math.floor((monotonicMs() - this.#dueAtMs) / TURN_MS_PER_HANDSHAKE);
    for (const socket of this.#waiting.splice(0, count)) {
      if (context === undefined) socket.destroy();
      else if (!socket.destroyed) this.#secure(socket, context);
    }
    if (this.#waiting.length > 0) this.#beginSoon();
  };

  #secure(socket: Socket, secureContext: SecureContext): void {
    tuneSocket(socket);
    const secured = new TLSSocket(socket, {
      secureContext,
      isServer: true,
      ...tuning,
      // ALPN carries the channel's protocol name. Without a match, the client gets an alert.
      ALPNCallback: ({ protocols }) => protocols.find((protocol) => this.#handlers.has(protocol)),
    });
    const pending = this.#pending.get(socket);
    if (pending !== undefined) pending.secured = secured;
    secured.on('error', () => secured.destroy());
    secured.on('secure', () => {
      const onChannel = this.#handlers.get(secured.alpnProtocol || '');
      if (onChannel === undefined || this.#isClosed) {
        secured.destroy();
        return;
      }
      this.#settle(socket);
      onChannel(this.#connections.adopt(secured, { selfId: this.#options.peerId, remoteId: bindingOf(secured) }));
    });
  }
}

function refuse(socket: Socket): void {
  // Drain the socket: closing it with unread data causes a reset, which could discard the alert.
  socket.resume().end(refusalAlert);
}
