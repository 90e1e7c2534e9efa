/** Clients that run in the same process as their node. */
import { Client, type ClientOptions } from '@holdfast/client';
import { RequestError } from '@holdfast/protocol';
import type { Channel, Host } from '@holdfast/transport';
import { localChannel } from './local-channel.ts';

export type EmbeddedClientOptions = Omit<ClientOptions, 'nodes' | 'host' | 'clusterId' | 'token'>;

/** How embedded clients reach their node. Each in-process restart creates a new endpoint. */
export interface LocalEndpoint {
  readonly host: Host;
  /** The node's advertised address. */
  readonly address: string;
  /** Returns the cluster's current root secrets, with which the clients authenticate. */
  readonly token: (() => readonly Uint8Array[]) | undefined;
  readonly accept: (channel: Channel) => void;
}

/** Unregisters from `EmbeddedClients` on closing. Otherwise, opening a client per request would leak memory. */
class EmbeddedClient extends Client {
  readonly #onClosing: () => void;

  constructor(options: ClientOptions, onClosing: () => void) {
    super(options);
    this.#onClosing = onClosing;
  }

  override close(): Promise<void> {
    this.#onClosing();
    return super.close();
  }
}

/**
 * Creates clients that reach their own node in-process, and other nodes through its network transport (`Host`). The
 * clients survive in-process restarts of the node, during which they retry like any other client.
 */
export class EmbeddedClients {
  readonly #clusterId: string;
  readonly #endpoint: () => LocalEndpoint | undefined;
  readonly #clients = new Set<Client>();

  constructor(clusterId: string, endpoint: () => LocalEndpoint | undefined) {
    this.#clusterId = clusterId;
    this.#endpoint = endpoint;
  }

  /** @throws {RequestError} NOT_READY while the node restarts */
  open(options: EmbeddedClientOptions): Client {
    const { address, token, host: nodeHost } = this.#current();
    const clusterId = this.#clusterId;
    const host = this.#host(nodeHost, address);
    const settings = { ...options, nodes: [address], clusterId, host, ...(token !== undefined && { token }) };
    // `spread` makes a client return to one of `nodes` after a failover. Here, that is always the client's own node.
    const client = new EmbeddedClient({ spread: true, ...settings }, () => this.#clients.delete(client));
    this.#clients.add(client);
    return client;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#clients].map((client) => client.close()));
  }

  #current(): LocalEndpoint {
    const endpoint = this.#endpoint();
    if (endpoint === undefined) {
      throw new RequestError({ code: 'NOT_READY', problem: 'this node is rebuilding its storage engine' });
    }
    return endpoint;
  }

  #host({ peerId, address: ownAddress }: Host, address: string): Host {
    return {
      peerId,
      address: ownAddress,
      gossip: undefined,
      onPeerDisconnect: undefined,
      handle: () => {
        throw new Error('an embedded client cannot accept connections');
      },
      dial: async (to, protocol, dialOptions) => {
        const { host, accept } = this.#current();
        if (to !== address) return host.dial(to, protocol, dialOptions);
        const [near, far] = localChannel({ peerId, address, loopback: true });
        accept(far);
        return near;
      },
      close: async () => {},
    };
  }
}
