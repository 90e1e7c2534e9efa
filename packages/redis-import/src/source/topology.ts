/**
 * Finds the servers that hold a source's keys: one standalone server, or every primary of a Redis Cluster.
 *
 * A topology never changes. Scans and change tracking cover every key only while each slot stays on its server, so a
 * failover or a slot migration is treated like a lost connection: the import connects again, and compares all keys.
 */
import type { SecureContext } from 'node:tls';
import { slotOf } from '@holdfast/redis/values';
import type { RedisAddress } from '../redis/address.ts';
import { type ClusterView, readSlotMap, readView } from '../redis/cluster-view.ts';
import { RedisConnection } from '../redis/connection.ts';
import { ClusterUnstable, RedisUnavailable } from '../redis/errors.ts';
import { inspectServer, type ServerState } from '../redis/server.ts';

export interface SourceServer {
  readonly address: RedisAddress;
  readonly connection: RedisConnection;
  /** The slots of a primary in a Redis Cluster. */
  readonly slots?: ReadonlySet<number>;
}

export interface Topology {
  readonly servers: readonly SourceServer[];
  /** The index in `servers` of the key's owner. */
  indexOf(key: Buffer): number;
  /** Describes the source as a whole. @throws {RedisUnavailable} if the topology is out of date */
  inspect(): Promise<ServerState>;
  close(): void;
}

type Primary = SourceServer & { readonly view: ClusterView };

const CHANGED = 'a failover or a slot migration has changed the Redis Cluster';

/** Remembers a Redis Cluster's nodes between connections, because the node that the URL names may be the one that fails. */
export class TopologyFinder {
  readonly #url: RedisAddress;
  readonly #tls: SecureContext | undefined;
  readonly #warn: (message: string) => void;
  #known: { readonly name: string; readonly layout: string; readonly nodes: readonly RedisAddress[] } | undefined;

  constructor(url: RedisAddress, tls: SecureContext | undefined, warn: (message: string) => void = () => {}) {
    this.#url = url;
    this.#tls = tls;
    this.#warn = warn;
  }

  /** @throws {RequestError | RedisUnavailable} */
  async connect(): Promise<Topology> {
    if (this.#known !== undefined) return this.#reconnect(this.#known.name, this.#known.nodes);
    const address = this.#url;
    const connection = await RedisConnection.open(address, { tls: this.#tls });
    const [inspect, close] = [() => inspectServer(connection), () => connection.close()];
    try {
      if (!(await inspect()).isCluster) return { servers: [{ address, connection }], indexOf: () => 0, inspect, close };
      return await this.#connectPrimaries({ address, connection }, connection.address).finally(close);
    } catch (error) {
      close();
      throw error;
    }
  }

  /** Asks the first node that answers and still belongs to the cluster. A node that was removed knows no slots. */
  async #reconnect(name: string, nodes: readonly RedisAddress[]): Promise<Topology> {
    let failure: unknown;
    for (const address of [this.#url, ...nodes]) {
      let connection: RedisConnection | undefined;
      try {
        connection = await RedisConnection.open(address, { tls: this.#tls });
        await readSlotMap(connection, address);
      } catch (error) {
        connection?.close();
        failure ??= error;
        continue;
      }
      return this.#connectPrimaries({ address, connection }, name).finally(() => connection.close());
    }
    throw failure;
  }

  /** @param name the address under which the whole cluster is reported */
  async #connectPrimaries(entry: SourceServer, name: string): Promise<Topology> {
    // The layout is read before the slot map, and confirmed by each primary after it, so both describe the same state.
    const { layout } = await readView(entry.connection);
    const { owners, addresses } = await readSlotMap(entry.connection, entry.address);
    const ownerIds = new Set(owners);
    const servers: Primary[] = [];
    const connections: RedisConnection[] = [];
    const close = (): void => {
      for (const connection of connections) connection.close();
    };
    try {
      for (const [id, address] of addresses) {
        if (!ownerIds.has(id)) continue;
        const connection = await this.#openPrimary(address);
        connections.push(connection);
        const view = await readView(connection);
        if (view.nodeId !== id || view.layout !== layout)
          throw new ClusterUnstable(
            connection.address,
            `it disagrees with ${entry.connection.address} about the slots`,
          );
        const slots = new Set(owners.flatMap((owner, slot) => (owner === id ? slot : [])));
        servers.push({ address, connection, slots, view });
      }
    } catch (error) {
      close();
      throw error;
    }
    if (this.#known !== undefined && this.#known.layout !== layout) this.#warn(`${CHANGED}: comparing all keys again`);
    this.#known = { name, layout, nodes: [...addresses.values()] };
    const indexes = owners.map((id) => servers.findIndex(({ view }) => view.nodeId === id));
    return {
      servers,
      indexOf: (key) => indexes[slotOf(key)] ?? 0,
      inspect: () => inspectCluster(name, servers, [...addresses.keys()]),
      close,
    };
  }

  async #openPrimary(address: RedisAddress): Promise<RedisConnection> {
    try {
      return await RedisConnection.open(address, { tls: this.#tls });
    } catch (error) {
      if (!(error instanceof RedisUnavailable)) throw error;
      const hint = `every primary must be reachable at the address in CLUSTER SLOTS; ${error.hint}`;
      throw new ClusterUnstable(error.address, error.problem, hint);
    }
  }
}

/**
 * Asks every primary, because one that is cut off does not know that it has been replaced.
 * @param ids the node IDs, including those of replicas, by which a later import recognizes the cluster
 */
async function inspectCluster(
  address: string,
  primaries: readonly Primary[],
  ids: readonly string[],
): Promise<ServerState> {
  const confirm = async ({ connection, view }: Primary): Promise<void> => {
    const { epoch, layout } = await readView(connection);
    if (epoch !== view.epoch || layout !== view.layout) throw new ClusterUnstable(connection.address, CHANGED);
  };
  await Promise.all(primaries.map(confirm));
  // Cluster mode forbids SWAPDB.
  return {
    address,
    ids,
    replicationId: undefined,
    formerPrimaryId: undefined,
    isReplica: false,
    isCluster: true,
    swaps: 0,
  };
}
