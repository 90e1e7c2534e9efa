/** A node's or proxy's listener, through which unmodified Redis clients use the cluster. */

import { randomInt } from 'node:crypto';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer, type Server as TlsServer } from 'node:tls';
import { tcpKeepAlive } from '@holdfast/base';
import { listenAt, OpenSockets, ServedCertificate } from '@holdfast/frontend';
import { invalid, problemOf } from '@holdfast/protocol';
import type { RedisBackend } from './backend.ts';
import { PopWaiters } from './blocking/pop-waiters.ts';
import { StreamWaiters } from './blocking/stream-waiters.ts';
import type { ServerContext } from './connection/client-session.ts';
import { MOVING_SECONDS, movingPush } from './connection/moving.ts';
import { closeInPauses } from './connection/quick-close.ts';
import { TOO_MANY_CLIENTS } from './connection/reserved-commands.ts';
import { RespConnection } from './connection/resp-connection.ts';
import { RunDispatcher } from './execution/run-dispatcher.ts';
import { nullList } from './protocol/reply.ts';
import { ReplyWriter } from './protocol/reply-writer.ts';
import { environmentOf, serverContext } from './server-context.ts';
import type { RedisSettings } from './settings.ts';
import type { Statistics } from './statistics.ts';

/** Redis's default `maxclients`. */
const CONNECTIONS_MAX = 10_000;
/** The memory of an idle connection, without and with TLS. */
const connectionBytes = { plain: 8_192, tls: 49_152 };
const HANDSHAKE_TIMEOUT_MS = 10_000;
/** How long a stopping node waits for replies in flight. */
const CLOSE_WITHIN_MS = 1_000;
const POLL_MS = 20;
/**
 * A drain (`sendClientsAway` with `graceMs`) closes a connection once it has been idle for this many polls. An idle
 * client can notice the close and reconnect without an error. Closing right after a reply would race with the client's
 * next command.
 */
const PAUSE_POLLS = 4;
/** After this long, a drain also closes busy clients between pipelines, before `MOVING_SECONDS` cuts them off within one. */
const PAUSE_WAIT_MS = 1_500;

/** Makes the server listen, and resolves to its address. @throws {RequestError} VALIDATION */
type Listen = (server: Server, address: string) => Promise<string>;

const bind: Listen = (server, address) =>
  listenAt(server, address).catch((error) => {
    const problem = `the Redis port cannot listen on ${address}: ${problemOf(error)}`;
    throw invalid(problem, 'choose another --redis HOST:PORT', 'redis-port-unavailable');
  });

export class RedisListener {
  readonly #server: Server;
  readonly #sockets: OpenSockets;
  readonly #dispatcher: RunDispatcher;
  readonly #waiters: { readonly pops: PopWaiters; readonly streams: StreamWaiters };
  readonly #connections = new Map<number, RespConnection>();
  /** The connections that have been sent MOVING, the push message that asks a client to switch nodes. */
  readonly #moving = new WeakSet<RespConnection>();
  readonly #writer = new ReplyWriter();
  readonly #backend: RedisBackend;
  readonly context: ServerContext;
  #flushing: RespConnection[] = [];
  /** A random base for client IDs, so that CLIENT TRACKING REDIRECT with an ID from another node matches no client here. */
  #idBase = 0;
  /** The bound `host:port`. */
  address = '';
  /** Undefined without TLS. */
  certificate: ServedCertificate | undefined;

