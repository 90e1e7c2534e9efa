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
  /** The writes that arrived after their deadline. The proxy may have been paused while their clients gave up. */
  readonly #unconfirmed = new Set<number>();
  #lowestUnanswered = 0;

  constructor(pauses: PauseWatch) {
    this.#pauses = pauses;
  }

  add({ number, sequence, lowestUnanswered, arriveByMs, body }: WireRequest, nowMs: number): WriteSender {
    const sender = new Sender(this.#pauses, nowMs);
    this.#pauses.onProxyInput(body.length);
    this.#awaited.set(number, sender);
    if (arriveByMs !== undefined && nowMs >= arriveByMs) this.#unconfirmed.add(number);
    this.#lowestUnanswered = Math.max(this.#lowestUnanswered, lowestUnanswered);
    return {
      validity: (atMs, leaderSinceMs = nowMs) => {
        if (this.#awaited.get(number) !== sender || sequence < this.#lowestUnanswered) return 'never';
        if (this.#unconfirmed.has(number) || sender.awaitsCatchUp(atMs)) return 'later';
        // A write is held back while its age is near a common client timeout, in case the client gives up. A leader
        // change resets that age, so that the new leader gets the write at once.
        return sender.lessUnreadTime(proposalValidity(Math.max(nowMs, leaderSinceMs), atMs), atMs);
      },
    };
  }

  confirm(numbers: readonly number[]): void {
    for (const number of numbers) this.#unconfirmed.delete(number);
  }

  /** The write was answered or canceled. */
  remove(number: number): void {
    this.#awaited.delete(number);
    this.#unconfirmed.delete(number);
  }

  /** The connection has closed, or has a new client ID, whose writes are numbered from 1. */
  clear(): void {
    this.#lowestUnanswered = 0;
    this.#awaited.clear();
    this.#unconfirmed.clear();
  }
}
