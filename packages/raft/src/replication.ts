/** Log replication on the leader: sending entries and snapshots, and advancing the commit index. */
import type { Core } from './core.ts';
import { payloadsSizeBytes } from './entry-size.ts';
import type { Progress } from './progress.ts';
import { releasePostponedReads } from './read-index.ts';
import type { Entry, EntryType, NodeId, Term } from './types.ts';

/**
 * While probing for where a peer's log matches, the leader repeats its append after every heartbeat response. If the
 * append exceeds this share of `inflightBytesMax`, the repeats omit the entries, which would congest a slow network.
 */
const LARGE_PROBE_SHARE = 1 / 64;

/** Appends proposals to the leader's own log. Returns false if they are refused because of `uncommittedBytesMax`. */
export function appendEntries(
  core: Core,
  proposals: readonly { readonly type: EntryType; readonly data: Uint8Array }[],
): boolean {
  const lastIndex = core.log.lastIndex();
  const { term } = core;
  const entries: Entry[] = proposals.map(({ type, data }, position) => ({
    term,
    index: lastIndex + 1 + position,
    type,
    data,
  }));
  if (!increaseUncommitted(core, payloadsSizeBytes(entries))) return false;
  const index = core.log.append(entries);
  core.slowFollowers.onAppend(core);
  // The leader writes in parallel with the followers, and counts itself once its write is durable (thesis §10.2.1).
  core.send('MsgAppResp', core.id, { index });
  return true;
}

/**
 * Adds a payload to `uncommittedBytes`, or returns false if it is refused for exceeding `uncommittedBytesMax`. An empty
 * payload is always accepted, because a new leader must be able to append its first entry.
 */
function increaseUncommitted(core: Core, sizeBytes: number): boolean {
  const isOver = core.uncommittedBytes + sizeBytes > core.config.uncommittedBytesMax;
  if (core.uncommittedBytes > 0 && sizeBytes > 0 && isOver) return false;
  core.uncommittedBytes += sizeBytes;
  return true;
}

/** Call when entries of this payload size have been applied. */
export function reduceUncommitted(core: Core, sizeBytes: number): void {
  core.uncommittedBytes = Math.max(0, core.uncommittedBytes - sizeBytes);
}

/** Sends the peer its missing entries, or just the commit index if it has all. */
export function sendAppend(core: Core, to: NodeId): void {
  maybeSendAppend(core, to, true);
}

/** Sends the peer an append, or a snapshot if the entries that it needs are compacted. Returns whether it sent either. */
export function maybeSendAppend(core: Core, to: NodeId, sendIfEmpty: boolean): boolean {
  const progress = core.tracker.progress.get(to);
  if (progress === undefined || progress.isPaused) return false;
  const previousIndex = progress.next - 1;
  const previousTerm: Term | undefined = core.log.term(previousIndex);
  if (previousTerm === undefined) return maybeSendSnapshot(core, to, progress);

  // At the in-flight limit, send an empty append. Otherwise losing all in-flight appends would stall the peer forever.
  const hasWindow = progress.state === 'StateReplicate' ? !progress.inflights.isFull : !progress.hasLargeProbe;
  const entries = hasWindow ? core.log.entries(progress.next, core.config.messageBytesMax) : [];
  if (entries === undefined) return maybeSendSnapshot(core, to, progress);
  if (entries.length === 0 && !sendIfEmpty) return false;
  const commit = core.log.committed;
  core.send('MsgApp', to, { index: previousIndex, logTerm: previousTerm, entries, commit });
  const sizeBytes = payloadsSizeBytes(entries);
  progress.sentEntries(entries.length, sizeBytes);
  if (progress.state === 'StateProbe' && sizeBytes > LARGE_PROBE_SHARE * core.config.inflightBytesMax)
    progress.hasLargeProbe = true;
  progress.sentCommit(commit);
  return true;
}

function maybeSendSnapshot(core: Core, to: NodeId, progress: Progress): boolean {
  if (!progress.recentActive) return false;
  const snapshot = core.log.snapshot();
  if (snapshot === undefined) return false;
  progress.becomeSnapshot(snapshot.index);
  core.send('MsgSnap', to, { snapshot });
  return true;
}

export function broadcastAppend(core: Core): void {
  for (const id of core.tracker.progress.keys()) if (id !== core.id) sendAppend(core, id);
}

/**
 * Commits the highest index that a quorum and every holder of a lease have, if its entry is of this term (thesis
 * §3.6.2). True if it advanced.
 */
export function maybeCommit(core: Core): boolean {
  const index = Math.min(core.tracker.committedIndex(), core.grantedLeases.commitLimit(core));
  if (!core.log.maybeCommit(index, core.term)) return false;
  releasePostponedReads(core);
  return true;
}
