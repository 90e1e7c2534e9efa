import type { Core } from './core.ts';
import type { NodeId } from './types.ts';

/** Tells every peer that the leader lives, what is committed, and the youngest open read round. */
export function broadcastHeartbeat(core: Core): void {
  // Only the id of a round tells from a response when its heartbeat was sent.
  if (core.lease.isWanted) core.reads.open(undefined, 0, core.lease.nextEnd());
  for (const id of core.tracker.progress.keys()) if (id !== core.id) sendHeartbeat(core, id);
}

/** The same to one peer. */
export function sendHeartbeat(core: Core, id: NodeId): void {
  const progress = core.tracker.progress.get(id);
  if (progress === undefined) return;
  // Never beyond what the peer is known to have: its tail may differ from ours.
  const commit = Math.min(progress.match, core.log.committed);
  const context = core.reads.lastRound;
  // A response confirms all earlier rounds too, so every heartbeat that names a round asks for the promise.
  core.send('MsgHeartbeat', id, { commit, context, index: context === 0 ? 0 : core.lease.requestMs });
  progress.sentCommit(commit);
}
