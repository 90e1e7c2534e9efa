/**
 * Limits the master names kept: unauthenticated clients can add them, and each Sentinel event is published once per
 * name.
 */
const NAMES_MAX = 32;

/** Whether events and INFO can carry the name: they separate their fields with spaces, commas and `=`. */
export function isMasterName(name: string): boolean {
  return /^[^\s\p{C},=]{1,128}$/u.test(name);
}

/**
 * The names by which clients know the master. Nodes share them, because a client may query one Sentinel and subscribe
 * at another. A node always keeps its first `NAMES_MAX` names, so that no client can displace them. Of the later names,
 * it keeps the newest `NAMES_MAX`.
 */
export class MasterNames {
  /** The names that this node reports to its peers. */
  readonly own: string[] = [];
  readonly #ofPeers = new Map<number, readonly string[]>();

  get all(): string[] {
    return [...this.own, ...[...this.#ofPeers.values()].flat()];
  }

  add(name: string): void {
    if (!isMasterName(name) || this.own.includes(name)) return;
    if (this.own.push(name) > 2 * NAMES_MAX) this.own.splice(NAMES_MAX, 1);
  }

  /** A peer's names never displace this node's, so that gossip converges. */
  learn(nodeId: number, names: readonly string[]): void {
    this.#ofPeers.set(nodeId, names);
    for (const name of names) if (this.own.length < NAMES_MAX) this.add(name);
  }
}
