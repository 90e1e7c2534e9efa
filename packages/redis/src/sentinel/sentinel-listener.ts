/** Answers as a Redis Sentinel, and announces changes of the master. `SentinelBackend.topology` chooses the master. */

import { createServer, type Server, type Socket } from 'node:net';
import { tcpKeepAlive } from '@holdfast/base';
import type { Authenticator, Resources } from '@holdfast/frontend';
import { listenAt, OpenSockets, type ServedCertificate } from '@holdfast/frontend';
import { problemOf, RequestError } from '@holdfast/protocol';
import { ReplyWriter } from '../protocol/reply-writer.ts';
import { MasterNames } from './master-names.ts';
import { withOptionalTls } from './optional-tls.ts';
import { SentinelConnection, type SentinelContext } from './sentinel-connection.ts';
import { runIdOf, type Topology } from './topology.ts';

const CONNECTIONS_MAX = 10_000;
const CONNECTION_BYTES = 8_192;
const CLOSE_WITHIN_MS = 1_000;
const DEFAULT_NAME = 'mymaster';

export interface SentinelBackend {
  readonly authenticator: Authenticator;
  readonly resources: Resources;
  /** This listener's address as other nodes report it to clients; null until it is known. */
  readonly sentinelAddress: () => string | null;
  /** The Redis listener's certificate. */
  readonly certificate: ServedCertificate | undefined;
  /** With a certificate, whether clients on other hosts may still connect without TLS. */
  readonly plaintext?: boolean | undefined;
  readonly topology: () => Topology;
  /** The master's name in SENTINEL MASTERS, ROLE and INFO. Default: `mymaster`. */
  readonly listedName?: string | undefined;
  /** The master names that clients have used, shared among the nodes. */
  readonly names?: MasterNames;
}

export class SentinelListener {
  readonly #server: Server;
  readonly #sockets: OpenSockets;
  readonly #backend: SentinelBackend;
  readonly #connections = new Set<SentinelConnection>();
  readonly #writer = new ReplyWriter();
  readonly #context: SentinelContext;
  readonly #names: MasterNames;
  #lastMaster = '0.0.0.0:0';
  #reported: Topology = { master: undefined, sentinels: [] };
  /** The bound `host:port`. */
  address = '';

  private constructor(server: Server, backend: SentinelBackend) {
    this.#server = server;
    const slots = backend.resources.connections.listener('sentinel', CONNECTIONS_MAX, CONNECTION_BYTES);
    this.#sockets = new OpenSockets(server, slots);
    this.#backend = backend;
    const { listedName = DEFAULT_NAME, names = new MasterNames() } = backend;
    this.#names = names;
    names.add(listedName);
    this.#context = {
      authenticator: backend.authenticator,
      view: (localHost) => {
        const runId = runIdOf(backend.sentinelAddress() ?? this.address);
        return { ...this.refresh(), lastMaster: this.#lastMaster, listedName, runId, localHost };
      },
      onName: (name) => names.add(name),
    };
    const accept = (socket: Socket): void => this.accept(socket);
    const { certificate, plaintext = false } = backend;
    server.on(
      'connection',
      certificate === undefined ? accept : withOptionalTls(certificate, plaintext, slots, accept),
    );
  }

  /** @throws {RequestError} VALIDATION */
  static async open(listen: string, backend: SentinelBackend): Promise<SentinelListener> {
    const server = createServer({ noDelay: true, ...tcpKeepAlive });
    const listener = new SentinelListener(server, backend);
    try {
      listener.address = await listenAt(server, listen);
    } catch (error) {
      const problem = `the Sentinel port cannot listen on ${listen}: ${problemOf(error)}`;
      throw new RequestError({ code: 'VALIDATION', problem, hint: 'choose another --redis-sentinel HOST:PORT' });
    }
    return listener;
  }

  /** A listener that does not listen: the simulator passes its connections to `accept`. */
  static unbound(address: string, backend: SentinelBackend): SentinelListener {
    return Object.assign(new SentinelListener(createServer(), backend), { address });
  }

  /** Tells clients the new master, then closes. Take this node out of service first, so that it is not chosen as master. */
  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    this.refresh();
    for (const connection of this.#connections) connection.end();
    const timer = setTimeout(() => this.#sockets.destroy(), CLOSE_WITHIN_MS);
    await closed;
    clearTimeout(timer);
  }

  /**
   * Reads the topology, and announces any changes since the last call. Replies must get the topology from this method
   * too. Otherwise a client could learn of a master that `#reported` never held, and its loss would go unannounced.
   */
  refresh(): Topology {
    const { master, sentinels } = this.#backend.topology();
    const before = this.#reported.master;
    const lost = before === undefined || before === master ? [] : [before];
    const found = sentinels.filter((address) => !this.#reported.sentinels.includes(address));
    this.#reported = { master, sentinels };
    this.#lastMaster = master ?? this.#lastMaster;
    if (lost.length + found.length > 0) this.#announce(master, lost, found);
    return this.#reported;
  }

  /**
   * Publishes failover events, without which some clients stay with the old master. Every node publishes them, because
   * the old master may be dead.
   */
  #announce(master: string | undefined, lostMasters: readonly string[], newSentinels: readonly string[]): void {
    for (const connection of this.#connections) {
      if (master === undefined) connection.end();
      else connection.announce(this.#names.all, master, lostMasters, newSentinels);
    }
  }

  accept(socket: Socket): void {
    const connection = new SentinelConnection(socket, this.#context, this.#writer);
    this.#connections.add(connection);
    const { memory } = this.#backend.resources;
    memory.addClient(connection);
    socket.once('close', () => {
      this.#connections.delete(connection);
      memory.removeClient(connection);
    });
  }
}
