import type { SecureContext } from 'node:tls';
import { invalid } from '@holdfast/protocol';
import type { RedisAddress } from '../redis/address.ts';
import { RedisConnection } from '../redis/connection.ts';
import { inspectServer, type ServerState } from '../redis/server.ts';
import { ChangeTracker } from './change-tracker.ts';
import { KeyReader } from './key-reader.ts';

/** A connected source: one connection for reads and one for change tracking. */
export interface Source {
  readonly connection: RedisConnection;
  readonly server: ServerState;
  readonly reader: KeyReader;
  readonly tracker: ChangeTracker;
  close(): void;
}

/** @throws {RequestError | RedisUnavailable} */
export async function openSource(
  address: RedisAddress,
  prefix: Buffer,
  tls: SecureContext | undefined,
): Promise<Source> {
  const connection = await RedisConnection.open(address, { tls });
  let tracking: RedisConnection | undefined;
  const close = () => {
    connection.close();
    tracking?.close();
  };
  try {
    const server = await inspectServer(connection);
    await selectSource(connection, address.database);
    const tracker = new ChangeTracker();
    tracking = await RedisConnection.open(address, { tls, onPush: tracker.onPush });
    await tracker.start(tracking, prefix);
    return { connection, server, tracker, reader: await KeyReader.open(connection, prefix), close };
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
