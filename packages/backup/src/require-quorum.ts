import type { BackupClient } from './ports.ts';

/**
 * Checks for a quorum with the cheapest linearizable read, under the client's normal timeout. The steps of a backup or
 * restore have long timeouts, so without this check they would seem to hang on an unavailable cluster.
 * @returns the revision of the cluster's next change
 */
export async function requireQuorum(client: BackupClient): Promise<number> {
  const { next } = await client.execute<'watch'>({ type: 'watch', from: null, filter: {}, waitMs: 0 });
  return next.revision;
}
