import type { Core } from './core.ts';
import type { NodeId } from './types.ts';

/** Sends every peer a heartbeat with the commit index and the newest open ReadIndex round. */
export function broadcastHeartbeat(core: Core): void {
  // A lease needs a round, because only the round ID in a response shows when its heartbeat was sent.
  if (core.lease.isWanted) core.reads.open(undefined, 0, core.lease.nextEnd());
  for (const id of core.tracker.progress.keys()) if (id !== core.id) sendHeartbeat(core, id);
}

export function sendHeartbeat(core: Core, id: NodeId): void {
  const progress = core.tracker.progress.get(id);
  if (progress === undefined) return;
  // Never commit beyond the peer's match index: its later entries may differ from the leader's.
  const commit = Math.min(progress.match, core.log.committed);
  const context = core.reads.lastRound;
  // A response confirms all earlier rounds too, so every heartbeat with a round requests the lease's no-vote period.
  core.send('MsgHeartbeat', id, { commit, context, index: context === 0 ? 0 : core.lease.requestMs });
  progress.sentCommit(commit);
}
