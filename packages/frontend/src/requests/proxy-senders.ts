import { TransientMap } from '@holdfast/base';
import type { WireRequest, WriteSender } from '@holdfast/protocol';
import { proposalValidity, Sender } from './late-writes.ts';
import type { PauseWatch } from './pause-watch.ts';

type HeldWrite = (isConfirmed: boolean) => void;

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
  readonly #unconfirmed = new Map<number, HeldWrite>();
  #lowestUnanswered = 0;

  constructor(pauses: PauseWatch) {
    this.#pauses = pauses;
  }

  add({ number, sequence, lowestUnanswered, body }: WireRequest, nowMs: number): WriteSender {
    const sender = new Sender(this.#pauses, nowMs);
    this.#pauses.onProxyInput(body.length);
    this.#awaited.set(number, sender);
    this.#lowestUnanswered = Math.max(this.#lowestUnanswered, lowestUnanswered);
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

  /** Calls `resume` once the proxy has confirmed or abandoned a write. Until then, it takes no place in any queue. */
  hold(number: number, resume: HeldWrite): void {
    this.#unconfirmed.set(number, resume);
  }

  confirm(numbers: readonly number[]): void {
    for (const number of numbers) this.#release(number, true);
  }

  /** The write was answered or canceled. */
  remove(number: number): void {
    this.#awaited.delete(number);
    this.#release(number, false);
  }

  /** The connection has closed, or has a new client ID, whose writes are numbered from 1. */
  clear(): void {
    this.#lowestUnanswered = 0;
    this.#awaited.clear();
    for (const number of this.#unconfirmed.keys()) this.#release(number, false);
  }

  #release(number: number, isConfirmed: boolean): void {
    const resume = this.#unconfirmed.get(number);
    if (resume === undefined) return;
    this.#unconfirmed.delete(number);
    resume(isConfirmed);
  }
}
