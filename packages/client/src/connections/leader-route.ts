import type { LeaveReason } from '../failover/leaving.ts';
import type { Environment } from '../runtime/environment.ts';
import { Backoff } from '../runtime/waits.ts';
import type { Connection } from './connection.ts';
import type { Connector } from './connector.ts';

/** The leader is dialled only after this many batches of requests, so that a single request needs only one connection. */
const REQUESTS_BEFORE = 1;

/**
 * A second connection that takes writes directly to the leader, so that the node on the client's main connection need
 * not forward them. It is only an optimization: without it, the main connection takes every request.
 */
export class LeaderRoute {
  readonly #connector: Connector;
  readonly #onReady: () => void;
  /** The leader's address; null if it is unknown, or if the main connection already goes to the leader. */
  #address: string | null = null;
  #connection: Connection | undefined;
  #connecting: AbortController | undefined;
  #requests = 0;
  readonly #backoff: Backoff;

  /** @param onReady called when requests may go to the leader */
  constructor(environment: Environment, connector: Connector, onReady: () => void) {
    this.#connector = connector;
    this.#onReady = onReady;
    this.#backoff = new Backoff(environment);
  }

  get connection(): Connection | undefined {
    return this.#connection;
  }

  /** Handles a node's report of the current leader. `main` is the client's main connection. */
  onLeader(connection: Connection, main: Connection | undefined): void {
    if (connection === this.#connection) {
      if (connection.isLeader) return;
      this.drop();
      this.#address = connection.leader;
    } else if (connection === main) {
      const address = connection.isLeader ? null : connection.leader;
      if (address === this.#address) return;
      // If the old leader has not itself reported that it lost leadership, it may be frozen, so treat it as failed.
      this.drop(connection.leader === this.#address ? 'voluntary' : 'failed');
      this.#address = address;
      this.#backoff.reset();
    }
  }

  /** Called when there are requests for the leader. May dial it, unless it failed recently. */
  ensureConnected(): void {
    this.#requests += 1;
    const address = this.#address;
    if (address === null || this.#requests <= REQUESTS_BEFORE || this.#connection !== undefined) return;
    if (this.#connecting !== undefined || !this.#backoff.isOver || this.#connector.hasJustFailed(address)) return;
    const connecting = new AbortController();
    this.#connecting = connecting;
    const wasAvoided = this.#connector.nodes.isAvoidedSince(address, Number.MIN_SAFE_INTEGER);
    this.#connector.dial(address, connecting.signal).then(
      (connection) => this.#dialled(connection, connecting, wasAvoided),
      () => this.#failed(connecting),
    );
  }

  /** Sends nothing more to this leader. */
  drop(reason: LeaveReason = 'voluntary'): void {
    const connection = this.#connection;
    this.#connecting?.abort();
    this.#connecting = undefined;
    this.#connection = undefined;
    if (connection !== undefined) this.#connector.leave(connection, reason);
  }

  /** A connection has ended, or the client has left it. */
  lost(connection: Connection): void {
    if (connection !== this.#connection) return;
    this.#connection = undefined;
    this.#connector.avoid(connection);
    this.#backoff.extend();
  }

  #dialled(connection: Connection, connecting: AbortController, wasAvoided: boolean): void {
    const mainMs = this.#connector.connection?.liveness.roundTripMs ?? Number.POSITIVE_INFINITY;
    // A new leader's handshakes are often slow, because all clients dial it at once. So a slow handshake disqualifies
    // the leader only if it was already marked as unhealthy.
    const isStillSlow = wasAvoided && connection.liveness.isOutrunBy(mainMs);
    if (isStillSlow) this.#connector.avoid(connection);
    // `draining` is set if the connection has ended since its handshake. Do not adopt it then: no call of `lost` would
    // follow to remove it.
    if (connection.draining || connection.advice === 'full' || isStillSlow) this.#failed(connecting);
    if (this.#connecting !== connecting) {
      void connection.close();
      return;
    }
    this.#connecting = undefined;
    this.#connection = connection;
    if (connection.isLeader) this.#onReady();
    else this.onLeader(connection, undefined);
  }

  #failed(connecting: AbortController): void {
    if (this.#connecting !== connecting) return;
    this.#connecting = undefined;
    this.#backoff.extend();
  }
}
