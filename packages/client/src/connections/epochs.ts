/**
 * The highest recovery epoch that nodes have reported. Each disaster recovery raises a cluster's epoch, so a node with
 * a lower one is a former member. Epochs are kept by cluster ID, because a proxy moves on to a cluster that replaces
 * its first, and that cluster starts at epoch 0.
 */
export class Epochs {
  readonly #byCluster = new Map<string, number>();
  readonly #listeners = new Set<() => void>();

  of(clusterId: string): number {
    return this.#byCluster.get(clusterId) ?? 0;
  }

  observe(clusterId: string, epoch: number): void {
    if (epoch <= this.of(clusterId)) return;
    this.#byCluster.set(clusterId, epoch);
    for (const listener of [...this.#listeners]) listener();
  }

  /** @returns a function that removes the listener */
  onIncrease(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}
