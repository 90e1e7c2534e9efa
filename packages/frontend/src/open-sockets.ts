import type { Server, Socket } from 'node:net';
import { Server as TlsServer } from 'node:tls';
import { afterAccepts, isAcceptFlood, isAccepting, noteAccepted } from '@holdfast/base';
import type { ConnectionSlot, ListenerSlots } from './resources/connection-limits.ts';
import { handleFailedHandshakes } from './tls-failures.ts';

/** During a connection flood, this many new sockets start reading per turn of the event loop. */
const RESUMED_PER_TURN = 16;

interface OpenSocket {
  readonly slot: ConnectionSlot;
  /** Called before the connection is closed to free its slot for a newer one, so that the client can be told why. */
  onDisplaced: (() => void) | undefined;
}

/**
 * Tracks all connections of a server, and their slots in the connection limit. Listeners do not see a socket until its
 * TLS handshake is done, so this class must destroy such sockets at shutdown. Otherwise `server.close` would wait for
 * them, forever if the server allows half-open sockets.
 */
export class OpenSockets {
  readonly #sockets = new Set<Socket>();
  /** Keyed by remote and local address, which a TLS socket shares with its TCP socket. */
  readonly #byAddresses = new Map<string, OpenSocket>();
  /** Sockets paused during a flood, oldest first. Reading their requests would slow down accepting on all listeners. */
  readonly #unread = new Set<Socket>();
  #isResuming = false;

  constructor(server: Server, slots: ListenerSlots) {
    server.prependListener('connection', (socket) => {
      noteAccepted();
      const key = keyOf(socket);
      const slot = slots.take(() => {
        open.onDisplaced?.();
        socket.destroy();
      });
      const open: OpenSocket = { slot, onDisplaced: undefined };
      this.#sockets.add(socket);
      this.#byAddresses.set(key, open);
      // Pause in a microtask, after the listener has started reading. Skip TLS, which reads even from a paused socket.
      if (isAcceptFlood() && !(server instanceof TlsServer)) queueMicrotask(() => this.#postpone(socket));
      socket.once('close', () => {
        slot.release();
        this.#sockets.delete(socket);
        this.#unread.delete(socket);
        if (this.#byAddresses.get(key) === open) this.#byAddresses.delete(key);
      });
    });
    if (server instanceof TlsServer) handleFailedHandshakes(server, slots);
  }

  /** Connections may be waiting to be accepted, or to be read for the first time. */
  get hasBacklog(): boolean {
    return isAccepting() || this.#unread.size > 0;
  }

  /** Undefined if the socket has closed, or did not come from the server. */
  find(socket: Socket): OpenSocket | undefined {
    return this.#byAddresses.get(keyOf(socket));
  }

  destroy(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #postpone(socket: Socket): void {
    if (socket.destroyed) return;
    this.#unread.add(socket.pause());
    if (!this.#isResuming) setImmediate(afterAccepts, this.#resumeSome);
    this.#isResuming = true;
  }

  readonly #resumeSome = (): void => {
    let left = RESUMED_PER_TURN;
    for (const socket of this.#unread) {
      if (left-- === 0) break;
      this.#unread.delete(socket.resume());
    }
    this.#isResuming = this.#unread.size > 0;
    if (this.#isResuming) setImmediate(afterAccepts, this.#resumeSome);
  };
}

function keyOf({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`;
}
