import { NONE, type NodeId } from '@holdfast/raft';
import type { Clock, Timer } from '../time/clock.ts';

/** The maximum random delay before the first campaign, which keeps followers from splitting the vote. */
const FIRST_DELAY_MS = 20;
const RETRY_MIN_MS = 30;
const RETRY_SPREAD_MS = 20;
/** An election that is undecided after one to two times this long is repeated, because the vote is probably split. */
const SPLIT_VOTE_MS = 100;
/** After this long, Raft's own election timer takes over. */
const GIVE_UP_AFTER_MS = 1_000;

export interface FastElectionPorts {
  readonly clock: Clock;
  readonly random: () => number;
  readonly raft: {
    readonly lead: NodeId;
    readonly state: string;
    readonly isPromotable: boolean;
    readonly promiseRemainingMs: number;
  };
  readonly forgetLeader: () => void;
  readonly campaign: () => void;
}

/**
 * Starts an election as soon as the connection to the leader breaks, or the leader has been silent for an election
 * timeout. A killed process is noticed within milliseconds. The follower forgets the leader and requests pre-votes. A
 * peer that still hears the leader refuses (check-quorum), so one broken connection cannot depose a live leader.
 */
export class FastElection {
  readonly #ports: FastElectionPorts;
  #timer: Timer | undefined;
  #untilMs = 0;
  #isVoteOpen = false;

  constructor(ports: FastElectionPorts) {
    this.#ports = ports;
  }

  onPeerDown(nodeId: NodeId): void {
    const { raft } = this.#ports;
    if (nodeId === raft.lead && raft.state === 'StateFollower') this.start();
  }

  start(): void {
    const { raft, clock, random, forgetLeader } = this.#ports;
    forgetLeader();
    // The leader may be alive and hold a read lease, so wait until this follower is allowed to vote again.
    const { promiseRemainingMs } = raft;
    this.#untilMs = clock.monotonicMs() + promiseRemainingMs + GIVE_UP_AFTER_MS;
    this.#after(promiseRemainingMs + random() * FIRST_DELAY_MS);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #after(delayMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#ports.clock.after(delayMs, () => this.#campaign());
  }

  #campaign(): void {
    const { raft, clock, random, campaign } = this.#ports;
    const isOpen = raft.lead === NONE && raft.state !== 'StateLeader';
    if (!isOpen || !raft.isPromotable || clock.monotonicMs() > this.#untilMs) return;
    const isCandidate = raft.state === 'StateCandidate';
    const isFreshVote = isCandidate && !this.#isVoteOpen;
    this.#isVoteOpen = isFreshVote;
    if (!isFreshVote) campaign();
    this.#after(isFreshVote ? SPLIT_VOTE_MS * (1 + random()) : RETRY_MIN_MS + random() * RETRY_SPREAD_MS);
  }
}
