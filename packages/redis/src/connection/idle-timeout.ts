import type { Clock } from '@holdfast/base';

interface Client {
  readonly lastReadAtMs: number;
  readonly isWaiting: boolean;
  close(): void;
}

/**
 * Closes idle connections, like `timeout` in Redis. It counts its own checks instead of reading the clock, so that a pause of
 * the process does not close connections whose commands are still unread.
 */
export class IdleTimeout {
  /** 0: never. Call `schedule` after a change. */
  seconds = 0;
  readonly #clock: Clock;
  readonly #clients: ReadonlyMap<number, Client>;
  readonly #idle = new WeakMap<Client, { readonly lastReadAtMs: number; seconds: number }>();
  #isScheduled = false;

  constructor(clock: Clock, clients: ReadonlyMap<number, Client>) {
    this.#clock = clock;
    this.#clients = clients;
  }

  /** Checks once a second, for as long as there are connections. */
  schedule(): void {
    if (this.#isScheduled || this.seconds === 0 || this.#clients.size === 0) return;
    this.#isScheduled = true;
    this.#clock.after(1_000, () => {
      this.#isScheduled = false;
      if (this.seconds > 0) for (const client of this.#clients.values()) this.#check(client);
      this.schedule();
    });
  }

  #check(client: Client): void {
    const { lastReadAtMs, isWaiting } = client;
    const idle = this.#idle.get(client);
    if (isWaiting) this.#idle.delete(client);
    else if (idle?.lastReadAtMs !== lastReadAtMs) this.#idle.set(client, { lastReadAtMs, seconds: 0 });
    else if (++idle.seconds >= this.seconds) client.close();
  }
}
