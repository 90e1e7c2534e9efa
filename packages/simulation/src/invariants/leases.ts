import type { RawNode } from '@holdfast/raft';
import type { CommittedLog } from './committed-log.ts';
import { Violation } from './violation.ts';

/**
 * A leader that holds a lease after a later term has committed could serve stale reads. That is a violation even if no
 * client happens to read.
 */
export function checkLease(raft: RawNode, committed: CommittedLog): void {
  if (!raft.isLeader) return;
  const term = committed.term(committed.lastIndex) ?? 0;
  if (term <= raft.term || !raft.hasLease) return;
  const problem = `node ${raft.id} holds a lease in term ${raft.term}, and the leader of term ${term} has committed`;
  throw new Violation('exclusive lease', problem);
}
