import type { Dispatcher } from './dispatcher.ts';
import type { RequestId } from './identity.ts';
import type { OpenRequest } from './open-request.ts';

/**
 * Retries the writes of other clients, such as this program before a restart. A connection carries one client ID, so
 * each ID gets its own dispatcher. Idle dispatchers are closed when a new one is needed.
 */
export class EarlierClients {
  readonly #open: (id: RequestId) => Dispatcher;
  /** Keyed by client ID in hex. */
  readonly #dispatchers = new Map<string, Dispatcher>();

  constructor(open: (id: RequestId) => Dispatcher) {
    this.#open = open;
  }

  repeat(request: OpenRequest, id: RequestId, signal: AbortSignal | undefined): Promise<unknown> {
    const name = Buffer.from(id.clientId).toString('hex');
    let dispatcher = this.#dispatchers.get(name);
    if (dispatcher === undefined) {
      this.#closeIdle();
      dispatcher = this.#open(id);
      this.#dispatchers.set(name, dispatcher);
    }
    return dispatcher.repeat(request, id.sequence, signal);
  }

  #closeIdle(): void {
    for (const [name, dispatcher] of this.#dispatchers) {
      if (!dispatcher.isIdle) continue;
      this.#dispatchers.delete(name);
      void dispatcher.close();
    }
  }

  async close(): Promise<void> {
    await Promise.all([...this.#dispatchers.values()].map((dispatcher) => dispatcher.close()));
  }
}
