/**
 * Node.js accepts one connection per listening descriptor in each turn of the event loop. A busy node has few turns, so
 * a flood would keep members and administrators in the backlog until they give up. Copies of the descriptor multiply
 * the rate.
 */
import cluster from 'node:cluster';
import { createServer, type Server, type ServerOpts } from 'node:net';
import { isAcceptFlood, tcpKeepAlive } from '@holdfast/base';

/** Linux's default maximum. Beyond it, the kernel drops connection attempts, and each is repeated only after seconds. */
export const BACKLOG = 4_096;
const COPIES = 15;

/** Like `dup`, which Node.js lacks. Undefined if it fails. */
export type CopyDescriptor = (descriptor: number) => number | undefined;

/** Adds listening descriptors to a server during its first connection flood. The server emits their connections. */
export class Acceptors {
  readonly #server: Server;
  readonly #copyDescriptor: CopyDescriptor;
  readonly #copies: Server[] = [];

  constructor(server: Server, copyDescriptor: CopyDescriptor) {
    this.#server = server;
    this.#copyDescriptor = copyDescriptor;
    // The listeners of a cluster worker belong to its primary process.
    if (cluster.isPrimary) server.on('connection', this.#copyInFlood);
  }

  close(): void {
    this.#server.off('connection', this.#copyInFlood);
    for (const copy of this.#copies.splice(0)) copy.close();
  }

  readonly #copyInFlood = (): void => {
    const server = this.#server;
    while (this.#copies.length < COPIES && isAcceptFlood() && server.listening) {
      // Node's types omit `_handle`.
      const fd = this.#copyDescriptor((server as unknown as { _handle: { fd: number } })._handle.fd);
      if (fd === undefined) return;
      const { allowHalfOpen, noDelay } = server as ServerOpts;
      const copy = createServer({ allowHalfOpen, noDelay, ...tcpKeepAlive }, (socket) =>
        server.emit('connection', socket),
      );
      this.#copies.push(copy.on('error', () => {}).listen({ fd }, BACKLOG));
    }
  };
}
