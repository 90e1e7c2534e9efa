/**
 * Decides when a client leaves a node that still serves. The first reason that applies counts:
 *
 * | Reason   | Applies when                             | The other node must                         |
 * | -------- | ---------------------------------------- | ------------------------------------------- |
 * | advice   | the node asks clients to use another     | serve a linearizable read                   |
 * | lag      | every reply has been slow for a second   | serve several times faster                  |
 * | balance  | spreading prefers another node           | be that node, and not be much slower        |
 *
 * Spreading is the `spread` option, with which each client ranks the nodes by distance, and those at similar distances in
 * a random order.
 *
 * Candidates are tried in the order of `NodeList`, skipping any that reports itself slow, draining or full. Every move is
 * made by `Connector.move`, which `FailureDetector` also uses for a node that no longer serves.
 */
import { Threshold } from '@holdfast/base';
import { timeouts } from '@holdfast/protocol';
import type { Connection } from '../connections/connection.ts';
import type { Connector } from '../connections/connector.ts';
import type { Environment } from '../runtime/environment.ts';
import { Backoff, jittered, withAttemptTimeout } from '../runtime/waits.ts';
import { measure, NEAR_MS } from './distances.ts';
import { isOnLoopback } from './node-addresses.ts';

const balanceMs = new Threshold('client.balanceMs', timeouts.client.balanceMs, [500, 5_000]);
/**
 * Spreading picks the first node without measuring distance. The client therefore looks for a nearer one early, after
 * `FIRST_REVIEW_SHARE * balanceMs`.
 */
const FIRST_REVIEW_SHARE = 1 / 20;
/** A preferred node is passed over while its round trip exceeds `SLOWER_FACTOR` reads on the current node by `SLOWER_MS`. */
const SLOWER_MS = 5;
const SLOWER_FACTOR = 1.5;
const PROBES = 3;

interface Move {
  readonly candidates: readonly string[];
  readonly isBetter: (other: Connection) => Promise<boolean>;
}

export class NodeChoice {
  readonly #environment: Environment;
  readonly #connector: Connector;
  /** Spaces out the searches to replace a slow, draining or full node. They are futile while all nodes are alike. */
  readonly #backoff: Backoff;
  #balanceAtMs: number | undefined;
  #search: AbortController | undefined;
  /** The search is one for balance, which gives way to any other. */
  #isBalancing = false;

  constructor(environment: Environment, connector: Connector) {
    this.#environment = environment;
    this.#connector = connector;
    this.#backoff = new Backoff(environment);
  }

