/** What one node of a Redis Cluster knows about the cluster. */
import { invalid } from '@holdfast/protocol';
import { SLOT_COUNT } from '@holdfast/redis/values';
import { ErrorReply } from '@redis/client';
import type { RedisAddress } from './address.ts';
import type { RedisConnection, RedisReply } from './connection.ts';
import { ClusterUnstable } from './errors.ts';

export interface ClusterView {
  readonly nodeId: string;
  /** The node's configuration epoch. It reveals a slot or a role that the node has lost and regained. */
  readonly epoch: string;
  /** The primaries and their slots, as a text that is equal on nodes that agree. */
  readonly layout: string;
}

export interface SlotMap {
  /** The node ID of each slot's primary. */
  readonly owners: readonly string[];
  /** The primaries and replicas by node ID. */
  readonly addresses: ReadonlyMap<string, RedisAddress>;
}

type SlotNode = readonly [host: Buffer | null, port: number, id: Buffer];
type SlotRange = readonly [first: number, last: number, primary: SlotNode, ...replicas: SlotNode[]];

/** @throws {RedisUnavailable} while the node migrates a slot, whose keys are then split between two primaries */
export async function readView(connection: RedisConnection): Promise<ClusterView> {
  const lines = String(await query(connection, 'NODES')).match(/.+/g) ?? [];
  const nodes = lines.map((line) => {
    const [id = '', , flags = '', , , , epoch = '', , ...slots] = line.trim().split(' ');
    return { id, flags, epoch, slots };
  });
  const migrating = nodes.flatMap(({ slots }) => slots).find((slot) => slot.startsWith('['));
  if (migrating !== undefined)
    throw new ClusterUnstable(connection.address, `slot ${Number.parseInt(migrating.slice(1), 10)} is being migrated`);
  const own = nodes.find(({ flags }) => flags.includes('myself'));
  const owners = nodes.flatMap(({ id, slots }) => (slots.length > 0 ? `${id} ${slots}` : []));
  return { nodeId: own?.id ?? '', epoch: own?.epoch ?? '', layout: owners.sort().join('\n') };
}

/**
 * Uses CLUSTER SLOTS, because CLUSTER NODES does not tell whether clients should use host names or IP addresses.
 * @param entry the connection's address, whose credentials apply to all nodes
 * @throws {RedisUnavailable} unless every slot has a primary
 */
export async function readSlotMap(connection: RedisConnection, entry: RedisAddress): Promise<SlotMap> {
  const { path: _, ...shared } = entry;
  const clusterHost = entry.clusterHost ?? entry.host;
  const owners = new Array<string>(SLOT_COUNT).fill('');
  const addresses = new Map<string, RedisAddress>();
  for (const [first, last, ...nodes] of (await query(connection, 'SLOTS')) as readonly SlotRange[]) {
    owners.fill(String(nodes[0][2]), first, last + 1);
    // A node that announces no host is on the host that was asked.
    for (const [host, port, id] of nodes)
      addresses.set(String(id), { ...shared, host: String(host ?? '') || entry.host, port, clusterHost });
  }
  if (owners.includes('')) throw new ClusterUnstable(connection.address, `slot ${owners.indexOf('')} has no primary`);
  return { owners, addresses };
}

async function query(connection: RedisConnection, subcommand: string): Promise<RedisReply> {
  const reply = await connection.tryCall(['CLUSTER', subcommand]);
  if (!(reply instanceof ErrorReply)) return reply;
  throw invalid(
    `Redis at ${connection.address} rejected CLUSTER ${subcommand}: ${reply.message}`,
    'grant the Redis user +cluster|nodes +cluster|slots on every node',
  );
}
