import { Threshold } from '@holdfast/base';
import { timeouts } from '@holdfast/protocol';
import type { OpenRequest } from '../requests/open-request.ts';

const quietMs = new Threshold('client.quietMs', timeouts.quietClientMs, [50, 5_000]);

/**
 * Replaces the client ID before the first write in a long time. The cluster forgets IDs that do not write, and then
 * refuses them. If it forgot an ID between two attempts of a write, that write's outcome could not be determined.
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

  /** Whether to replace the client ID now. Called before writes are sent. */
  isDue(open: { values(): Iterable<OpenRequest> }): boolean {
    const nowMs = this.#steadyMs();
    this.#checkedAtMs = nowMs;
    if (nowMs < this.#keptUntilMs || !quietMs.isReachedBy(nowMs - this.#usedAtMs)) return false;
    for (const request of open.values()) if (request.identity !== undefined) return false;
    return true;
  }

  /** Restarts the idle period. Called when the ID is new, or a write was applied under it. */
  onUsed(): void {
    this.#usedAtMs = this.#checkedAtMs;
  }

  /**
   * After a write ends with an unknown outcome, keeps the current client ID until long after that write's deadline. A
   * delayed copy of the write may still reach the cluster. A later write can tell the cluster to refuse that copy (see
   * `AbandonedWrites`), but only if both have the same client ID.
   */
  onAbandoned({ timeoutMs }: OpenRequest): void {
    this.#keptUntilMs = Math.max(this.#keptUntilMs, this.#checkedAtMs + timeoutMs + timeouts.quietClientMs);
  }
}
