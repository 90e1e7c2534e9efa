import { ConfChanger } from './conf-changer.ts';
import type { CheckedConfig } from './config.ts';
import { GrantedLeases, HeldLease } from './follower-leases.ts';
import { Inflights } from './inflights.ts';
import { Lease, VotePromise } from './lease.ts';
import { createMessage } from './message.ts';
import { Progress } from './progress.ts';
import { RaftLog } from './raft-log.ts';
import { ReadRequests } from './read-requests.ts';
import { SlowFollowers } from './slow-followers.ts';
import { Tracker } from './tracker.ts';
import {
  type HardState,
  type LogIndex,
  type Message,
  type MessageType,
  NONE,
  type NodeId,
  type ReadState,
  type SoftState,
  type StateType,
  type Term,
} from './types.ts';

/** The reason a message or proposal was rejected. */
export type StepProblem =
  'no-leader' | 'overloaded' | 'transferring' | 'removed' | 'forwarding-disabled' | 'peer-not-found' | 'local-message';

export type SavedCore = ReturnType<Core['save']>;

/**
 * The state of one Raft node, and the few operations on it that every role shares. What a role does with a message is
 * in `election.ts`, `leader.ts` and `follower.ts`.
 */
export class Core {
  readonly id: NodeId;
  readonly config: CheckedConfig;
  readonly log: RaftLog;
  readonly tracker: Tracker;
  readonly reads = new ReadRequests();
  /** The leader's read lease. `promise` is the follower's side of it: a period in which this node refuses to vote. */
  readonly lease: Lease;
  readonly promise: VotePromise;
  /** This node's lease as a follower. `grantedLeases` is the leader's side of it. */
  readonly heldLease = new HeldLease();
  readonly grantedLeases: GrantedLeases;
  readonly slowFollowers = new SlowFollowers();

  term: Term = 0;
  vote: NodeId = NONE;
  lead: NodeId = NONE;
  state: StateType = 'StateFollower';

  /** Ticks since the election timer was reset. On a leader, it times quorum checks and leadership transfers. */
  electionElapsed = 0;
  heartbeatElapsed = 0;
  randomizedElectionTicks = 0;

  /** Leader only. Where leadership is being transferred to. */
  leadTransferee: NodeId = NONE;
  /** Leader only. No configuration change may be proposed until this index is applied. */
  pendingConfIndex: LogIndex = 0;
  /** Leader only. Bytes proposed and not yet applied. */
  uncommittedBytes = 0;

  /** Ready to be sent at once. */
  messages: Message[] = [];
  /** Sent only after all earlier log writes are durable. */
  messagesAfterAppend: Message[] = [];
  readStates: ReadState[] = [];

  constructor(config: CheckedConfig) {
    this.id = config.id;
    this.config = config;
    const { hardState, conf } = config.log.initialState();
    this.log = new RaftLog({
      view: config.log,
      applied: config.applied,
      applyingBytesMax: config.applyingBytesMax,
    });
    this.tracker = new Tracker({ messagesMax: config.inflightMessagesMax, bytesMax: config.inflightBytesMax });
    const { config: members, progress } = new ConfChanger(this.tracker, this.log.lastIndex()).restore(conf);
    this.tracker.use(members, progress);
    this.lease = new Lease(config);
    this.promise = new VotePromise(config);
    this.promise.onStart(hardState.term > 0);
    this.grantedLeases = new GrantedLeases(config);
    if (hardState.term > 0) this.grantedLeases.onStart();
    this.term = hardState.term;
    this.vote = hardState.vote;
    this.log.commitTo(hardState.commit);
    if (config.applied > this.log.committed) {
      throw new RangeError(`applied index ${config.applied} is beyond the commit index ${this.log.committed}`);
    }
  }

  get hardState(): HardState {
    return { term: this.term, vote: this.vote, commit: this.log.committed };
  }

  get softState(): SoftState {
    return { lead: this.lead, state: this.state };
  }

  /** Whether this node may become leader: it is a voter, and is not installing a snapshot. */
  get isPromotable(): boolean {
    const own = this.tracker.progress.get(this.id);
    return own !== undefined && !own.isLearner && this.log.unstable.snapshot === undefined;
  }

  /** Whether `checkQuorum` is on and this node has heard from a leader within the election timeout (thesis §4.2.3). */
  get isBoundToLeader(): boolean {
    return this.config.checkQuorum && this.lead !== NONE && this.electionElapsed < this.config.electionTicks;
  }

  /**
   * Whether a lease forbids a vote for `candidate`, which may be this node. A leadership transfer overrides only the
   * promise to the leader, because the leader revokes its own lease first.
   */
  isBoundByLease(candidate: NodeId, isTransfer: boolean): boolean {
    return (!isTransfer && this.promise.isBinding) || this.grantedLeases.refusalMs(candidate) > 0;
  }

  /** A leader knows the true commit index only after an entry of its own term is committed (thesis §6.4). */
  get hasCommittedInTerm(): boolean {
    return this.log.term(this.log.committed) === this.term;
  }

