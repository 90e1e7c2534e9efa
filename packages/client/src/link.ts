import { type Failure, isRequestError, isRetryable, mayBeApplied, problemOf, RequestError } from '@holdfast/protocol';
import type { Dialler } from '@holdfast/transport';
import type { ClusterTime } from './cluster-time.ts';
import { Connection, type ConnectionEvents } from './connection.ts';
import type { Identity } from './identity.ts';
import type { Settings } from './options.ts';
import { race } from './race.ts';
import { jitteredBackoffMs, pause, withAttemptTimeout } from './waits.ts';

/** A node that has not answered a dial by then no longer keeps the next one waiting. */
const staggerMs = 250;
/** Nodes learned from a cluster's welcome, beside those the caller named. */
const addressesMax = 64;

export interface LinkEvents extends ConnectionEvents {
  /** There is a connection now. */
  onReady(connection: Connection): void;
  /** No node took us in this round, or none could be asked. `final`: and none will, however often it is asked. */
  onRefused(failure: Failure, final: boolean): void;
}

export interface LinkOptions extends Pick<Settings, 'environment' | 'nodes' | 'token' | 'proxy'> {
  readonly clusterId: string | undefined;
  readonly dialler: Dialler;
  /** Who says hello on the next connection. */
  readonly identity: () => Identity;
  readonly time: ClusterTime;
  readonly events: LinkEvents;
}

/** Keeps one connection to a node of the cluster: the first that answers, and another when it fails. */
export class Link {
  readonly #options: LinkOptions;
  readonly #events: ConnectionEvents;
  /** Every node known, the one to try first in front. */
  #addresses: string[];
  #clusterId: string | null;
  /** The highest recovery epoch seen in that cluster. */
  #epoch = 0;
  #connection: Connection | undefined;
  readonly #draining = new Set<Connection>();
  /** Set while connecting. */
  #connecting: AbortController | undefined;
  /** Somebody waits for a connection. */
  #isWanted = false;
  /** Rounds that brought nothing, and connections that broke before their first answer. */
  #failures = 0;
  #closed = false;
  lastFailure: Failure | undefined;

