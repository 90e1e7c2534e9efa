import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

/** Holds requests inside an application, so that a race has the same order every time, and needs no sleep. */
export class Gates implements Disposable {
  readonly #waiting = new Map<string, (response: ServerResponse) => void>();
  readonly #server = createServer(({ url = '' }, response) => this.#waiting.get(url)?.(response));

  static async start(): Promise<Gates> {
    const gates = new Gates();
    await once(gates.#server.listen(0, '127.0.0.1'), 'listening');
    return gates;
  }

  /**
   * Runs `meanwhile` while a request waits at its gate, and resolves once the request has ended. It may fail after the gate,
   * because some frameworks refuse to save a deleted session.
   */
  async hold(request: (gate: string) => Promise<unknown>, meanwhile: () => Promise<unknown>): Promise<void> {
    const path = `/${crypto.randomUUID()}`;
    const arrived = new Promise<ServerResponse>((resolve) => this.#waiting.set(path, resolve));
    const running = request(`http://127.0.0.1:${(this.#server.address() as AddressInfo).port}${path}`);
    const passed = running.then(() => assert.fail('a request did not wait at its gate'));
    const response = await Promise.race([arrived, passed]).finally(() => this.#waiting.delete(path));
    try {
      await meanwhile();
    } finally {
      response.end();
      await running.catch(() => {});
    }
  }

  [Symbol.dispose](): void {
    this.#server.close().closeAllConnections();
  }
}