  /** Cancels the search for a better node. Called when the main connection or its `advice` changes, and on close. */
  restart(): void {
    this.#search?.abort();
    this.#search = undefined;
    if (this.#connector.connection?.advice != null) this.#backoff.reset();
  }

  /**
   * Starts a search for a better node if one is due. Called regularly, but only while the connection is in use, so an
   * idle client needs no timer.
   */
  review(connection: Connection): void {
    // A client that only requests a status or a backup must stay on the node that it was given.
    if (!connection.hasMovableWork) return;
    const mustLeave = connection.liveness.isLagging || this.#isAdvisedToLeave(connection);
    if (this.#search !== undefined && !(mustLeave && this.#isBalancing)) return;
    if (mustLeave ? !this.#backoff.isOver : !this.#isBalanceDue(connection)) return;
    this.#search?.abort();
    const search = new AbortController();
    this.#search = search;
    this.#isBalancing = !mustLeave;
    if (mustLeave) this.#backoff.extend();
    void this.#run(connection, search.signal).finally(() => {
      if (this.#search === search) this.#search = undefined;
    });
  }

  async #run(current: Connection, signal: AbortSignal): Promise<void> {
    const reason = current.liveness.isLagging ? 'slow' : 'voluntary';
    const move = await this.#moveFor(current, signal);
    if (move === undefined || signal.aborted) return;
    const isBetter = async (other: Connection): Promise<boolean> =>
      other.advice === null && (await move.isBetter(other)) && other.advice === null;
    await this.#connector.move(current, reason, move.candidates, isBetter, signal);
  }

  async #moveFor(current: Connection, signal: AbortSignal): Promise<Move | undefined> {
    const { liveness } = current;
    const needsLoopback = current.isAnonymous && isOnLoopback(current.address);
    const others = this.#connector.alternativesTo(current).filter((address) => !needsLoopback || isOnLoopback(address));
    if (this.#isAdvisedToLeave(current))
      return { candidates: others, isBetter: async (other) => Number.isFinite(await this.#readMs(other, 1)) };
    if (!liveness.isLagging) return this.#spreadingMove(current, others, signal);
    // Probe the current node first. The replies may be slow only because the requests are expensive, such as scripts.
    // In that case the probe returns quickly, which clears `isLagging`.
    const probeMs = await this.#readMs(current, 1);
    if (!liveness.isLagging) return undefined;
    return {
      candidates: others,
      isBetter: async (other) => liveness.isOutrunBy(await this.#readMs(other, PROBES), probeMs),
    };
  }

  async #spreadingMove(current: Connection, others: readonly string[], signal: AbortSignal): Promise<Move> {
    const { nodes } = this.#connector;
    const silent = await this.#measureDistances(current, others, signal);
    const preferred = nodes.preferredTo(current.address);
    return {
      candidates: preferred.filter((address) => others.includes(address) && !silent.includes(address)),
      isBetter: async (other) => {
        const [ownMs, otherMs] = await Promise.all([this.#readMs(current, PROBES), this.#readMs(other, PROBES)]);
        return Number.isFinite(ownMs + otherMs) && !isMuchSlower(other, ownMs) && !other.liveness.isOutrunBy(ownMs);
      },
    };
  }

  /**
   * Measures the nodes that compete with the current one, as far as they are due, and has `NodeList` reorder them.
   * @returns the addresses that could not be measured
   */
  async #measureDistances(current: Connection, others: readonly string[], signal: AbortSignal): Promise<string[]> {
    const { clock } = this.#environment;
    const { nodes } = this.#connector;
    const preferred = nodes.preferredTo(current.address);
    const rivals = others.filter(
      (address) =>
        nodes.isConfigured(address) === nodes.isConfigured(current.address) &&
        (preferred.includes(address) || current.liveness.shortestMs > NEAR_MS),
    );
    if (rivals.length === 0) return [];
    const due = rivals.filter((address) => nodes.isDistanceDue(address, clock.monotonicMs(), balanceMs.value));
    const roundTripsMs = new Map<string, number>();
    // The current node is pinged beside each other one, so that a busy moment of this process affects both alike.
    const compare = async (other: Connection, stopped: AbortSignal): Promise<false> => {
      const [hasAnswered] = await Promise.all([measure(other, clock, stopped), measure(current, clock, stopped)]);
      if (hasAnswered) roundTripsMs.set(other.address, other.liveness.shortestMs);
      return false;
    };
    await this.#connector.move(current, 'voluntary', due, compare, signal);
    if (roundTripsMs.size === 0 && !(await measure(current, clock, signal))) return due;
    roundTripsMs.set(current.address, current.liveness.shortestMs);
    if (!signal.aborted) nodes.addDistances(roundTripsMs, clock.monotonicMs());
    return due.filter((address) => !roundTripsMs.has(address));
  }

  /**
   * Whether this is the main connection, and its node advises clients to use another node. An established second
   * connection, to the leader, stays despite such advice, because writes pass through the leader on any route.
   */
  #isAdvisedToLeave(connection: Connection): boolean {
    return connection.advice !== null && connection === this.#connector.connection;
  }

  #isBalanceDue(connection: Connection): boolean {
    if (!this.#connector.nodes.spreads || connection !== this.#connector.connection) return false;
    const nowMs = this.#environment.clock.monotonicMs();
    this.#balanceAtMs ??= nowMs + jittered(this.#environment, FIRST_REVIEW_SHARE * balanceMs.value);
    if (nowMs < this.#balanceAtMs) return false;
    balanceMs.hits += 1;
    this.#balanceAtMs = nowMs + jittered(this.#environment, balanceMs.value);
    return true;
  }

  /** The duration of the fastest of `count` probes. Infinity if one fails, or if together they exceed the dial timeout. */
  #readMs(connection: Connection, count: number): Promise<number> {
    const { clock } = this.#environment;
    return withAttemptTimeout(clock, this.#search?.signal ?? AbortSignal.abort(), async (signal) => {
      const stopped = new Promise<false>((resolve) => signal.addEventListener('abort', () => resolve(false)));
      let shortestMs = Number.POSITIVE_INFINITY;
      for (let probe = 0; probe < count; probe++) {
        if (signal.aborted || !(await Promise.race([connection.probe(), stopped]))) return Number.POSITIVE_INFINITY;
        shortestMs = Math.min(shortestMs, connection.liveness.probeMs);
      }
      return shortestMs;
    });
  }
}

/**
 * Whether the path to this node is much slower than another node, on which a read took `otherReadMs`. This node is judged by
 * its shortest round trip ever, which reflects distance and not load. Under load the leader serves reads fastest, so
 * comparing current read times would send every client there.
 */
function isMuchSlower({ liveness }: Connection, otherReadMs: number): boolean {
  return liveness.shortestMs > SLOWER_FACTOR * otherReadMs + SLOWER_MS;
}
