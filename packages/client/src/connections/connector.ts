import {
  backoffMs,
  type Failure,
  isRequestError,
  isRetryable,
  mayBeApplied,
  problemOf,
  timeouts,
} from '@holdfast/protocol';
import type { Dialler } from '@holdfast/transport';
import { type LeaveReason, withdraw } from '../failover/leaving.ts';
import type { NodeList } from '../failover/node-list.ts';
import type { ClusterTime } from '../identity/cluster-time.ts';
import type { Identity } from '../identity/identity.ts';
import type { Settings } from '../options.ts';
import { jittered, pause, withAttemptTimeout } from '../runtime/waits.ts';
import { Connection, type ConnectionEvents } from './connection.ts';
import { EpochFence } from './epoch-fence.ts';
import { race } from './race.ts';

const { staggerMs, roundStepMs, retryMsMax, justFailedMs } = timeouts.client;
/**
 * Being dropped by a node at its connection limit counts as this many failures, to lengthen the backoff. That protects
 * the node, which pays for a whole handshake on each redial.
 */
const FULL_FAILURES = 25;

export interface ConnectorEvents extends ConnectionEvents {
  /** A new main connection is ready. */
  onReady(connection: Connection): void;
  /** No node accepted a connection in this round. `final` means that retrying cannot help. */
  onRefused(failure: Failure, final: boolean): void;
}

export interface ConnectorOptions extends Pick<Settings, 'environment' | 'nodes' | 'token' | 'proxy' | 'tool'> {
  readonly clusterId: string | undefined;
  readonly dialler: Dialler;
  /** The identity to announce on the next connection. */
  readonly identity: () => Identity;
  readonly time: ClusterTime;
  readonly events: ConnectorEvents;
}

/** Maintains the client's main connection. It uses the first node that answers, and changes nodes when necessary. */
export class Connector {
  readonly nodes: NodeList;
  readonly #options: ConnectorOptions;
  readonly #events: ConnectionEvents;
  /** The address of the node in use. Unless that node has failed, it is dialled first for a new connection. */
  #address: string | undefined;
  #clusterId: string | null;
  readonly #fence: EpochFence;
  #connection: Connection | undefined;
  readonly #draining = new Set<Connection>();
  #connecting: AbortController | undefined;
  /** Requests are waiting for a connection. */
  #isWanted = false;
  /**
   * Counts failed rounds of dials and lost main connections, for the backoff. A reply resets it, unless its node is
   * full.
   */
  #failures = 0;
  #failedAtMs = 0;
  #leaderLostAtMs = Number.NEGATIVE_INFINITY;
  #closed = false;
  lastFailure: Failure | undefined;

  constructor(options: ConnectorOptions) {
    this.#options = options;
    this.nodes = options.nodes;
    this.#clusterId = options.clusterId ?? null;
    this.#fence = new EpochFence(this.nodes.epochs, (connection) => this.leave(connection, 'failed'));
    const { events } = options;
    this.#events = {
      onReply: (connection, request, reply) => {
        if (connection.advice !== 'full') this.#failures = 0;
        events.onReply(connection, request, reply);
      },
      onDrain: () => events.onDrain(),
      onLeader: (connection) => {
        this.#learnMembers(connection);
        events.onLeader(connection);
      },
      onAdvice: (connection) => {
        this.#setAvoided(connection, connection.advice !== null);
        if (connection === this.#connection) events.onAdvice?.(connection);
      },
      onLost: (connection, requests, failure) => {
        if (connection.hasEnded) this.#draining.delete(connection);
        if (connection.isLeader && connection.hasBroken) this.#leaderLostAtMs = this.#nowMs;
        if (connection === this.#connection) {
          this.#connection = undefined;
          this.#countFailures(connection.advice === 'full' ? FULL_FAILURES : 1);
          this.avoid(connection);
        }
        events.onLost(connection, requests, failure);
      },
    };
  }

