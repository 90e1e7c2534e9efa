/**
 * Node.js accepts one connection per listening descriptor in each event loop iteration. On a busy node iterations are
 * slow, so a connection flood would keep peers and administrators in the listen backlog until they time out.
 * Duplicating the descriptor multiplies the accept rate.
 */
import cluster from 'node:cluster';
import { createServer, type Server, type ServerOpts } from 'node:net';
import { isAcceptFlood, tcpKeepAlive } from '@holdfast/base';

/**
 * The listen backlog, at Linux's default maximum. When it is full, connection attempts are dropped, and retried only
 * seconds later.
 */
export const BACKLOG = 4_096;
const COPIES = 15;

/** Like `dup`, which Node.js lacks. Undefined if it fails. */
export type CopyDescriptor = (descriptor: number) => number | undefined;

/**
 * Duplicates a server's listening descriptor during its first connection flood. The copies pass their connections to
 * the server.
 */
export class Acceptors {
  readonly #server: Server;
  readonly #copyDescriptor: CopyDescriptor;
  readonly #copies: Server[] = [];

  constructor(server: Server, copyDescriptor: CopyDescriptor) {
    this.#server = server;
    this.#copyDescriptor = copyDescriptor;
    // A `node:cluster` worker has no descriptor to copy, because the primary process owns its listeners.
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
