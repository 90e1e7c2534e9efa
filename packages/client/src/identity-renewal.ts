import { Threshold } from '@holdfast/base';
import { timeouts } from '@holdfast/protocol';
import type { OpenRequest } from './open-request.ts';

const quietMs = new Threshold('client.quietMs', timeouts.quietClientMs, [50, 5_000]);

/**
 * The cluster forgets a client ID that does not write. A write under such an ID is refused, and if an earlier attempt got no
 * reply, nobody can tell any more whether that was applied. So a quiet client takes a new ID before it writes again.
 */
export class IdentityRenewal {
  readonly #steadyMs: () => number;
  /** The time of the last `isDue` call, reused to avoid reading the clock for each reply. */
  #checkedAtMs: number;
  #usedAtMs: number;
  #keptUntilMs = Number.NEGATIVE_INFINITY;

  /** @param steadyMs includes the time for which the machine sleeps */
  constructor(steadyMs: () => number) {
    this.#steadyMs = steadyMs;
    this.#checkedAtMs = steadyMs();
    this.#usedAtMs = this.#checkedAtMs;
  }

  /** Called before writes are sent. */
  isDue(open: { values(): Iterable<OpenRequest> }): boolean {
    const nowMs = this.#steadyMs();
    this.#checkedAtMs = nowMs;
    if (nowMs < this.#keptUntilMs || !quietMs.isReachedBy(nowMs - this.#usedAtMs)) return false;
    for (const request of open.values()) if (request.identity !== undefined) return false;
    return true;
  }

  /** The ID is new, or a write was applied under it. */
  onUsed(): void {
    this.#usedAtMs = this.#checkedAtMs;
  }

  /** Only a write under the same ID can fence off an abandoned one, so the ID stays until long after that has expired. */
  onAbandoned({ timeoutMs }: OpenRequest): void {
    this.#keptUntilMs = Math.max(this.#keptUntilMs, this.#checkedAtMs + timeoutMs + timeouts.quietClientMs);
  }
}