  private constructor(server: Server, backend: RedisBackend, statistics: Statistics, isEncrypted = false) {
    this.#server = server;
    const { connections } = backend.requests.resources;
    const slots = connections.listener('redis', CONNECTIONS_MAX, connectionBytes[isEncrypted ? 'tls' : 'plain']);
    this.#sockets = new OpenSockets(server, slots);
    backend.requests.pauses.waitFor(() => this.#hasBacklog());
    this.#backend = backend;
    const tcpPort = (): number => (server.address() as AddressInfo | null)?.port ?? 0;
    this.context = serverContext(backend, statistics, this.#connections, tcpPort);
    this.#dispatcher = new RunDispatcher(
      backend.soon,
      environmentOf(this.context),
      backend.cluster,
      this.context.slowRuns,
    );
    this.#waiters = {
      pops: new PopWaiters(backend.requests, backend.cluster),
      streams: new StreamWaiters(backend.requests, backend.cluster, this.#dispatcher),
    };
  }

  /** @throws {RequestError} VALIDATION */
  static async open(
    settings: RedisSettings,
    backend: RedisBackend,
    statistics: Statistics,
    listen: Listen = bind,
  ): Promise<RedisListener> {
    const certificate = await ServedCertificate.read(settings, 'redis', backend.report);
    // A client that half-closes after its last request still gets the replies.
    const options = { allowHalfOpen: true, noDelay: true, ...tcpKeepAlive };
    const server =
      certificate === undefined
        ? createServer(options)
        : createTlsServer({ ...options, ...certificate.serverOptions, handshakeTimeout: HANDSHAKE_TIMEOUT_MS });
    const listener = new RedisListener(server, backend, statistics, certificate !== undefined);
    listener.certificate = certificate;
    listener.#idBase = randomInt(1, 1e6) * 1e9;
    server.on(certificate === undefined ? 'connection' : 'secureConnection', (socket: Socket) =>
      listener.accept(socket),
    );
    listener.address = await listen(server, settings.listen);
    listener.context.idleTimeout.seconds = Math.ceil((settings.idleTimeoutMs ?? 0) / 1_000);
    certificate?.renewOn(server as TlsServer, settings.certificateCheckMs);
    return listener;
  }

  /** A listener that does not listen: the simulator passes its connections to `accept`. */
  static unbound(backend: RedisBackend, statistics: Statistics): RedisListener {
    return new RedisListener(createServer(), backend, statistics);
  }

  /**
   * Closes the current connections after their replies. Clients that support MOVING get time to move.
   * @param graceMs how long to wait for clients to leave. The rest are then closed between requests, unless the node is
   *   ready again.
   */
  async sendClientsAway(graceMs?: number): Promise<void> {
    const connections = [...this.#connections.values()];
    const open = (): RespConnection[] => connections.filter(({ id }) => this.#connections.has(id));
    if (graceMs !== undefined) {
      const isCancelled = (): boolean => this.#backend.health() === 'ready';
      await this.#pollUntil(graceMs, () => open().length === 0 || isCancelled());
      if (isCancelled()) return;
    }
    const others = open().some(({ moving }) => moving?.wantsAddress) ? await this.#backend.otherListeners() : [];
    const targets = others.filter(({ isAdvertised }) => isAdvertised).map(({ address }) => address);
    // Use the time as the sequence number, because clients ignore a MOVING whose number they have seen from any node.
    const number = Date.now();
    for (const connection of open()) {
      const push = movingPush(connection, targets, number);
      if (push === undefined || this.#moving.has(connection)) continue;
      connection.push(push, 0);
      this.#moving.add(connection);
    }
    const restingPolls = new Map<RespConnection, number>();
    await this.#pollUntil(MOVING_SECONDS * 1_000, (elapsedMs) => {
      for (const connection of open()) {
        // A client follows MOVING to a new address only once it has all replies, so end its blocking command with a
        // null. A client that asked for MOVING without an address is behind a load balancer, and can simply reconnect.
        if (this.#moving.has(connection) && connection.moving?.wantsAddress) connection.waiter?.unblock(nullList);
        const polls = connection.isAtRest && connection.idleMs >= POLL_MS ? (restingPolls.get(connection) ?? 0) + 1 : 0;
        restingPolls.set(connection, polls);
        const mayClose = elapsedMs < PAUSE_WAIT_MS ? polls >= PAUSE_POLLS : connection.isAtRest;
        if (!this.#moving.has(connection) && (graceMs === undefined || mayClose)) connection.close();
      }
      return open().every(({ isEnding }) => isEnding);
    });
    for (const connection of open()) connection.close();
  }

  async #pollUntil(timeoutMs: number, isDone: (elapsedMs: number) => boolean): Promise<void> {
    const { clock } = this.#backend.requests;
    const startMs = clock.monotonicMs();
    while (!isDone(clock.monotonicMs() - startMs) && clock.monotonicMs() < startMs + timeoutMs)
      await new Promise<void>((resolve) => clock.after(POLL_MS, resolve));
  }

  /** Sends the ready replies before closing. */
  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    await this.sendClientsAway();
    const timer = setTimeout(() => this.#sockets.destroy(), CLOSE_WITHIN_MS);
    await closed;
    clearTimeout(timer);
  }

  /** Closes the listener of a proxy. Commands in progress get `timeoutMs` to finish. */
  async closeQuickly(timeoutMs: number): Promise<void> {
    let hasSockets = this.#server.listening;
    this.#server.close(() => {
      hasSockets = false;
    });
    await closeInPauses(this.#connections, () => hasSockets, this.#backend.requests.clock, timeoutMs);
    this.#sockets.destroy();
  }

  #hasBacklog(): boolean {
    const receiving = [...this.#connections.values()].filter((connection) => connection.catchUp());
    return receiving.length > 0 || this.#sockets.hasBacklog;
  }

  accept(socket: Socket): void {
    const { meter } = this.context;
    const open = this.#sockets.find(socket);
    if (open?.slot.isReserved === true) {
      meter.rejectedConnections += 1;
      open.onDisplaced = () => void socket.write(`-${TOO_MANY_CLIENTS}\r\n`);
    }
    const id = this.#idBase + ++meter.acceptedConnections;
    const connection = new RespConnection(id, socket, {
      slot: open?.slot,
      context: this.context,
      dispatcher: this.#dispatcher,
      waiters: this.#waiters,
      requests: this.#backend.requests,
      flushSoon: this.#flushSoon,
      onClose: () => {
        this.#connections.delete(id);
        meter.connections = this.#connections.size;
      },
    });
    this.#connections.set(id, connection);
    this.context.idleTimeout.schedule();
    meter.connections = this.#connections.size;
  }

  /** Defers the flush to the next tick, so that the ready replies leave in one write. */
  readonly #flushSoon = (connection: RespConnection): void => {
    if (this.#flushing.length === 0) process.nextTick(this.#flush);
    if (this.#flushing.at(-1) !== connection) this.#flushing.push(connection);
  };

  readonly #flush = (): void => {
    const connections = this.#flushing;
    this.#flushing = [];
    for (const connection of connections) {
      try {
        connection.flush(this.#writer);
      } catch (error) {
        // Encoding can fail, for example on an oversized reply. The partial output must not reach the next connection.
        this.#writer.take();
        connection.destroy();
        this.#backend.report('warn', `disconnected a Redis client: ${problemOf(error)}`, {
          address: connection.address,
        });
      }
    }
  };
}
