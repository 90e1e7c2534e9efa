import type { NodeId } from '@holdfast/raft';
import type { Clock } from './clock.ts';
import { PeerWallClock } from './peer-wall-clock.ts';
import type { RecordedSteps } from './recorded-steps.ts';

/** The cluster's time may run at most this much faster or slower than a second per second. */
const SLEW_MAX = 0.1;
/** Longer than this nobody goes without hearing its peers, but in a pause or a sleep: what came meanwhile is old news. */
const SLEW_SPAN_MAX_MS = 10_000;
/** No frame of a leader is on its way for longer. */
const FRAME_LATE_MAX_MS = 30_000;
/** A peer's wall clock heard longer ago than this no longer counts. */
const PEER_CLOCK_MS = 10_000;
/** Correct clocks, log time among them, differ by no more than this. */
const AGREEMENT_MS = 1_000;
/** A start withholds its vote for at most this long, and only to protect a correction of at least the second amount. */
const VOTE_WITHHELD_MS = 10_000;
const PROTECTED_CORRECTION_MS = 60_000;

interface ClockMembers {
  readonly nodeId: NodeId;
  readonly voters: () => readonly NodeId[];
  readonly steps: Pick<RecordedSteps, 'stoppedAtMs' | 'wallOffsetMs' | 'uncorrectedMs'>;
}

/** What a first leader made of the time for which all nodes were down. The two times are log times. */
export interface ClusterStart {
  readonly stoppedAtMs: number;
  readonly startedAtMs: number;
  /** The apparent downtime that was taken for the correction of a step back, and so lies in neither time. */
  readonly correctionMs: number;
}

/**
 * Log time: the one clock that decides when sessions expire. The leader stamps it into entries; followers take it over
 * from the leader's frames. It goes on from the last log time with monotonic time, in which sleep counts, pulled by at
 * most 10 % toward a majority of the voters' wall clocks. It does not follow a step of those clocks: the leader records
 * that as the wall offset, through which all wall clocks are read here.
 *
 * After a start it is not anchored, until it hears a leader or leads itself. Meanwhile it takes the time from peers that
 * are anchored. Without one, only wall clocks can tell how long the node was down, so log time is their median, at least
 * the last log time. If the clocks have recently gone back, apparent downtime first counts as the correction of that
 * step, and only the rest as downtime.
 *
 * The first leader may have heard only clocks that disagree. It then takes the lower middle one, because an expiry cannot
 * be undone, and steps forward when another clock outvotes it or an entry of an earlier term proves it wrong.
 */
export class ClusterClock {
  readonly #clock: Clock;
  readonly #members: ClockMembers;
  /** Log time minus monotonic time. */
  #offsetMs: number;
  #isAnchored = false;
  /** Log time minus monotonic time by the anchored peers that were heard before this clock was anchored. */
  #peersOffsetMs: number | undefined;
  /** The time is the leader's: only the leader itself is pulled toward the wall clocks. */
  #isFollowing = false;
  #slewedAtMs: number;
  #lastMs: number;
  /** The latest time that an entry carried. */
  #entryMs: number;
  /** The latest log time known from before the start: a wall clock that is behind it is wrong. */
  #provenMs: number;
  /** While this leader's start time is in doubt: the number of clocks that it was chosen from. */
  #doubtedClocks: number | undefined;
  /** Log time minus monotonic time if there was no downtime at all. */
  readonly #resumedOffsetMs: number;
  /** The wall offset once the recent steps back from before the start are corrected. */
  readonly #correctedWallOffsetMs: number;
  #unreportedStart: ClusterStart | undefined;
  #withheldSinceMs: number | undefined;
  readonly #peerClocks = new Map<number, PeerWallClock>();

