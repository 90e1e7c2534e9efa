import type { Server, Socket } from 'node:net';
import { Server as TlsServer } from 'node:tls';
import { afterAccepts, isAcceptFlood, isAccepting, noteAccepted } from '@holdfast/base';
import type { ConnectionSlot, ListenerSlots } from './resources/connection-limits.ts';
import { handleFailedHandshakes } from './tls-failures.ts';

/** Of the sockets that were accepted in a flood, so many begin to be read in one turn of the event loop. */
const RESUMED_PER_TURN = 16;

interface OpenSocket {
  readonly slot: ConnectionSlot;
  /** Tells the client why its connection is about to be closed. */
  onDisplaced: (() => void) | undefined;
}

/**
 * All connections of a server, each in a slot. One whose TLS handshake is not over is known to nobody else: the server waits
 * for it when it closes, and never lets go of it where sockets may be half open.
 */
export class OpenSockets {
  readonly #sockets = new Set<Socket>();
  /** By both addresses, which a TLS socket has in common with the socket beneath it. */
  readonly #byAddresses = new Map<string, OpenSocket>();
  /** Accepted in a flood and not yet read, oldest first. Their requests would slow down accepting on all listeners. */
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
      // In a microtask, because the listener's own handler starts to read. TLS reads beneath the socket.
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
