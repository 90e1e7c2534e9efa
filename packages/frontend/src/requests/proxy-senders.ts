import { TransientMap } from '@holdfast/base';
import type { WireRequest, WriteSender } from '@holdfast/protocol';
import { proposalValidity, Sender } from './late-writes.ts';
import type { PauseWatch } from './pause-watch.ts';

/**
 * Tracks which writes the clients behind one proxy connection still wait for. As with the node's own Redis clients,
 * only those writes may be proposed. The proxy reports an abandoned write by canceling it, by sending a
 * `lowestUnanswered` above the write's sequence number, or by disconnecting.
 */
export class ProxySenders {
  readonly #pauses: PauseWatch;
  /** The writes that the proxy still waits for, by request number. */
  readonly #awaited = new TransientMap<number, Sender>();
  #lowestUnanswered = 0;

  constructor(pauses: PauseWatch) {
    this.#pauses = pauses;
  }

  /** Notes what a write says about the earlier ones, even if it is refused. */
  observe({ lowestUnanswered, body }: WireRequest): void {
    this.#pauses.onProxyInput(body.length);
    this.#lowestUnanswered = Math.max(this.#lowestUnanswered, lowestUnanswered);
  }

  add(request: WireRequest, nowMs: number): WriteSender {
    const { number, sequence } = request;
    const sender = new Sender(this.#pauses, nowMs);
    this.observe(request);
    this.#awaited.set(number, sender);
    return {
      validity: (atMs, leaderSinceMs = nowMs) => {
        if (this.#awaited.get(number) !== sender || sequence < this.#lowestUnanswered) return 'never';
        if (sender.awaitsCatchUp(atMs)) return 'later';
        // A write is held back while its age is near a common client timeout, in case the client gives up. A leader
        // change resets that age, so that the new leader gets the write at once.
        return sender.lessUnreadTime(proposalValidity(Math.max(nowMs, leaderSinceMs), atMs), atMs);
      },
    };
  }

  /** The write was answered or canceled. */
  remove(number: number): void {
    this.#awaited.delete(number);
  }

  /** The connection has closed, or has a new client ID, whose writes are numbered from 1. */
  clear(): void {
    this.#lowestUnanswered = 0;
    this.#awaited.clear();
  }
}
