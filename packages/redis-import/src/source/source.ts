import { invalid } from '@holdfast/protocol';
import type { RedisConnection } from '../redis/connection.ts';
import type { ServerState } from '../redis/server.ts';
import { ChangeTracker } from './change-tracker.ts';
import { KeyReader } from './key-reader.ts';
import type { Topology } from './topology.ts';

/** A standalone server, or one primary of a Redis Cluster. Each expires its keys by its own clock, which is in `reader`. */
export interface Shard {
  readonly connection: RedisConnection;
  readonly reader: KeyReader;
}

/** A connected source. Each shard has one connection for reads and one for change tracking. */
export interface Source extends Pick<Topology, 'inspect' | 'close'> {
  readonly shards: readonly Shard[];
  readonly server: ServerState;
  readonly tracker: ChangeTracker;
  shardOf(key: Buffer): Shard;
}

/** Takes over the topology's connections, and closes them if it fails. @throws {RequestError | RedisUnavailable} */
export async function openSource(topology: Topology, prefix: Buffer): Promise<Source> {
  const tracker = new ChangeTracker();
  const close = () => {
    topology.close();
    tracker.close();
  };
  try {
    const shards: Shard[] = [];
    for (const { address, connection } of topology.servers) {
      await selectSource(connection, address.database);
      shards.push({ connection, reader: await KeyReader.open(connection, prefix) });
    }
    await tracker.start(
      shards.map(({ connection }) => connection),
      prefix,
    );
    const { inspect, indexOf } = topology;
    return {
      shards,
      server: await inspect(),
      tracker,
      shardOf: (key) => shards[indexOf(key)] as Shard,
      inspect,
      close,
    };
  } catch (error) {
    close();
    throw error;
  }
}

/** Prepares a connection for reading keys. @throws {RequestError} VALIDATION */
export async function selectSource(connection: RedisConnection, database: number | undefined): Promise<void> {
  if (!(await connection.select(database ?? 0))) {
    throw invalid(
      `Redis at ${connection.address} has no database ${database}`,
      'correct the number in the URL, or omit it',
    );
  }
  // From Redis 7.2 on, this keeps the import's reads from changing the eviction order.
  await connection.tryCall(['CLIENT', 'NO-TOUCH', 'ON']);
}
