import type { SecureContext } from 'node:tls';
import { invalid } from '@holdfast/protocol';
import type { SourceAddress } from './address.ts';
import { ChangeTracker } from './change-tracker.ts';
import { SourceConnection } from './connection.ts';
import { KeyReader } from './key-reader.ts';
import { inspectServer, type ServerState } from './server.ts';

/** A connected source: one connection for reads and one for change tracking. */
export interface Source {
  readonly connection: SourceConnection;
  readonly server: ServerState;
  readonly reader: KeyReader;
  readonly tracker: ChangeTracker;
  close(): void;
}

/** @throws {RequestError | SourceUnavailable} */
export async function openSource(
  address: SourceAddress,
  prefix: Buffer,
  tls: SecureContext | undefined,
): Promise<Source> {
  const connection = await SourceConnection.open(address, { tls });
  let tracking: SourceConnection | undefined;
  const close = () => {
    connection.close();
    tracking?.close();
  };
  try {
    const server = await inspectServer(connection);
    if (!(await connection.select(address.database ?? 0))) {
      throw invalid(
        `Redis at ${server.address} has no database ${address.database}`,
        'correct the number in the URL, or omit it',
      );
    }
    // From Redis 7.2 on, this keeps the import's reads from changing the eviction order.
    await connection.tryCall(['CLIENT', 'NO-TOUCH', 'ON']);
    const tracker = new ChangeTracker();
    tracking = await SourceConnection.open(address, { tls, onPush: tracker.onPush });
    await tracker.start(tracking, prefix);
    return { connection, server, tracker, reader: await KeyReader.open(connection, prefix), close };
  } catch (error) {
    close();
    throw error;
  }
}
