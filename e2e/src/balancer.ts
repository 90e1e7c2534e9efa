import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';

/** What stands before several nodes: each connection goes to the next one that takes it. */
export class Balancer implements Disposable {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  static async start(ports: readonly number[]): Promise<Balancer> {
    const balancer = new Balancer(ports);
    await once(balancer.#server.listen(0, '127.0.0.1'), 'listening');
    return balancer;
  }

  private constructor(ports: readonly number[]) {
    let turn = 0;
    this.#server = createServer((client) => {
      turn += 1;
      this.#keep(client);
      this.#join(
        client,
        ports.map((_, at) => ports[(turn + at) % ports.length] ?? 0),
      );
    });
  }

  get port(): number {
    const address = this.#server.address();
    return typeof address === 'object' && address !== null ? address.port : 0;
  }

  #join(client: Socket, [port, ...others]: readonly number[]): void {
    if (port === undefined || client.destroyed) {
      client.destroy();
      return;
    }
    const node = this.#keep(connect(port, '127.0.0.1'));
    const tryNext = () => this.#join(client, others);
    node.once('error', tryNext);
    node.once('connect', () => {
      node.off('error', tryNext);
      client.pipe(node).pipe(client);
      client.once('close', () => node.destroy());
      node.once('close', () => client.destroy());
    });
  }

  #keep(socket: Socket): Socket {
    this.#sockets.add(socket);
    return socket.on('error', () => {}).once('close', () => this.#sockets.delete(socket));
  }

  [Symbol.dispose](): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }
}