  constructor(options: LinkOptions) {
    this.#options = options;
    this.#addresses = [...options.nodes];
    this.#clusterId = options.clusterId ?? null;
    const { events } = options;
    this.#events = {
      onReply: (connection, request, reply) => {
        this.#failures = 0;
        events.onReply(connection, request, reply);
      },
      onDrain: () => events.onDrain(),
      onLeader: (connection) => {
        this.#learnMembers(connection);
        events.onLeader(connection);
      },
      onLost: (connection, requests, failure) => {
        this.#draining.delete(connection);
        if (connection === this.#connection) {
          this.#connection = undefined;
          this.#failures++;
          this.#putLast(connection.address);
        }
        events.onLost(connection, requests, failure);
      },
    };
  }

  /** The connection for new requests; undefined while there is none. */
  get connection(): Connection | undefined {
    return this.#connection;
  }

  get hasAlternatives(): boolean {
    return this.#addresses.length > 1;
  }

  /** Every address known, the one to try first in front. */
  get addresses(): readonly string[] {
    return this.#addresses;
  }

  /** The only cluster to talk to, once it is known. */
  get clusterId(): string | undefined {
    return this.#clusterId ?? undefined;
  }

  /** Connects, unless there is a connection or one is on its way. */
  want(): void {
    this.#isWanted = true;
    if (this.#closed || this.#connection !== undefined || this.#connecting !== undefined) return;
    const connecting = new AbortController();
    this.#connecting = connecting;
    this.#connect(connecting.signal)
      .then((connection) => {
        if (this.#connecting === connecting) this.#connecting = undefined;
        if (connection === undefined) {
          if (this.#isWanted) this.want();
          return;
        }
        // It may have been lost since its handshake, and would not report that again.
        if (connection.draining) this.#failures++;
        else if (!connecting.signal.aborted && epochOf(connection) >= this.#epoch) return this.#adopt(connection);
        void connection.close();
        if (this.#isWanted) this.want();
      })
      .catch((error: unknown) => {
        if (this.#connecting === connecting) this.#connecting = undefined;
        this.lastFailure = { code: 'INTERNAL', problem: `the client cannot connect: ${problemOf(error)}` };
        // No node is to blame, so that no other would help.
        this.#options.events.onRefused(this.lastFailure, true);
      });
  }

  /**
   * Nobody needs a connection any more: one that is there stays. What is on its way may still arrive, for the next request:
   * else a client with short deadlines would never connect to nodes that take longer. But no node is asked again.
   */
  rest(): void {
    this.#isWanted = false;
  }

  /** Sends no new requests over `connection`. `tryOthers`: and goes to another node first. */
  leave(connection: Connection, tryOthers: boolean): void {
    if (connection !== this.#connection) return;
    this.#connection = undefined;
    this.#draining.add(connection);
    if (tryOthers) this.#putLast(connection.address);
    connection.drain();
    this.want();
  }

  /**
   * Dials the other nodes in turn, and moves to the first that proves better than the current one. The current node comes
   * last, because only the connection to it may be dead. Meanwhile, requests still go to `current`.
   */
  async replace(
    current: Connection,
    isBetter: (other: Connection, stopped: AbortSignal) => Promise<boolean>,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock } = this.#options.environment;
    const discard = (other: Connection): void => other.abandon('the connection is not needed');
    const attempt = async (address: string, stopped: AbortSignal): Promise<Connection> => {
      const other = await this.dial(address, stopped);
      const onStop = (): void => discard(other);
      stopped.addEventListener('abort', onStop);
      const hasWon = await isBetter(other, stopped);
      stopped.removeEventListener('abort', onStop);
      if (hasWon) return other;
      discard(other);
      throw new Error(`${address} is no better`);
    };
    const others = this.#addresses.filter((address) => address !== current.address && address !== current.ownAddress);
    const result = await race([...others, current.address], attempt, discard, { clock, staggerMs, signal });
    if (!('winner' in result)) return;
    const { winner } = result;
    const isUsable = !winner.draining && winner.identity === current.identity && epochOf(winner) >= this.#epoch;
    if (this.#connection !== current || !isUsable) return discard(winner);
    this.#putLast(current.address);
    this.#adopt(winner);
    current.abandon(`${winner.address} responds sooner`);
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.rest();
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
        this.#addresses,
        (address, stopped) => this.dial(address, stopped),
        (late) => void late.close(),
        { clock, staggerMs, signal },
      );
      if ('winner' in result) return result.winner;
      if (!signal.aborted) this.#refuse(result.errors);
    }
    return undefined;
  }

  /** One more connection of the same client, which is the caller's to close. */
  async dial(address: string, stopped: AbortSignal): Promise<Connection> {
    const { environment, dialler, identity, token } = this.#options;
    const options = { environment, identity: identity(), clusterId: this.#clusterId, token, events: this.#events };
    const connection = await withAttemptTimeout(environment.clock, stopped, (signal) =>
      Connection.open(dialler, address, { ...options, signal, extensions: this.#options.proxy }),
    );
    if (connection.welcome.clusterId === this.#clusterId) this.#checkEpoch(connection);
    return connection;
  }

  /** Members that a recovery retired can form a quorum again. Writes to them would be lost. */
  #checkEpoch(connection: Connection): void {
    const epoch = epochOf(connection);
    if (epoch < this.#epoch) {
      void connection.close();
      // Retryable: the recovered cluster may only be restarting.
      const problem = `${connection.address} belongs to a cluster that a recovery has superseded; stop that node`;
      throw new RequestError({ code: 'NOT_READY', problem });
    }
    if (epoch === this.#epoch) return;
    this.#epoch = epoch;
    this.#connection?.abandon('a recovery has superseded its cluster');
  }

  #adopt(connection: Connection): void {
    const { welcome, identity, address } = connection;
    identity.bornMs ??= welcome.logTimeMs;
    const { time, environment } = this.#options;
    time.hearWelcome(welcome.logTimeMs, environment.clock.monotonicMs() - connection.openedAtMs);
    time.wallOffsetMs = Number(welcome.extensions?.wallOffsetMs ?? 0);
    this.#clusterId ??= welcome.clusterId;
    this.#epoch = epochOf(connection);
    this.#connection = connection;
    this.#addresses = [address, ...this.#addresses];
    this.#learnMembers(connection);
    this.lastFailure = undefined;
    this.#options.events.onReady(connection);
  }

  #learnMembers({ memberAddresses }: Connection): void {
    const known = new Set([...this.#addresses, ...memberAddresses]);
    this.#addresses = [...known].slice(0, Math.max(addressesMax, this.#options.nodes.length));
  }

  /** One address costs no waiting the first time: a single node that restarts is tried again soon. */
  #backoffMs(): number {
    if (this.#failures === 1 && this.hasAlternatives) return 0;
    return jitteredBackoffMs(this.#options.environment, this.#failures);
  }

  #refuse(errors: readonly unknown[]): void {
    this.#failures++;
    const failures = errors.map((error) => failureOf(error, this.#addresses));
    // What a node said tells more than that another was not there.
    const failure = failures.find(({ code }) => code !== 'UNREACHABLE') ?? failures[0];
    if (failure === undefined) return;
    this.lastFailure = failure;
    this.#options.events.onRefused(failure, failures.every(isFinal));
  }

  #putLast(address: string): void {
    this.#addresses = [...this.#addresses.filter((other) => other !== address), address];
  }
}

/** Nodes of earlier releases report none. */
function epochOf({ welcome }: Connection): number {
  const epoch = welcome.extensions?.epoch;
  return typeof epoch === 'number' ? epoch : 0;
}

/** Whether a node that refuses a connection like this would refuse the next one too. */
export function isFinal(failure: Failure): boolean {
  return !isRetryable(failure) && !mayBeApplied(failure);
}

/** What went wrong with a node, in the words of requests. Errors of the transport are known by their code only. */
function failureOf(error: unknown, addresses: readonly string[]): Failure {
  if (isRequestError(error)) return error.failure;
  const problem = problemOf(error);
  const code = error instanceof Error && 'code' in error ? error.code : undefined;
  if (code === 'INVALID_ADDRESS') return { code: 'VALIDATION', problem, hint: 'write addresses as host:port' };
  if (code === 'PROTOCOL_NOT_SUPPORTED') {
    // As a node does while it starts.
    return { code: 'NOT_READY', problem: `${problem}: it is still starting or is not a Holdfast node` };
  }
  return { code: 'UNREACHABLE', addresses: [...addresses], problem };
}
