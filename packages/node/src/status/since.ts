import type { NodeId } from '@holdfast/raft';

/** Tracks since when a condition has held for each node. */
export class Since {
  readonly #sinceMs = new Map<NodeId, number>();

  note(nodeId: NodeId, isSo: boolean, nowMs: number): void {
    if (!isSo) this.#sinceMs.delete(nodeId);
    else if (!this.#sinceMs.has(nodeId)) this.#sinceMs.set(nodeId, nowMs);
  }

  of(nodeId: NodeId): number | null {
    return this.#sinceMs.get(nodeId) ?? null;
  }

  keep(isMember: (nodeId: NodeId) => boolean): void {
    for (const nodeId of this.#sinceMs.keys()) if (!isMember(nodeId)) this.#sinceMs.delete(nodeId);
  }
}
