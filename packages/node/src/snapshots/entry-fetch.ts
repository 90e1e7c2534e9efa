/** Asks other members for entries that were compacted out of this node's log. */
import { RequestError } from '@holdfast/protocol';
import { gap } from '@holdfast/replica';
import type { LogEntry } from '@holdfast/sessions';
import type { Member } from '../membership/member-directory.ts';
import type { PeerQueries } from '../rpc/peer-query.ts';
import type { RequestOf } from '../rpc/queries.ts';

/**
 * Asks the members in turn, and returns the first successful response.
 * @throws {RequestError} BACKUP_GAP if none supplies the entries; the message names members that failed with other
 *   errors
 */
export async function fetchEntries(
  queries: Pick<PeerQueries, 'query'>,
  members: readonly Member[],
  query: RequestOf<'log-entries'>,
): Promise<readonly LogEntry[]> {
  const silent: string[] = [];
  for (const { nodeId, name } of members) {
    try {
      return (await queries.query(nodeId, { kind: 'log-entries', ...query })).entries;
    } catch (error) {
      const isGone = error instanceof RequestError && error.code === 'BACKUP_GAP';
      if (!isGone) silent.push(name);
    }
  }
  const others = silent.length === 0 ? '' : `; no response from ${silent.join(', ')}`;
  throw gap(`no member still has log entry ${query.index + 1}, which the incremental backup needs${others}`);
}
