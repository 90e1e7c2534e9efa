import { PAGE_SIZE } from '../migration.ts';
import type { RedisConnection } from './connection.ts';

/** ElastiCache keeps this key for itself. */
const serviceKey = Buffer.from('ElastiCacheMasterReplicationTimestamp');

/** Yields the selected database's keys that start with `prefix`. A page can be empty, and a key can come twice. */
export async function* scanKeys(connection: RedisConnection, prefix: Buffer): AsyncGenerator<readonly Buffer[]> {
  const escaped = prefix.toString('latin1').replace(/[*?[\]\\]/g, '\\$&');
  const pattern = Buffer.from(`${escaped}*`, 'latin1');
  let cursor = '0';
  do {
    const [next, keys] = (await connection.call(['SCAN', cursor, 'MATCH', pattern, 'COUNT', PAGE_SIZE])) as [
      Buffer,
      Buffer[],
    ];
    yield keys.filter((key) => !key.equals(serviceKey));
    cursor = String(next);
  } while (cursor !== '0');
}
