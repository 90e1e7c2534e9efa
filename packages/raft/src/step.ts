/** The entry point for messages and ticks. It compares terms first, then dispatches by role. */
import type { Core, StepProblem } from './core.ts';
import { handleVoteRequest, startCampaign } from './election.ts';
import { stepCandidate, stepFollower } from './follower.ts';
import { stepLeader } from './leader.ts';
import { CAMPAIGN_BY_TRANSFER, createMessage } from './message.ts';
import { renewLease } from './read-index.ts';
import { broadcastAppend, maybeCommit } from './replication.ts';
import { becomeFollower } from './roles.ts';
import { onAppendDone, onApplyDone, onSnapshotDone } from './storage-work.ts';
import { type Message, NONE } from './types.ts';

export function step(core: Core, message: Message): StepProblem | undefined {
  if (breaksPromise(core, message)) return;
  if (message.term > core.term && !enterTerm(core, message)) return;
  if (message.term !== 0 && message.term < core.term) {
    handleOldTerm(core, message);
    return;
  }
  switch (message.type) {
    case 'MsgHup':
      startCampaign(core, core.config.preVote ? 'pre-election' : 'election');
      return;
    case 'MsgStorageAppendResp':
      onAppendDone(core, message);
      return;
    case 'MsgStorageApplyResp':
      // `onApplyDone` returns true when the leader must propose leaving joint consensus. The proposal is refused during
      // a leadership transfer. The next apply then retries it.
      if (onApplyDone(core, message)) stepLeader(core, leaveJoint(core));
      return;
    case 'MsgVote':
    case 'MsgPreVote':
      handleVoteRequest(core, message);
      return;
  }
  switch (core.state) {
    case 'StateLeader':
      return stepLeader(core, message);
    case 'StateFollower':
      return stepFollower(core, message);
    default:
      return stepCandidate(core, message);
  }
}

export function tick(core: Core): void {
  core.electionElapsed += 1;
  core.promise.tick();
  core.heldLease.tick(core);
  const isDue = core.electionElapsed >= core.randomizedElectionTicks;
  if (core.state === 'StateLeader') {
    tickLeader(core);
  } else if (isDue && core.isPromotable && !core.isBoundByLease(core.id, false)) {
    step(core, createMessage('MsgHup', core.id, { from: core.id }));
    core.electionElapsed = 0;
  }
}

function tickLeader(core: Core): void {
  core.heartbeatElapsed += 1;
  core.lease.tick();
  // A follower's lease may have ended, and no longer hold back the commit index.
  if (maybeCommit(core)) broadcastAppend(core);
  if (core.electionElapsed >= core.config.electionTicks) {
    core.electionElapsed = 0;
    if (core.config.checkQuorum) stepLeader(core, createMessage('MsgCheckQuorum', core.id, { from: core.id }));
    // Abort any leadership transfer that has not completed within an election timeout (thesis §3.10).
    core.leadTransferee = NONE;
  }
  if (core.state === 'StateLeader' && core.heartbeatElapsed >= core.config.heartbeatTicks) {
    core.heartbeatElapsed = 0;
    stepLeader(core, createMessage('MsgBeat', core.id, { from: core.id }));
  }
  // Renew a clock-based lease at every tick, because it is so short that it would expire between two heartbeats.
  if (core.config.leaseTiming !== undefined && core.lease.isWanted) renewLease(core);
}

/**
 * Whether a vote request must be ignored to protect a lease.
 * Even a request for this node's current term is ignored. A delayed message may have moved this node to a newer term,
 * while the leader of the older term still holds its lease.
 */
function breaksPromise(core: Core, { type, term, from, context }: Message): boolean {
  const isVoteRequest = (type === 'MsgVote' || type === 'MsgPreVote') && term >= core.term;
  return isVoteRequest && core.isBoundByLease(from, context === CAMPAIGN_BY_TRANSFER);
}

/** Handles a message with a higher term. Returns false if it must be ignored. */
function enterTerm(core: Core, { type, term, from, reject, context }: Message): boolean {
  if (type === 'MsgVote' || type === 'MsgPreVote') {
    // While it hears from a leader, a node neither votes nor adopts the term, so a rejoining node cannot depose that
    // leader.
    if (core.isBoundToLeader && context !== CAMPAIGN_BY_TRANSFER) return false;
  }
  // A pre-vote request or grant carries the candidate's next term, which has not begun, so do not adopt it. A rejection
  // carries the sender's real term.
  if (type === 'MsgPreVote' || (type === 'MsgPreVoteResp' && !reject)) return true;
  const isFromLeader = type === 'MsgApp' || type === 'MsgHeartbeat' || type === 'MsgSnap';
  becomeFollower(core, term, isFromLeader ? from : NONE);
  return true;
}

function handleOldTerm(core: Core, { type, from, snapshot }: Message): void {
  const isFromOldLeader = type === 'MsgHeartbeat' || type === 'MsgApp';
  if (isFromOldLeader && (core.config.checkQuorum || core.config.preVote)) {
    // This node may have raised its term in a partition, yet be unable to win an election. Responding makes the leader
    // adopt the higher term, so that this node can rejoin.
    core.send('MsgAppResp', from);
  } else if (type === 'MsgPreVote') {
    // Tell the candidate the current term. It may be the only node whose log is new enough to win, but it cannot win
    // from an outdated term.
    core.send('MsgPreVoteResp', from, { term: core.term, reject: true });
  } else if (type === 'MsgStorageAppendResp' && snapshot !== undefined) {
    // This write began in an older term. Its entries may have been replaced since, but its snapshot is still valid.
    onSnapshotDone(core, snapshot);
  }
}

function leaveJoint(core: Core): Message {
  const entry = { term: 0, index: 0, type: 'EntryConfChangeV2', data: new Uint8Array(0) } as const;
  return createMessage('MsgProp', core.id, { from: core.id, entries: [entry] });
}