  constructor(clock: Clock, lastLogTimeMs: number, members: ClockMembers) {
    this.#clock = clock;
    this.#members = members;
    this.#slewedAtMs = clock.monotonicMs();
    this.#offsetMs = lastLogTimeMs - this.#slewedAtMs;
    this.#lastMs = lastLogTimeMs;
    this.#entryMs = lastLogTimeMs;
    this.#provenMs = lastLogTimeMs;
    this.#resumedOffsetMs = members.steps.stoppedAtMs - this.#slewedAtMs;
    this.#correctedWallOffsetMs = this.wallOffsetMs + members.steps.uncorrectedMs();
  }

  /** Log time now in whole ms; never goes back once this node leads, and never behind an entry. */
  nowMs(): number {
    const monotonicMs = this.#clock.monotonicMs();
    if (!this.#isAnchored) return Math.max(this.#lastMs, Math.floor(monotonicMs + this.#startOffsetMs(monotonicMs)));
    if (!this.#isFollowing) this.#slew(monotonicMs);
    this.#lastMs = Math.max(this.#lastMs, Math.floor(monotonicMs + this.#offsetMs));
    return this.#lastMs;
  }

  /** Wall clock time minus log time. */
  get wallOffsetMs(): number {
    return this.#members.steps.wallOffsetMs() ?? 0;
  }

  /** Whether a start would now take apparent downtime for the correction of a step back. */
  awaitsCorrection(): boolean {
    return this.#members.steps.uncorrectedMs() > AGREEMENT_MS;
  }

  /** Returns a start of this node as the first leader once, and again if more clocks have moved its time forward. */
  takeStart(): ClusterStart | undefined {
    const start = this.#unreportedStart;
    this.#unreportedStart = undefined;
    return start;
  }

  /**
   * Whether this starting node should ignore a candidate whose log time counts the correction as downtime, as that of
   * release 0.4.0 does. The other nodes can then win the election. The candidate may be the only one that can win, so
   * the wait is limited.
   */
  withholdsVote(candidateTimeMs: number): boolean {
    if (this.#isAnchored) return false;
    const monotonicMs = this.#clock.monotonicMs();
    const apparentMs = this.#apparentOffsetMs(monotonicMs);
    const correctionMs = this.#correctionMs(apparentMs);
    if (correctionMs < PROTECTED_CORRECTION_MS || candidateTimeMs < monotonicMs + apparentMs - correctionMs / 2)
      return false;
    this.#withheldSinceMs ??= monotonicMs;
    return monotonicMs - this.#withheldSinceMs < VOTE_WITHHELD_MS;
  }

  /** For the leader: the wall offset that a step of the clocks requires, if there has been one. */
  steppedWallOffsetMs(): number | undefined {
    const driftMs = this.#driftMs(this.#clock.monotonicMs());
    return this.#isStep(driftMs) ? Math.round(this.wallOffsetMs + driftMs) : undefined;
  }

  /** This node leads from now on: its clock is the cluster's. A majority has been heard by then. */
  lead(): void {
    const monotonicMs = this.#clock.monotonicMs();
    if (this.#isFollowing) this.#slewedAtMs = monotonicMs;
    this.#isFollowing = false;
    if (this.#isAnchored) return;
    this.#anchor(this.#startOffsetMs(monotonicMs), monotonicMs);
    // A peer has kept the time, so the cluster was not down.
    if (this.#peersOffsetMs !== undefined) return;
    this.#noteStart(monotonicMs);
    this.#doubtedClocks = this.#readingsMs(monotonicMs).length;
    this.#reviewStart();
  }

  /** An applied entry carried this time: log time is at least that, and goes on from there. */
  observeEntry(timeMs: number): void {
    // A leader's own entries are never ahead of its clock.
    if (timeMs > this.#lastMs) this.#provenMs = timeMs;
    this.#entryMs = Math.max(this.#entryMs, timeMs);
    this.#lastMs = Math.max(this.#lastMs, timeMs);
    this.#offsetMs = Math.max(this.#offsetMs, timeMs - this.#clock.monotonicMs());
    this.#reviewStart();
  }

  /**
   * The leader's log time, from one of its frames: a follower's clock follows it. A frame may be late, above all when
   * this node was paused, so it tells only how far log time is at least: back goes this clock by at most 10 %. Unless it
   * is further ahead than any frame is late: then it has followed a leader that began with wrong wall clocks, and was
   * lost before an entry of its carried that time.
   */
  observeLeader(logTimeMs: number): void {
    const monotonicMs = this.#clock.monotonicMs();
    const heardMs = logTimeMs - monotonicMs;
    const sinceHeardMs = Math.max(0, monotonicMs - this.#slewedAtMs);
    // A process that stood still finds frames that have waited as long as that.
    if (this.#offsetMs - heardMs > FRAME_LATE_MAX_MS + sinceHeardMs && logTimeMs >= this.#entryMs) {
      this.#isAnchored = false;
      this.#lastMs = this.#entryMs;
      this.#unreportedStart = undefined;
    }
    const leastMs = this.#offsetMs - sinceHeardMs * SLEW_MAX;
    this.#anchor(this.#isAnchored ? Math.max(heardMs, leastMs) : heardMs, monotonicMs);
    this.#isFollowing = true;
    this.#doubtedClocks = undefined;
    this.#lastMs = Math.max(this.#lastMs, Math.floor(logTimeMs));
  }

  /** A follower that is ahead of a new leader stays so for a while, because it only slews back. */
  isAheadOf(logTimeMs: number): boolean {
    return this.nowMs() - logTimeMs > AGREEMENT_MS;
  }

  /** The log time of a peer that is anchored. A frame may be late, so the one that is furthest ahead counts. */
  observeAnchoredPeer(logTimeMs: number): void {
    if (this.#isAnchored) return;
    const heardMs = logTimeMs - this.#clock.monotonicMs();
    this.#peersOffsetMs = Math.max(this.#peersOffsetMs ?? heardMs, heardMs);
  }

  /** A member's wall clock, from one of its frames. */
  observePeerWall(nodeId: number, wallMs: number): void {
    const nowMs = this.#clock.monotonicMs();
    const peer = this.#peerClocks.get(nodeId);
    if (peer === undefined) this.#peerClocks.set(nodeId, new PeerWallClock(wallMs, nowMs));
    else peer.observe(wallMs, nowMs);
    this.#reviewStart();
  }

  /** How far the wall clock of a peer is from the one here; undefined when it was not heard lately. */
  peerOffsetMs(nodeId: number): number | undefined {
    const monotonicMs = this.#clock.monotonicMs();
    const peer = this.#peerClocks.get(nodeId);
    if (peer === undefined || monotonicMs - peer.heardAtMs > PEER_CLOCK_MS) return undefined;
    return peer.offsetMs - (this.#clock.wallMs() - monotonicMs);
  }

  forgetPeer(nodeId: number): void {
    this.#peerClocks.delete(nodeId);
  }

  #anchor(offsetMs: number, monotonicMs: number): void {
    this.#isAnchored = true;
    this.#offsetMs = offsetMs;
    this.#slewedAtMs = monotonicMs;
  }

  #startOffsetMs(monotonicMs: number): number {
    if (this.#peersOffsetMs !== undefined) return Math.max(this.#offsetMs, this.#peersOffsetMs);
    const apparentMs = this.#apparentOffsetMs(monotonicMs);
    return Math.max(this.#offsetMs, apparentMs - this.#correctionMs(apparentMs));
  }

  /** The part of the apparent downtime that corrects a recent step back. */
  #correctionMs(apparentOffsetMs: number): number {
    const uncorrectedMs = this.#correctedWallOffsetMs - this.wallOffsetMs;
    return Math.max(0, Math.min(uncorrectedMs, apparentOffsetMs - this.#resumedOffsetMs));
  }

  /** Of two middle clocks, the lower one counts unless it is provably wrong. */
  #apparentOffsetMs(monotonicMs: number): number {
    const offsets = this.#readingsMs(monotonicMs);
    const lower = lowerMedian(offsets);
    const isDisproved = monotonicMs + lower < this.#provenMs - AGREEMENT_MS;
    return isDisproved ? (offsets[offsets.length >> 1] ?? lower) : lower;
  }

  #noteStart(monotonicMs: number): void {
    const { stoppedAtMs } = this.#members.steps;
    // A new cluster has had no downtime.
    if (stoppedAtMs === 0) return;
    const correctionMs = Math.round(this.#correctionMs(this.#apparentOffsetMs(monotonicMs)));
    const startedAtMs = Math.floor(monotonicMs + this.#offsetMs);
    this.#unreportedStart = { stoppedAtMs, startedAtMs, correctionMs: correctionMs > AGREEMENT_MS ? correctionMs : 0 };
  }

  /** The doubt ends once a majority of the clocks agrees. From then on, log time only slews. */
  #reviewStart(): void {
    if (this.#doubtedClocks === undefined) return;
    const monotonicMs = this.#clock.monotonicMs();
    const offsets = this.#readingsMs(monotonicMs);
    if (offsets.length < this.#doubtedClocks) return;
    const beforeMs = this.#offsetMs;
    this.#offsetMs = this.#startOffsetMs(monotonicMs);
    if (this.#offsetMs - beforeMs > AGREEMENT_MS) this.#noteStart(monotonicMs);
    const median = lowerMedian(offsets);
    const agreeing = offsets.filter((offsetMs) => Math.abs(offsetMs - median) <= AGREEMENT_MS);
    if (agreeing.length > offsets.length / 2) this.#doubtedClocks = undefined;
  }

  #slew(monotonicMs: number): void {
    const elapsedMs = monotonicMs - this.#slewedAtMs;
    if (elapsedMs < 1) return;
    this.#slewedAtMs = monotonicMs;
    const bound = Math.min(elapsedMs, SLEW_SPAN_MAX_MS) * SLEW_MAX;
    const driftMs = this.#driftMs(monotonicMs);
    if (!this.#isStep(driftMs)) this.#offsetMs += Math.max(-bound, Math.min(bound, driftMs));
  }

  #isStep(driftMs: number): boolean {
    return Math.abs(driftMs) > AGREEMENT_MS && this.#members.steps.wallOffsetMs() !== undefined;
  }

  /** How far a majority of the voters' clocks is ahead at least, or behind if negative. A minority has no say. */
  #driftMs(monotonicMs: number): number {
    const voters = this.#members.voters();
    const readings = this.#readingsMs(monotonicMs, voters);
    const quorum = (voters.length >> 1) + 1;
    const [leastMs, mostMs] = [readings[readings.length - quorum], readings[quorum - 1]];
    if (leastMs === undefined || mostMs === undefined) return 0;
    return Math.min(Math.max(this.#offsetMs, leastMs), mostMs) - this.#offsetMs;
  }

  /** Log time minus monotonic time by the wall clocks of this node and the peers heard lately, in ascending order. */
  #readingsMs(monotonicMs: number, only?: readonly NodeId[]): number[] {
    const { wallOffsetMs } = this;
    const hasOwn = only?.includes(this.#members.nodeId) !== false;
    const offsets = hasOwn ? [this.#clock.wallMs() - monotonicMs - wallOffsetMs] : [];
    for (const [nodeId, { offsetMs, heardAtMs }] of this.#peerClocks) {
      const counts = monotonicMs - heardAtMs <= PEER_CLOCK_MS && only?.includes(nodeId) !== false;
      if (counts) offsets.push(offsetMs - wallOffsetMs);
    }
    return offsets.sort((a, b) => a - b);
  }
}

function lowerMedian(sorted: readonly number[]): number {
  return sorted[(sorted.length - 1) >> 1] ?? 0;
}
