import type { NodeId } from '@holdfast/raft';
import { Since } from './since.ts';

/** A lag of up to this many entries never counts as growing, because it is normal under load. */
const BEHIND_MIN = 1_000;
const COMPARED_EVERY_MS = 30_000;

/** Distinguishes a node whose replication lag keeps growing from one that is catching up. */
export class LagWatch {
  /** Since when each node's lag has been growing, in wall clock time. */
  readonly growing = new Since();
  #compared: ReadonlyMap<NodeId, number> = new Map();
  #comparedAtMs = Number.NEGATIVE_INFINITY;

  /** Ignores calls within `COMPARED_EVERY_MS` of the last comparison. */
  poll(behind: ReadonlyMap<NodeId, number>, { monotonicMs, wallMs }: { monotonicMs: number; wallMs: number }): void {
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
