/** Leader election: campaigning, voting and counting votes (Raft thesis §3.4, §3.6.1, §9.6). */
import { isConfChange } from './conf-change.ts';
import type { Core } from './core.ts';
import { CAMPAIGN_BY_TRANSFER } from './message.ts';
import { broadcastAppend } from './replication.ts';
import { becomeCandidate, becomeFollower, becomeLeader, becomePreCandidate } from './roles.ts';
import { type LogIndex, type Message, NONE, type Term } from './types.ts';

export type Campaign = 'pre-election' | 'election' | 'transfer';

/** Batch size for scanning the log for configuration changes. */
const SCAN_BYTES = 1_048_576;

export function startCampaign(core: Core, campaign: Campaign): void {
  if (core.state === 'StateLeader' || !core.isPromotable || hasUnappliedConfChange(core)) return;
  // A candidate votes for itself.
  if (core.isBoundByLease(core.id, campaign === 'transfer')) return;
  runCampaign(core, campaign);
}

/**
 * A node must not campaign while a membership change is committed but unapplied: counting votes in the outdated
 * configuration could elect a second leader (etcd#7280).
 */
function hasUnappliedConfChange(core: Core): boolean {
  const { applied, committed } = core.log;
  return hasConfChange(core, applied, committed);
}

/** Whether the entries in (`after`, `last`] include a configuration change. Also true if they were compacted. */
function hasConfChange(core: Core, after: LogIndex, last: LogIndex): boolean {
  for (let low = after + 1; low <= last;) {
    const entries = core.log.slice(low, last + 1, SCAN_BYTES);
    if (entries === undefined || entries.length === 0) return true;
    if (entries.some(({ type }) => isConfChange(type))) return true;
    low += entries.length;
  }
  return false;
}

function runCampaign(core: Core, campaign: Campaign): void {
  const isPreVote = campaign === 'pre-election';
  if (isPreVote) becomePreCandidate(core);
  else becomeCandidate(core);
  // A pre-vote asks about the next term without entering it.
  const term = isPreVote ? core.term + 1 : core.term;
  const context = campaign === 'transfer' ? CAMPAIGN_BY_TRANSFER : 0;
  const index = core.log.lastIndex();
  const logTerm = core.log.lastTerm();
  for (const id of core.tracker.voterIds()) {
    // The candidate sends itself its vote, so that it counts only once durable, like any other.
    if (id === core.id) core.send(isPreVote ? 'MsgPreVoteResp' : 'MsgVoteResp', id, { term });
    else core.send(isPreVote ? 'MsgPreVote' : 'MsgVote', id, { term, index, logTerm, context });
  }
}

/** Learners vote too, because a candidate may know of their promotion before they do (etcd#10998). */
export function handleVoteRequest(core: Core, message: Message): void {
  const { type, from, term, logTerm, index, commit } = message;
  if (commit > 0) {
    learnCommit(core, commit, logTerm);
    return;
  }
  const isPreVote = type === 'MsgPreVote';
  const canVote = core.vote === from || (core.vote === NONE && core.lead === NONE) || (isPreVote && term > core.term);
  const response = isPreVote ? 'MsgPreVoteResp' : 'MsgVoteResp';
  if (!canVote || !core.log.isUpToDate(logTerm, index)) {
    core.send(response, from, { term: core.term, reject: true, ...commitHint(core) });
    return;
  }
  // Respond in the requested term, which for a pre-vote is not this node's term.
  core.send(response, from, { term });
  if (isPreVote) return;
  core.electionElapsed = 0;
  core.vote = from;
}

/**
 * Membership changes take effect when applied, so nodes may disagree on who votes, which can deadlock elections:
 * - A demoted leader with the longest log rejects all candidates that still need its vote.
 * - A learner that is unaware of its promotion rejects candidates, but does not campaign (etcd#12359).
 * - A voter with the longest log, unaware that a removal is committed, needs the removed node's vote and rejects
 *   others.
 * So a non-voter, or a node with a possibly committed change, attaches its commit index when it rejects a vote. A
 * candidate with a higher commit index replies with its own. Whichever node lags can then apply the change.
 */
function commitHint(core: Core): Partial<Message> {
  const { committed } = core.log;
  if (core.tracker.isVoter(core.id) && !hasConfChange(core, committed, core.log.lastIndex())) return {};
  return { commit: committed, logTerm: core.log.term(committed) ?? 0 };
}

/** Adopts a peer's commit index if the local entry at that index has the same term. */
function learnCommit(core: Core, commit: LogIndex, term: Term): void {
  if (core.log.matchTerm(commit, term)) core.log.commitTo(commit);
}

export function countVote(core: Core, { from, reject, commit, logTerm }: Message): void {
  if (reject && commit > 0) {
    learnCommit(core, commit, logTerm);
    const index = core.log.committed;
    if (commit < index) {
      // Tell the lagging peer this node's commit index. A `MsgPreVote` with a nonzero `commit` requests no vote.
      const hint = { index, logTerm: core.log.term(index) ?? 0, commit: index };
      core.send('MsgPreVote', from, { term: core.term, ...hint });
    }
  }
  core.tracker.recordVote(from, !reject);
  const result = core.tracker.voteResult();
  if (result === 'VoteLost') {
    becomeFollower(core, core.term, NONE);
  } else if (result === 'VoteWon') {
    if (core.state === 'StatePreCandidate') {
      runCampaign(core, 'election');
    } else if (core.tracker.hasVoted(core.id)) {
      // The node becomes leader only once its own vote and term are durable. Otherwise it could crash, forget that it
      // led, win the same term again with the same votes, and overwrite entries that it had sent.
      becomeLeader(core);
      broadcastAppend(core);
    }
  }
}
