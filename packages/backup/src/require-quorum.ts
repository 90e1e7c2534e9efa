import type { BackupClient } from './ports.ts';

/**
 * Fails within the client's own timeout unless a quorum answers. The steps of a backup or restore have long timeouts,
 * which an unavailable cluster would use up in silence. This is the cheapest linearizable read.
 */
export async function requireQuorum(client: BackupClient): Promise<void> {
  await client.execute<'watch'>({ type: 'watch', from: null, filter: {}, waitMs: 0 });
}
