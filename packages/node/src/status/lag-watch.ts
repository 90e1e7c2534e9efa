import type { NodeId } from '@holdfast/raft';
import { Since } from './since.ts';

/** What a node lacks for less than that comes and goes with the load. */
const BEHIND_MIN = 1_000;
const COMPARED_EVERY_MS = 30_000;

/** Tells a node that falls further and further behind from one that catches up. */
export class LagWatch {
  /** By wall clock. */
  readonly growing = new Since();
  #compared: ReadonlyMap<NodeId, number> = new Map();
  #comparedAtMs = Number.NEGATIVE_INFINITY;

  /** May be called more often than it compares. */
  look(behind: ReadonlyMap<NodeId, number>, { monotonicMs, wallMs }: { monotonicMs: number; wallMs: number }): void {
    if (monotonicMs - this.#comparedAtMs < COMPARED_EVERY_MS) return;
    for (const [nodeId, entries] of behind) {
      const before = this.#compared.get(nodeId) ?? Number.POSITIVE_INFINITY;
      this.growing.note(nodeId, entries > Math.max(before, BEHIND_MIN), wallMs);
    }
    this.growing.keep((nodeId) => behind.has(nodeId));
    this.#compared = behind;
    this.#comparedAtMs = monotonicMs;
  }
}
