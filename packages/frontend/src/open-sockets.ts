import type { Server, Socket } from 'node:net';
import { noteAccepted } from '@holdfast/base';
import type { ConnectionSlot, ListenerSlots } from './resources/connection-limits.ts';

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
      socket.once('close', () => {
        slot.release();
        this.#sockets.delete(socket);
        if (this.#byAddresses.get(key) === open) this.#byAddresses.delete(key);
      });
    });
    server.on('tlsClientError', (_error: Error, socket: Socket) => socket.destroy());
  }

  /** Undefined if the socket has closed, or did not come from the server. */
  find(socket: Socket): OpenSocket | undefined {
    return this.#byAddresses.get(keyOf(socket));
  }

  destroy(): void {
    for (const socket of this.#sockets) socket.destroy();
  }
}

function keyOf({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`;
}
