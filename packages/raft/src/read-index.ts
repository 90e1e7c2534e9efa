/** Linearizable reads on the leader (ReadIndex, thesis §6.4), for itself and for followers. */
import type { Core } from './core.ts';
import { broadcastHeartbeat, sendHeartbeat } from './heartbeat.ts';
import type { ReadRequest } from './read-requests.ts';
import { type LogIndex, NONE } from './types.ts';

/** Responds with the commit index once a majority or a lease confirms that this node still leads. */
export function requestRead(core: Core, request: ReadRequest): void {
  if (!core.hasCommittedInTerm) {
    // A new leader does not yet know how far its predecessor had committed, so the read waits for its first commit.
    core.reads.postpone(request);
    return;
  }
  const isAlone = core.tracker.isSingleton && core.tracker.isVoter(core.id);
  if (isAlone || isConfirmedByRequester(core, request)) {
    respondToRead(core, request, core.log.committed);
    return;
  }
  if (useLease(core)) respondToRead(core, request, core.log.committed);
  else openRound(core, request);
}

/** Records a read on the leader, and returns whether its lease covers that read. */
export function useLease(core: Core): boolean {
  const lease = core.leadTransferee === NONE ? core.lease.use() : 'none';
  if (lease === 'expiring') renewLease(core);
  return lease !== 'none';
}

/** Extends the lease by starting a heartbeat round without a read, unless a round is already in flight. */
export function renewLease(core: Core): void {
  if (core.reads.lastRound === 0) openRound(core, undefined);
}

function openRound(core: Core, request: ReadRequest | undefined): void {
  if (core.reads.open(request, core.log.committed, core.lease.nextEnd())) requestConfirmation(core);
}

/**
 * Whether a read can skip the heartbeat round, because the leader and the requesting follower form a majority. The
 * round would prove that a majority was still in this term after the read began. These two nodes prove it without a
 * round: the leader is in this term now, and the follower accepts the response only while it is in this term too.
 */
function isConfirmedByRequester(core: Core, { from }: ReadRequest): boolean {
  return core.config.askerConfirmsRead && core.tracker.quorumOf((id) => (id === core.id || id === from ? 1 : 0)) === 1;
}

/**
 * Sends heartbeats to just enough peers for a majority, choosing those that responded first last time. Heartbeats are
 * the main cost of a linearizable read, because each wakes two nodes. If a chosen peer is silent, the next periodic
 * heartbeat reaches all peers.
 */
function requestConfirmation(core: Core): void {
  const { tracker, reads } = core;
  const others = tracker.voterIds().filter((id) => id !== core.id);
  const needed = Math.floor(tracker.config.voters.size / 2) + (tracker.isVoter(core.id) ? 0 : 1);
  const quickest = others.filter((id) => reads.quickest.includes(id)).slice(0, needed);
  if (tracker.config.votersOutgoing.size > 0 || quickest.length < needed) broadcastHeartbeat(core);
  else for (const id of quickest) sendHeartbeat(core, id);
}

/** Resumes the reads that waited for the first commit of this term. */
export function releasePostponedReads(core: Core): void {
  if (!core.hasCommittedInTerm) return;
  for (const request of core.reads.takePostponed()) requestRead(core, request);
}

/** Records a heartbeat response for `round`, and completes all rounds that a majority has now confirmed. */
export function confirmReads(core: Core, from: number, round: number): void {
  if (round === 0) return;
  core.reads.acknowledge(from, round);
  const confirmed = core.tracker.quorumOf((id) =>
    id === core.id ? core.reads.lastRound : core.reads.acknowledgedBy(id),
  );
  for (const { request, index, leaseEnd } of core.reads.advance(confirmed)) {
    if (leaseEnd !== undefined) core.lease.extend(leaseEnd);
    if (request !== undefined) respondToRead(core, request, index);
  }
}

function respondToRead(core: Core, { from, context }: ReadRequest, index: LogIndex): void {
  if (from === core.id) core.readStates.push({ index, context });
  else core.send('MsgReadIndexResp', from, { index, context });
}
