/**
 * Finds the followers that would slow writes if they held a lease, because every commit then waits for them. The leader
 * times one entry at a time for each follower, whether or not it holds a lease. A wrong verdict costs only speed.
 */
import { type LeaseCore, usesFollowerLeases } from './follower-leases.ts';
import type { LogIndex, NodeId } from './types.ts';

/** A follower may acknowledge an entry this much later than a quorum, plus this share of the quorum's time. */
const ALLOWED_MS = 2;
const ALLOWED_SHARE = 0.5;
/** A follower is slow from when its `excess` reaches this value until it is 0 again. */
const EXCESS_MAX = 20;
/** One entry adds at most this much, so that a single pause or restart does not make a follower slow. */
const STEP_MAX = 12;
/** A prompt entry takes off 1 for each such time since the previous entry, so that many of them do not hide regular pauses. */
const RECOVERY_MS = 50;

export interface Follower {
  /** The entry that is being timed, or 0. */
  index: LogIndex;
  appendedMs: number;
  /** When a quorum had the entry. */
  quorumMs: number | null;
  /** When the follower acknowledged the previous timed entry. */
  judgedMs: number;
  /** The running sum of the follower's delays beyond the allowed one, in multiples of that allowance. */
  excess: number;
  isSlow: boolean;
}

const untimed: Follower = { index: 0, appendedMs: 0, quorumMs: null, judgedMs: 0, excess: 0, isSlow: false };

export class SlowFollowers {
  #followers = new Map<NodeId, Follower>();

  has(id: NodeId): boolean {
    return this.#followers.get(id)?.isSlow === true;
  }

  /** Call after the leader has appended entries. */
  onAppend(core: LeaseCore): void {
    if (!usesFollowerLeases(core)) return;
    for (const id of core.tracker.config.voters) {
      if (id === core.id) continue;
      const follower = this.#followers.get(id) ?? { ...untimed };
      if (follower.index !== 0) continue;
      follower.index = core.log.lastIndex();
      follower.appendedMs = nowMs(core);
      follower.quorumMs = null;
      this.#followers.set(id, follower);
    }
  }

  /** Call after any member, the leader included, has acknowledged entries. */
  onAcknowledged(core: LeaseCore): void {
    for (const [id, follower] of this.#followers) {
      if (follower.index === 0) continue;
      if (follower.quorumMs === null && core.tracker.committedIndex() >= follower.index)
        follower.quorumMs = nowMs(core);
      if ((core.tracker.progress.get(id)?.match ?? 0) >= follower.index) judge(follower, nowMs(core));
    }
  }

  /** Call when this node's role, term or configuration changes. */
  reset(): void {
    this.#followers.clear();
  }

  save(): [NodeId, Follower][] {
    return copyOf(this.#followers).sort(([a], [b]) => a - b);
  }

  load(saved: ReturnType<SlowFollowers['save']>): void {
    this.#followers = new Map(copyOf(saved));
  }
}

function judge(follower: Follower, acknowledgedMs: number): void {
  const quorumMs = follower.quorumMs ?? acknowledgedMs;
  const allowedMs = ALLOWED_MS + ALLOWED_SHARE * (quorumMs - follower.appendedMs);
  const delay = (acknowledgedMs - quorumMs) / allowedMs;
  const step = delay > 1 ? Math.min(delay - 1, STEP_MAX) : (follower.judgedMs - acknowledgedMs) / RECOVERY_MS;
  follower.index = 0;
  follower.judgedMs = acknowledgedMs;
  follower.excess = Math.max(0, Math.min(follower.excess + step, EXCESS_MAX));
  follower.isSlow = follower.excess === EXCESS_MAX || (follower.isSlow && follower.excess > 0);
}

function nowMs({ config }: LeaseCore): number {
  return config.leaseTiming?.followerNowMs() ?? 0;
}

function copyOf(followers: Iterable<[NodeId, Follower]>): [NodeId, Follower][] {
  return [...followers].map(([id, follower]) => [id, { ...follower }]);
}
