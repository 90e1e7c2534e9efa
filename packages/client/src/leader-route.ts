import type { Connection } from './connection.ts';
import type { Environment } from './environment.ts';
import type { Link } from './link.ts';
import { Backoff } from './waits.ts';

/** The first request goes to the main node: a program that makes only one need not dial twice. */
const requestsBefore = 1;

export interface LeaderRoutePorts {
  readonly environment: Environment;
  readonly link: Link;
  /** Requests may go to the leader now. */
  readonly onReady: () => void;
}

/**
 * A second connection, for writes, to the leader itself: it spares them the hop from the node that serves the rest.
 * With lease reads, reads of sessions use it too. Nothing depends on it: without it, that node takes every request.
 */
export class LeaderRoute {
  readonly #ports: LeaderRoutePorts;
  /** Where the leader is; null while that is not known, or it is the node that serves the rest. */
  #address: string | null = null;
  #connection: Connection | undefined;
  #connecting: AbortController | undefined;
  #requests = 0;
  #servesReads = false;
  readonly #backoff: Backoff;
  #closed = false;

  constructor(ports: LeaderRoutePorts) {
    this.#ports = ports;
    this.#backoff = new Backoff(ports.environment);
  }

  get connection(): Connection | undefined {
    return this.#connection?.draining === true ? undefined : this.#connection;
  }

  /** The cluster uses lease reads, so the leader serves a read sooner than a follower does. */
  get servesReads(): boolean {
    return this.#servesReads;
  }

  /** A node said who leads. `main`: the one that serves the rest. */
  hear(connection: Connection, main: Connection | undefined): void {
    if (connection === this.#connection) {
      if (connection.isLeader) return;
      // It passes on by itself what it took in.
      this.drop();
      this.#address = connection.leader;
    } else if (connection === main) {
      this.#servesReads = connection.welcome.extensions?.leaseReads === true;
      const address = connection.isLeader ? null : connection.leader;
      if (address === this.#address) return;
      // It may be gone without a word; what was under way is asked of the next, and applied once.
      if (connection.leader !== this.#address) this.#connection?.abandon('the leader changed');
      this.drop();
      this.#address = address;
      this.#backoff.reset();
    }
  }

  /** There are requests for the leader: connects, unless there is a connection or one is on its way. */
  want(): void {
    this.#requests += 1;
    const address = this.#address;
    if (this.#closed || address === null || this.#requests <= requestsBefore || this.#connection !== undefined) return;
    const { link } = this.#ports;
    if (this.#connecting !== undefined || !this.#backoff.isOver || link.hasJustFailed(address)) return;
    const connecting = new AbortController();
    this.#connecting = connecting;
    const wasAvoided = link.nodes.isAvoidedSince(address, Number.MIN_SAFE_INTEGER);
    link.dial(address, connecting.signal).then(
      (connection) => this.#dialled(connection, connecting, wasAvoided),
      () => this.#failed(connecting),
    );
  }

  /** Sends nothing more to this leader; what is under way there may be answered. */
  drop(): void {
    this.#connecting?.abort();
    this.#connecting = undefined;
    this.#connection?.drain();
    this.#connection = undefined;
  }

  /** A connection broke, or its node cannot serve. */
  lost(connection: Connection): void {
    if (connection !== this.#connection) return;
    this.drop();
    this.#ports.link.avoid(connection);
    this.#backoff.extend();
  }

  async close(): Promise<void> {
    this.#closed = true;
    const connection = this.#connection;
    this.drop();
    await connection?.close();
  }

  #dialled(connection: Connection, connecting: AbortController, wasAvoided: boolean): void {
    const { link } = this.#ports;
    const mainMs = link.connection?.liveness.roundTripMs ?? Number.POSITIVE_INFINITY;
    // One slow handshake says little by itself, because a whole fleet dials a new leader at once.
    const isStillSlow = wasAvoided && connection.liveness.isOutrunBy(mainMs);
    if (isStillSlow) link.avoid(connection);
    // It may have been lost since its handshake, and would not report that again.
    if (connection.draining || connection.advice === 'full' || isStillSlow) this.#failed(connecting);
    if (this.#connecting !== connecting) {
      void connection.close();
      return;
    }
    this.#connecting = undefined;
    this.#connection = connection;
    if (!connection.isLeader) {
      this.hear(connection, undefined);
      return;
    }
    this.#ports.onReady();
  }

  #failed(connecting: AbortController): void {
    if (this.#connecting !== connecting) return;
    this.#connecting = undefined;
    this.#backoff.extend();
  }
}
