import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';

/** Carries one application's connections to a proxy, so that a case can give that application alone an outage. */
export class Relay implements Disposable {
  /** The given URL, with the relay's address. */
  url = '';
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly #tracking = new Set<Socket>();
  #isCut = false;

  static async to(url: string): Promise<Relay> {
    const target = new URL(url);
    const relay = new Relay(target.hostname, Number(target.port));
    await once(relay.#server.listen(0, '127.0.0.1'), 'listening');
    target.host = `127.0.0.1:${(relay.#server.address() as AddressInfo).port}`;
    relay.url = target.href;
    return relay;
  }

  private constructor(host: string, port: number) {
    this.#server = createServer({ noDelay: true }, (near) => {
      if (this.#isCut) return void near.destroy();
      const far = connect({ port, host, noDelay: true });
      const close = (): void => {
        for (const socket of [near, far]) socket.destroy();
        for (const set of [this.#sockets, this.#tracking]) set.delete(near);
      };
      for (const socket of [near, far]) socket.on('error', close).on('close', close);
      this.#sockets.add(near);
      near.pipe(far).pipe(near);
      near.on('data', (chunk) => chunk.includes('TRACKING') && this.#tracking.add(near));
    });
  }

  get connections(): number {
    return this.#sockets.size;
  }

  /** The open connections that have sent `CLIENT TRACKING`. */
  get subscriptions(): number {
    return this.#tracking.size;
  }

  /** Closes all connections, and accepts none while `meanwhile` runs. */
  async cut(meanwhile: () => Promise<unknown>): Promise<void> {
    this.#isCut = true;
    for (const socket of this.#sockets) socket.destroy();
    await meanwhile();
    this.#isCut = false;
  }

  [Symbol.dispose](): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }
}
