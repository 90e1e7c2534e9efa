import { Epochs } from '../connections/epochs.ts';
import { Distance } from './distances.ts';
import { isOnLoopback } from './node-addresses.ts';

/** The limit for addresses learned from the cluster, in addition to the configured ones. */
const MEMBERS_MAX = 64;

interface KnownNode {
  readonly address: string;
  /** The advertised address of the node that last answered at `address`. */
  member: string;
  readonly isConfigured: boolean;
  /** The address is on loopback, and so preferred. Always false unless `spreads` is true. */
  readonly isLocal: boolean;
  /** Breaks ties between nodes: random if `spreads` is true, and otherwise 0, which keeps the given order. */
  readonly randomRank: number;
  /** Measured only if `spreads` is true. */
  readonly distance: Distance;
  /** When the node was last found unsuitable, for example failed, slow or full. Undefined if found healthy since. */
  avoidedAtMs: number | undefined;
}

/**
 * The order among healthy nodes at similar distances. It is fixed, so after a fault all clients return to the nodes that
 * they used before.
 */
function byPreference(a: KnownNode, b: KnownNode): number {
  return (
    Number(b.isConfigured) - Number(a.isConfigured) ||
    Number(b.isLocal) - Number(a.isLocal) ||
    a.randomRank - b.randomRank
  );
}

/**
 * Orders nodes by preference, except that a node comes after any that is clearly nearer. Configured nodes stay ahead of
 * the others.
 * @param previous the nodes in their order so far
 */
function ordered(previous: readonly KnownNode[]): KnownNode[] {
  const left = previous.toSorted(byPreference);
  const isOutranked = (node: KnownNode): boolean =>
    left.some(
      (other) =>
        other.isConfigured === node.isConfigured &&
        node.distance.isClearlyFurtherThan(other.distance, previous.indexOf(node) > previous.indexOf(other)),
    );
  const order: KnownNode[] = [];
  while (left.length > 0) {
    const next = left.findIndex((node) => !isOutranked(node));
    order.push(...left.splice(next, 1));
  }
  return order;
}

/** Healthy nodes come first, and the one that has failed most recently comes last. */
function byHealth(a: KnownNode, b: KnownNode): number {
  return (a.avoidedAtMs ?? Number.MIN_SAFE_INTEGER) - (b.avoidedAtMs ?? Number.MIN_SAFE_INTEGER);
}

/**
 * The addresses of a cluster, and the order in which to try them. All client instances inside a Redis proxy share one
 * list.
 */
export class NodeList {
  /** Tells the former members of a recovered cluster from its current ones. */
  readonly epochs: Epochs = new Epochs();
  readonly #random: (() => number) | undefined;
  /** In the order of preference. */
  #nodes: KnownNode[] = [];
  #members: readonly string[] = [];

  /** @param random shuffles the nodes to spread clients over them; undefined keeps the given order */
  constructor(configured: readonly string[], random: (() => number) | undefined) {
    this.#random = random;
    for (const address of configured) this.#add(address, true);
  }

  get spreads(): boolean {
    return this.#random !== undefined;
  }

  get size(): number {
    return this.#nodes.length;
  }

  /** All addresses in dialling order. An address that has failed and belongs to no known member comes last. */
  get ranked(): string[] {
    const dead = (node: KnownNode) => Number(node.avoidedAtMs !== undefined && !this.#members.includes(node.member));
    return this.#nodes.toSorted((a, b) => dead(a) - dead(b) || byHealth(a, b)).map(({ address }) => address);
  }

  /** The addresses that rank above this one when all are healthy. */
  preferredTo(address: string): string[] {
    const addresses = this.#nodes.map((node) => node.address);
    return addresses.includes(address) ? addresses.slice(0, addresses.indexOf(address)) : addresses;
  }

  isConfigured(address: string): boolean {
    return this.#find(address)?.isConfigured === true;
  }

  isDistanceDue(address: string, nowMs: number, stepMs: number): boolean {
    return this.#find(address)?.distance.isDue(nowMs, stepMs) === true;
  }

  /** Takes measurements that were made together, and reorders the nodes. */
  addDistances(roundTripsMs: ReadonlyMap<string, number>, nowMs: number): void {
    for (const [address, roundTripMs] of roundTripsMs) this.#find(address)?.distance.add(roundTripMs, nowMs);
    this.#nodes = ordered(this.#nodes);
  }

  isAvoidedSince(address: string, sinceMs: number): boolean {
    return (this.#find(address)?.avoidedAtMs ?? Number.NEGATIVE_INFINITY) >= sinceMs;
  }

  /** @param atMs the new `avoidedAtMs`; undefined marks the node as healthy */
  setAvoided(address: string, atMs: number | undefined, member?: string): void {
    const node = this.#find(address);
    if (node === undefined) return;
    node.avoidedAtMs = atMs;
    node.member = member ?? node.member;
  }

  addMembers(members: readonly string[]): void {
    this.#members = [...new Set([...this.#members, ...members])].slice(0, MEMBERS_MAX);
    for (const address of this.#members) this.#add(address, false);
  }

  /** Forgets addresses that are not in `members`. A configured one is only ranked last, because a new node may reuse it. */
  keepMembers(members: readonly string[], nowMs: number): void {
    const former = this.#members.filter((address) => !members.includes(address));
    for (const node of this.#nodes) if (former.includes(node.member)) node.avoidedAtMs = nowMs;
    this.#members = this.#members.filter((address) => members.includes(address));
    this.#nodes = this.#nodes.filter(({ address, isConfigured }) => isConfigured || members.includes(address));
  }

  #find(address: string): KnownNode | undefined {
    return this.#nodes.find((node) => node.address === address);
  }

  #add(address: string, isConfigured: boolean): void {
    if (this.#find(address) !== undefined) return;
    const isLocal = this.spreads && isOnLoopback(address);
    this.#nodes.push({
      address,
      member: address,
      isConfigured,
      isLocal,
      randomRank: this.#random?.() ?? 0,
      distance: new Distance(),
      avoidedAtMs: undefined,
    });
    this.#nodes = ordered(this.#nodes);
  }
}