  /**
   * Queues a message. Vote messages take their term from `fields`. Forwarded proposals and read requests carry no term,
   * and all other messages carry the current one.
   */
  send(type: MessageType, to: NodeId, fields: Partial<Message> = {}): void {
    const hasOwnTerm = isVote(type) || type === 'MsgProp' || type === 'MsgReadIndex';
    const message = createMessage(type, to, fields, fields.from ?? this.id, hasOwnTerm ? fields.term : this.term);
    // These responses vouch for this node's term, vote or entries, so they must wait until those are durable.
    const isPromise = type === 'MsgAppResp' || type === 'MsgVoteResp' || type === 'MsgPreVoteResp';
    // A vote request also waits until the candidate's entries are durable. Otherwise a crash could lose those entries
    // and the new term. The node could then campaign in the same term with a shorter log, and win with a delayed vote
    // that was granted for the longer log.
    const isUnsure = type === 'MsgVote' && this.log.unstable.entries.length > 0;
    if (isPromise || isUnsure) {
      this.messagesAfterAppend.push(message);
    } else {
      if (to === this.id) throw new Error(`${type} to itself`);
      this.messages.push(message);
    }
  }

  /** Clears the state of the previous role and term. */
  reset(term: Term): void {
    if (this.term !== term) {
      this.term = term;
      this.vote = NONE;
    }
    this.lead = NONE;
    this.electionElapsed = 0;
    this.heartbeatElapsed = 0;
    this.randomizeElectionTimeout();
    this.leadTransferee = NONE;
    this.tracker.resetVotes();
    const lastIndex = this.log.lastIndex();
    const progress = new Map<NodeId, Progress>();
    for (const [id, { isLearner }] of this.tracker.progress) {
      const fresh = new Progress(lastIndex + 1, isLearner, new Inflights(this.tracker.inflightLimits));
      if (id === this.id) fresh.match = lastIndex;
      progress.set(id, fresh);
    }
    this.tracker.use(this.tracker.config, progress);
    this.pendingConfIndex = 0;
    this.uncommittedBytes = 0;
    this.reads.reset();
    this.lease.reset();
    this.heldLease.drop();
    this.grantedLeases.forgetRequests();
    this.slowFollowers.reset();
  }

  randomizeElectionTimeout(): void {
    const { electionTicks, random } = this.config;
    this.randomizedElectionTicks = electionTicks + Math.floor(random() * electionTicks);
  }

  /** Returns exactly the state that affects future behavior, as plain data, excluding `config` and the stable log. */
  save() {
    const isLeader = this.state === 'StateLeader';
    return {
      term: this.term,
      vote: this.vote,
      lead: this.lead,
      state: this.state,
      electionElapsed: this.electionElapsed,
      heartbeatElapsed: this.heartbeatElapsed,
      // A leader never uses this timeout, and picks a new one when it steps down. Save 0, so that two leader states
      // that differ only in this value compare equal.
      randomizedElectionTicks: isLeader ? 0 : this.randomizedElectionTicks,
      leadTransferee: this.leadTransferee,
      pendingConfIndex: this.pendingConfIndex,
      uncommittedBytes: this.uncommittedBytes,
      messages: this.messages.slice(),
      messagesAfterAppend: this.messagesAfterAppend.slice(),
      readStates: this.readStates.slice(),
      log: this.log.save(),
      tracker: this.tracker.save(isLeader),
      reads: this.reads.save(),
      lease: this.lease.save(),
      promise: this.promise.save(),
      heldLease: this.heldLease.save(),
      grantedLeases: this.grantedLeases.save(),
      slowFollowers: this.slowFollowers.save(),
    };
  }

  load(saved: SavedCore): void {
    this.term = saved.term;
    this.vote = saved.vote;
    this.lead = saved.lead;
    this.state = saved.state;
    this.electionElapsed = saved.electionElapsed;
    this.heartbeatElapsed = saved.heartbeatElapsed;
    this.randomizedElectionTicks = saved.randomizedElectionTicks;
    this.leadTransferee = saved.leadTransferee;
    this.pendingConfIndex = saved.pendingConfIndex;
    this.uncommittedBytes = saved.uncommittedBytes;
    this.messages = saved.messages.slice();
    this.messagesAfterAppend = saved.messagesAfterAppend.slice();
    this.readStates = saved.readStates.slice();
    this.log.load(saved.log);
    const { config, progress } = new ConfChanger(this.tracker, this.log.lastIndex()).restore(saved.tracker.conf);
    this.tracker.use(config, progress);
    this.tracker.load(saved.tracker);
    this.reads.load(saved.reads);
    this.lease.load(saved.lease);
    this.promise.load(saved.promise);
    this.heldLease.load(saved.heldLease);
    this.grantedLeases.load(saved.grantedLeases);
    this.slowFollowers.load(saved.slowFollowers);
  }
}

function isVote(type: MessageType): boolean {
  return type === 'MsgVote' || type === 'MsgVoteResp' || type === 'MsgPreVote' || type === 'MsgPreVoteResp';
}
