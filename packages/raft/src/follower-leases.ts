/**
 * Follower leases, with which each of three voters serves linearizable reads from its own log and state.
 *
 * The guarantee is that **while a follower holds a lease, its log has every committed entry**. Only the leader that
 * granted the lease, or a later one, can commit an entry:
 *
 * 1. The leader grants a lease only if the follower has every entry that is committed so far.
 * 2. Until the lease ends, the leader commits only entries that the holder has. It never ends a lease early because
 *    the holder is unreachable, since the holder cannot know that.
 * 3. The leader and the holder are a quorum, so a later leader needs the vote of one of them:
 *    a. The holder drops its lease when its term changes, which is before it votes or campaigns.
 *    b. The leader neither votes nor campaigns until the lease has ended, even in a leadership transfer, or after it
 *       has stepped down. Leases are not stored, so a node that starts assumes that it has just granted one.
 * 4. The quorums stay as they are. By rule 2, a membership change is in the holder's log before it is committed, and the
 *    holder then drops its lease. The leader grants none until it has applied the change.
 * 5. The lease ends first on the holder. The holder counts from when it sent its request, on a clock that may only run
 *    fast, and keeps a margin. The leader counts from when the request arrived, on a clock that may only run slow.
 */
import type { CheckedConfig, LeaseTiming } from './config.ts';
import { IDLE_TICKS, LEASE_SHARE } from './lease.ts';
import type { RaftLog } from './raft-log.ts';
import type { Tracker } from './tracker.ts';
import { type LogIndex, type Message, type MessageType, NONE, type NodeId, type StateType } from './types.ts';

/** A follower asks again after this share of a lease's length, so that one lost or slow renewal leaves no gap. */
const RENEWAL_SHARE = 0.25;
const VOTERS = 3;

/** The part of `Core` that leases depend on. */
export interface LeaseCore {
  readonly id: NodeId;
  readonly config: CheckedConfig;
  readonly log: RaftLog;
  readonly tracker: Tracker;
  readonly state: StateType;
  readonly lead: NodeId;
  readonly pendingConfIndex: LogIndex;
  readonly slowFollowers: { has(id: NodeId): boolean };
  send(type: MessageType, to: NodeId, fields: Partial<Message>): void;
}

type Timing = LeaseTiming & { readonly followerLeaseMs: number };

function timingOf({ leaseTiming }: CheckedConfig): Timing | undefined {
  return leaseTiming?.followerLeaseMs === undefined ? undefined : (leaseTiming as Timing);
}

/** Whether this node requests and grants leases now. */
export function usesFollowerLeases({ id, config, tracker }: LeaseCore): boolean {
  const timing = timingOf(config);
  if (timing === undefined || config.readPolicy !== 'lease') return false;
  const { voters, votersOutgoing } = tracker.config;
  const isOneOfThree = voters.size === VOTERS && votersOutgoing.size === 0 && voters.has(id);
  return isOneOfThree && (timing.allowsFollowerLeases?.() ?? true);
}

/** A follower's side of its lease. Times are on the clock `leaderNowMs`, because a holder must count long. */
export class HeldLease {
  /**
   * Identifies the requests since the last `drop`, so that a delayed response to an earlier one has no effect, even
   * after a restart. A request carries its time of sending, relative to `sinceMs`, and the response repeats it.
   */
  #series: { readonly id: number; readonly sinceMs: number; requestedMs: number; endMs: number } | null = null;
  #wantedTicks = 0;

  isHeld({ config }: LeaseCore): boolean {
    return this.#series !== null && (config.leaseTiming as Timing).leaderNowMs() < this.#series.endMs;
  }

  /** Records a read, for which the lease is requested and then renewed for a while. */
  use(core: LeaseCore): void {
    this.#wantedTicks = IDLE_TICKS;
    this.#request(core);
  }

