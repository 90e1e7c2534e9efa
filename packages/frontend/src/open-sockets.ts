import type { Server, Socket } from 'node:net';

/**
 * All connections of a server. One whose TLS handshake is not over is known to nobody else: the server waits for it when it
 * closes, and never lets go of it where sockets may be half open.
 */
export class OpenSockets {
  readonly #sockets = new Set<Socket>();

  constructor(server: Server) {
    server.on('connection', (socket) => {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
    });
    server.on('tlsClientError', (_error: Error, socket: Socket) => socket.destroy());
  }

  destroy(): void {
    for (const socket of this.#sockets) socket.destroy();
  }
}