  /** The main connection, which takes new requests; undefined while there is none. */
  get connection(): Connection | undefined {
    return this.#connection;
  }

  /** A draining connection that still serves a backup. */
  get backupConnection(): Connection | undefined {
    for (const connection of this.#draining) if (connection.backups > 0) return connection;
    return undefined;
  }

  /**
   * Whether the connection to the leader has just broken, so an election is likely. Dialling other nodes now would only
   * slow the election down.
   */
  get awaitsElection(): boolean {
    return this.#nowMs - this.#leaderLostAtMs < 2 * timeouts.electionMs;
  }

  get hasAlternatives(): boolean {
    return this.nodes.size > 1;
  }

  /** All known addresses, in the order in which to try them. */
  get addresses(): readonly string[] {
    const { ranked } = this.nodes;
    return this.#address === undefined ? ranked : [...new Set([this.#address, ...ranked])];
  }

  alternativesTo({ address, ownAddress }: Connection): string[] {
    return this.nodes.ranked.filter((other) => other !== address && other !== ownAddress);
  }

  hasJustFailed(address: string): boolean {
    return this.nodes.isAvoidedSince(address, this.#nowMs - justFailedMs);
  }

  /** Moves this connection's node to the end of the dialling order. */
  avoid(connection: Connection): void {
    if (this.#connection === undefined && connection.address === this.#address) this.#address = undefined;
    this.#setAvoided(connection, true);
  }

  /** The cluster ID, from the options or the first connection. Nodes of other clusters are refused. */
  get clusterId(): string | undefined {
    return this.#clusterId ?? undefined;
  }

  ensureConnected(): void {
    this.#isWanted = true;
    if (this.#closed || this.#connection !== undefined || this.#connecting !== undefined) return;
    const connecting = new AbortController();
    this.#connecting = connecting;
    this.#connect(connecting.signal)
      .then((connection) => {
        if (this.#connecting === connecting) this.#connecting = undefined;
        if (connection === undefined) {
          if (this.#isWanted) this.ensureConnected();
          return;
        }
        // Do not adopt a connection that has already ended: no `onLost` would follow to replace it.
        if (connection.draining) this.#countFailures(1);
        else if (!connecting.signal.aborted) return this.#adopt(connection);
        void connection.close();
        if (this.#isWanted) this.ensureConnected();
      })
      .catch((error: unknown) => {
        if (this.#connecting === connecting) this.#connecting = undefined;
        this.lastFailure = { code: 'INTERNAL', problem: `the client cannot connect: ${problemOf(error)}` };
        // The error is in the client, so trying another node would not help.
        this.#options.events.onRefused(this.lastFailure, true);
      });
  }

  /**
   * Starts no further rounds of dials, because no request is waiting. An open connection stays, and the current round
   * continues: otherwise a client with short deadlines would never connect to slow nodes.
   */
  stopRetrying(): void {
    this.#isWanted = false;
  }

  /** Stops using a connection. `withdraw` decides which of its pending requests are resent on another. */
  leave(connection: Connection, reason: LeaveReason): void {
    if (connection.hasEnded) return;
    // For the reason `failed`, `withdraw` aborts the connection, and the `onLost` handler then replaces it.
    const needsAnother = connection === this.#connection && reason !== 'failed';
    if (needsAnother) this.#connection = undefined;
    if (reason !== 'voluntary') this.avoid(connection);
    this.#draining.add(connection);
    withdraw(connection, reason, this.#options.identity());
    if (needsAnother) this.ensureConnected();
  }

  /**
   * Switches from `current` to a connection that passes `isBetter`, and keeps using `current` until then. If `current`
   * is the main connection, `candidates` are dialled in turn. If it is another, such as the one to the leader, only the
   * main connection is tried.
   */
  async move(
    current: Connection,
    reason: LeaveReason,
    candidates: readonly string[],
    isBetter: (other: Connection, stopped: AbortSignal) => Promise<boolean>,
    signal: AbortSignal,
  ): Promise<void> {
    if (current !== this.#connection) {
      if (this.#connection !== undefined && (await isBetter(this.#connection, signal))) this.leave(current, reason);
      return;
    }
    const { clock } = this.#options.environment;
    const discard = (other: Connection): void => other.abandon('the connection is not needed');
    const lastResorts = candidates.filter((address) => address === current.address || this.hasJustFailed(address));
    let onTrial = 0;
    const attempt = async (address: string, stopped: AbortSignal): Promise<Connection> => {
      // Wait before redialling the current node or a recently failed one while another candidate is still being probed.
      // If that candidate cannot serve either, an election is probably under way, and more handshakes would slow it
      // down.
      if (onTrial > 0 && lastResorts.includes(address)) await pause(clock, justFailedMs, stopped);
      stopped.throwIfAborted();
      const other = await this.dial(address, stopped);
      const onStop = (): void => discard(other);
      stopped.addEventListener('abort', onStop);
      onTrial++;
      const hasWon = other.advice !== 'full' && (await isBetter(other, stopped));
      onTrial--;
      stopped.removeEventListener('abort', onStop);
      if (hasWon) return other;
      discard(other);
      throw new Error(`${address} is no better`);
    };
    const result = await race(candidates, attempt, discard, { clock, staggerMs, signal });
    if (!('winner' in result)) return;
    const { winner } = result;
    const isUsable = !winner.draining && winner.identify(current.identity);
    if (this.#connection !== current || !isUsable) return discard(winner);
    this.#adopt(winner);
    this.leave(current, reason);
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#fence.close();
    this.stopRetrying();
    this.#connecting?.abort();
    this.#connecting = undefined;
    const connections = [...this.#draining, ...(this.#connection === undefined ? [] : [this.#connection])];
    this.#connection = undefined;
    await Promise.all(connections.map((connection) => connection.close()));
  }

  async #connect(signal: AbortSignal): Promise<Connection | undefined> {
    const { clock } = this.#options.environment;
    while (!signal.aborted && this.#isWanted) {
      if (this.#failures > 0) await pause(clock, this.#backoffMs(), signal);
      if (!this.#isWanted) break;
      const result = await race(
        this.addresses,
        (address, stopped) => this.dial(address, stopped),
        (late) => void late.close(),
        { clock, staggerMs, signal, isDecided: this.#isWrongPassword },
      );
      if ('winner' in result) return result.winner;
      if (!signal.aborted) this.#refuse(result.errors);
    }
    return undefined;
  }

  /**
   * Whether to end a round of dials early because at least as many nodes have refused the credential as have yet to
   * answer. This applies to a Redis proxy, which checks a login's password by connecting with it. It checks few at a
   * time, so waiting for a frozen node would block other logins.
   */
  readonly #isWrongPassword = (errors: readonly unknown[], silent: number, untried: readonly string[]): boolean => {
    const { proxy, token } = this.#options;
    if (proxy === undefined || this.#clusterId !== null || token().length === 0) return false;
    if (!untried.every((address) => this.hasJustFailed(address))) return false;
    return errors.filter(isNotAuthorised).length >= silent + untried.length;
  };

  /** Opens a connection, which the caller must adopt or close. */
  async dial(address: string, stopped: AbortSignal): Promise<Connection> {
    const { environment, dialler, identity, token, proxy, tool } = this.#options;
    const options = { environment, identity: identity(), clusterId: this.#clusterId, token, events: this.#events };
    const startedAtMs = this.#nowMs;
    try {
      const connection = await withAttemptTimeout(environment.clock, stopped, (signal) =>
        Connection.open(dialler, address, {
          ...options,
          signal,
          epochs: this.nodes.epochs,
          extensions: tool === undefined ? proxy : { tool },
        }),
      );
      this.#fence.admit(connection);
      this.#setAvoided(connection, connection.advice !== null);
      return connection;
    } catch (error) {
      // Avoid the node unless it only refused our credentials. If we aborted the dial, avoid the node only if the dial
      // had already taken `staggerMs` (less 10%, because timers can fire early).
      const isNodeAtFault = stopped.aborted ? this.#nowMs - startedAtMs >= 0.9 * staggerMs : !isNotAuthorised(error);
      if (isNodeAtFault) this.nodes.setAvoided(address, this.#nowMs);
      throw error;
    }
  }

  #adopt(connection: Connection): void {
    const { welcome, identity, address } = connection;
    identity.createdMs ??= welcome.logTimeMs;
    const { time, environment } = this.#options;
    time.onWelcome(welcome.logTimeMs, environment.clock.monotonicMs() - connection.openedAtMs);
    time.wallOffsetMs = Number(welcome.extensions.wallOffsetMs ?? 0);
    this.#clusterId ??= welcome.clusterId;
    this.#connection = connection;
    this.#address = address;
    this.#learnMembers(connection);
    this.lastFailure = undefined;
    this.#options.events.onReady(connection);
  }

  #learnMembers({ memberAddresses, leader }: Connection): void {
    // Forget unlisted members only if the reporting node knows a leader. A node without a leader may have missed
    // membership changes, or have been removed itself.
    if (leader !== null) this.nodes.keepMembers(memberAddresses, this.#nowMs);
    this.nodes.addMembers(memberAddresses);
  }

  /** The pause before the next round of dials. After a first failure, other addresses are tried at once. */
  #backoffMs(): number {
    if (this.#failures === 1 && this.hasAlternatives) return 0;
    const pauseMs = Math.max(backoffMs(this.#failures), Math.min(retryMsMax, roundStepMs * this.#failures));
    return Math.max(0, jittered(this.#options.environment, pauseMs) - (this.#nowMs - this.#failedAtMs));
  }

  #countFailures(count: number): void {
    this.#failures += count;
    this.#failedAtMs = this.#nowMs;
  }

  #refuse(errors: readonly unknown[]): void {
    this.#countFailures(1);
    const failures = errors.map((error) => failureOf(error, this.addresses));
    // A node's own refusal is more informative than another node being unreachable.
    const failure = failures.find(({ code }) => code !== 'UNREACHABLE') ?? failures[0];
    if (failure === undefined) return;
    this.lastFailure = failure;
    this.#options.events.onRefused(failure, failures.every(isFinal));
  }

  #setAvoided({ address, ownAddress }: Connection, isAvoided: boolean): void {
    const atMs = isAvoided ? this.#nowMs : undefined;
    for (const alias of [address, ownAddress]) this.nodes.setAvoided(alias, atMs, ownAddress);
  }

  get #nowMs(): number {
    return this.#options.environment.clock.monotonicMs();
  }
}

function isNotAuthorised(error: unknown): boolean {
  return isRequestError(error) && error.code === 'NOT_AUTHORISED';
}

/** Whether a node that refused a connection with `failure` would refuse the next one too. */
export function isFinal(failure: Failure): boolean {
  return !isRetryable(failure) && !mayBeApplied(failure);
}

/** Converts a dial error to a `Failure`. Transport errors are recognized by their code alone. */
function failureOf(error: unknown, addresses: readonly string[]): Failure {
  if (isRequestError(error)) return error.failure;
  const problem = problemOf(error);
  const code = error instanceof Error && 'code' in error ? error.code : undefined;
  if (code === 'INVALID_ADDRESS') return { code: 'VALIDATION', problem, hint: 'write addresses as host:port' };
  if (code === 'PROTOCOL_NOT_SUPPORTED') {
    // A node also rejects the protocol while it is starting.
    return { code: 'NOT_READY', problem: `${problem}: it is still starting or is not a Holdfast node` };
  }
  return { code: 'UNREACHABLE', addresses: [...addresses], problem };
}