  tick(core: LeaseCore): void {
    if (this.#wantedTicks === 0) return;
    this.#wantedTicks -= 1;
    this.#request(core);
  }

  onGrant({ config }: LeaseCore, { context, index: sentAfterMs }: Message): void {
    const series = this.#series;
    if (series?.id !== context) return;
    const endMs = series.sinceMs + sentAfterMs + LEASE_SHARE * (config.leaseTiming as Timing).followerLeaseMs;
    series.endMs = Math.max(series.endMs, endMs);
  }

  /** Gives up the lease, and any that is on its way (rules 3a and 4). */
  drop(): void {
    this.#series = null;
  }

  save() {
    return { series: this.#series && { ...this.#series }, wantedTicks: this.#wantedTicks };
  }

  load({ series, wantedTicks }: ReturnType<HeldLease['save']>): void {
    this.#series = series && { ...series };
    this.#wantedTicks = wantedTicks;
  }

  #request(core: LeaseCore): void {
    if (core.state !== 'StateFollower' || core.lead === NONE || !usesFollowerLeases(core)) return;
    const timing = core.config.leaseTiming as Timing;
    const nowMs = timing.leaderNowMs();
    if (this.#series !== null && nowMs - this.#series.requestedMs < RENEWAL_SHARE * timing.followerLeaseMs) return;
    this.#series ??= { id: Math.floor(core.config.random() * 2 ** 48), sinceMs: nowMs, requestedMs: 0, endMs: nowMs };
    this.#series.requestedMs = nowMs;
    core.send('MsgLease', core.lead, { context: this.#series.id, index: Math.floor(nowMs - this.#series.sinceMs) });
  }
}

export interface LeaseRequest {
  readonly response: Pick<Message, 'context' | 'index'>;
  /**
   * The leader's last index when the request arrived. The grant waits until the follower has that entry, so one whose
   * disk hangs, or which receives nothing, delays writes for at most one lease.
   */
  readonly lastIndex: LogIndex;
  readonly endMs: number;
}

/** The leader's side of the leases. Times are on the clock `followerNowMs`, because the leader must count short. */
export class GrantedLeases {
  readonly #timing: Timing | undefined;
  /** When each holder's lease ends. `NONE` stands for unknown holders. It survives changes of this node's term and role. */
  #ends = new Map<NodeId, number>();
  /** Each follower's newest request that is not granted yet. */
  #requests = new Map<NodeId, LeaseRequest>();

  constructor(config: CheckedConfig) {
    this.#timing = timingOf(config);
  }

  /** Rule 3b. It applies whatever this node's `readPolicy`, which may have been another before the start. */
  onStart(): void {
    if (this.#timing !== undefined) this.#ends.set(NONE, this.#timing.followerNowMs() + this.#timing.followerLeaseMs);
  }

  onRequest(core: LeaseCore, { from, context, index }: Message): void {
    if (this.#timing === undefined) return;
    const endMs = this.#timing.followerNowMs() + this.#timing.followerLeaseMs;
    this.#requests.set(from, { response: { context, index }, lastIndex: core.log.lastIndex(), endMs });
    this.grant(core, from);
  }

  /** Grants the follower's waiting request, if it may. Call whenever the follower has acknowledged entries. */
  grant(core: LeaseCore, to: NodeId): void {
    const request = this.#requests.get(to);
    if (request === undefined) return;
    const match = core.tracker.progress.get(to)?.match ?? 0;
    if (match < request.lastIndex) return;
    if (match < core.log.committed) return;
    this.#requests.delete(to);
    if (core.pendingConfIndex > core.log.applied) return;
    if (!usesFollowerLeases(core) || !core.tracker.isVoter(to) || core.slowFollowers.has(to)) return;
    this.#ends.set(to, request.endMs);
    core.send('MsgLeaseResp', to, request.response);
  }

  /** The highest index that the leader may commit (rule 2). */
  commitLimit({ tracker }: LeaseCore): LogIndex {
    this.#removeEnded();
    let limit = Number.POSITIVE_INFINITY;
    for (const holder of this.#ends.keys()) limit = Math.min(limit, tracker.progress.get(holder)?.match ?? limit);
    return limit;
  }

  /**
   * How much longer this node must not vote for `candidate`, which may be this node (rule 3b). The candidate's own lease
   * does not count, because it drops that lease when it enters its new term.
   */
  refusalMs(candidate: NodeId): number {
    const nowMs = this.#removeEnded();
    let endMs = nowMs;
    for (const [holder, end] of this.#ends) if (holder !== candidate) endMs = Math.max(endMs, end);
    return endMs - nowMs;
  }

  /** Call when this node's role or term changes. */
  forgetRequests(): void {
    this.#requests.clear();
  }

  /**
   * Call when no follower can still hold a lease from this node. That is so once another leader has been elected (rule
   * 3), and once this leader has applied a membership change (rule 4).
   */
  clear(): void {
    if (this.#ends.size > 0) this.#ends.clear();
  }

  save() {
    const byId = ([a]: [NodeId, unknown], [b]: [NodeId, unknown]): number => a - b;
    return { ends: [...this.#ends].sort(byId), requests: [...this.#requests].sort(byId) };
  }

  load({ ends, requests }: ReturnType<GrantedLeases['save']>): void {
    this.#ends = new Map(ends);
    this.#requests = new Map(requests);
  }

  /** @returns the time, or 0 if there is no lease, which saves reading the clock */
  #removeEnded(): number {
    if (this.#ends.size === 0) return 0;
    const nowMs = (this.#timing as Timing).followerNowMs();
    for (const [holder, endMs] of this.#ends) if (endMs <= nowMs) this.#ends.delete(holder);
    return nowMs;
  }
}
