import type { Core } from './core.ts';
import type { NodeId } from './types.ts';

/** Sends every peer a heartbeat with the commit index and the newest open ReadIndex round. */
export function broadcastHeartbeat(core: Core): void {
  // To renew the leader's read lease, open a ReadIndex round without a read. Responses echo the round's ID, which tells
  // when their heartbeat was sent. Once a quorum confirms the round, the lease is extended to the end time computed
  // here.
  if (core.lease.isWanted) core.reads.open(undefined, 0, core.lease.nextEnd());
  for (const id of core.tracker.progress.keys()) if (id !== core.id) sendHeartbeat(core, id);
}

export function sendHeartbeat(core: Core, id: NodeId): void {
  const progress = core.tracker.progress.get(id);
  if (progress === undefined) return;
  // Never commit beyond the peer's match index: its later entries may differ from the leader's.
  const commit = Math.min(progress.match, core.log.committed);
  const context = core.reads.lastRound;
  // In a heartbeat, `index` is how many ms the follower must refuse to vote. Every heartbeat that carries a ReadIndex
  // round must ask for this promise. Its response also confirms all earlier rounds, and any of those rounds may extend
  // the lease.
  core.send('MsgHeartbeat', id, { commit, context, index: context === 0 ? 0 : core.lease.requestMs });
  progress.sentCommit(commit);
}
