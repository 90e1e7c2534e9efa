import { Threshold } from '@holdfast/base';
import type { NodeId, Term } from '@holdfast/raft';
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
/** A start whose clocks disagree waits this long for those of the other voters. */
const startWaitMs = new Threshold('replica.clockStartWaitMs', 5_000, [200, 2_000]);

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
  /** By how much the clocks differed if no majority of them agreed, or else 0. */
  readonly undecidedMs: number;
}

/**
 * Log time: the one clock that decides when sessions expire. The leader stamps it into entries, and the other nodes take
 * it from frames.
 *
 * Wall clocks move log time in a jump only once: in `lead`, if no node has told this one the time since it started. The
 * whole cluster was stopped then, and only wall clocks can tell for how long. Afterwards, log time advances with
 * monotonic time, and slews by at most 10 % toward a majority of the voters' wall clocks. It does not follow a step of
 * those clocks: the leader records that as the wall offset, through which all wall clocks are read here.
 *
 * A machine's clocks can show a sleep that never was, so a sleep counts only as far as a quorum of wall clocks confirms it.
 */
export class ClusterClock {
  readonly #clock: Clock;
  readonly #members: ClockMembers;
  #term: Term = 0;
  /** Log time minus monotonic time. Until this node has the time: as if there had been no downtime. */
  #offsetMs: number;
  /** The time is the leader's: only the leader itself is pulled toward the wall clocks. */
  #isFollowing = false;
  #slewedAtMs: number;
  #lastMs: number;
  /** The latest time that an applied entry carried. */
  #entryMs: number;
  #unreportedStart: ClusterStart | undefined;
  #delayedSinceMs: number | undefined;
  #sleptMs: number;
  /** A recent sleep, and the offset that holds if it was real. */
  #sleep: { readonly offsetMs: number; readonly endedAtMs: number } | undefined;
  readonly #peerClocks = new Map<number, PeerWallClock>();

  constructor(clock: Clock, lastLogTimeMs: number, members: ClockMembers) {
    this.#clock = clock;
    this.#members = members;
    this.#slewedAtMs = clock.monotonicMs();
    this.#sleptMs = clock.sleptMs?.() ?? 0;
    this.#offsetMs = members.steps.stoppedAtMs - this.#slewedAtMs;
    this.#lastMs = lastLogTimeMs;
    this.#entryMs = lastLogTimeMs;
  }

  /** The term of the leader whose time this node has, or 0 if it has only wall clocks to go by. */
  get term(): Term {
    return this.#term;
  }

  /** Log time now in whole ms; never goes back while this node leads, and never behind an entry. */
  nowMs(): number {
    const monotonicMs = this.#monotonicMs();
    if (this.#term === 0) return Math.max(this.#lastMs, this.#start(monotonicMs).startedAtMs);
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

  /** Whether the machine has slept since `lead`. A leader then steps down: an election shows the clocks of a quorum. */
  hasSlept(): boolean {
    this.#monotonicMs();
    return this.#sleep !== undefined;
  }

  /** Returns a start of this node as the first leader once. */
  takeStart(): ClusterStart | undefined {
    const start = this.#unreportedStart;
    this.#unreportedStart = undefined;
    return start;
  }

  /** Whether this starting or waking node should stay out of elections, because another clock may yet decide the time. */
  awaitsClocks(): boolean {
    if (this.#term !== 0 && !this.hasSlept()) return false;
    const monotonicMs = this.#monotonicMs();
    const hasAll = this.#readingsMs(monotonicMs).length >= this.#members.voters().length;
    if (hasAll || this.#undecidedMs(monotonicMs) === 0) return false;
    this.#delayedSinceMs ??= monotonicMs;
    return !startWaitMs.isReachedBy(monotonicMs - this.#delayedSinceMs);
  }

  /** For the leader: the wall offset that a step of the clocks requires, if there has been one. */
  steppedWallOffsetMs(): number | undefined {
    const driftMs = this.#driftMs(this.#monotonicMs());
    return this.#isStep(driftMs) ? Math.round(this.wallOffsetMs + driftMs) : undefined;
  }

  /** This node leads from now on: its clock is the cluster's. A majority has been heard by then. */
  lead(term: Term): void {
    const monotonicMs = this.#monotonicMs();
    if (this.#term === 0) {
      const start = this.#start(monotonicMs);
      this.#offsetMs = start.startedAtMs - monotonicMs;
      // A new cluster has had no downtime.
      if (start.stoppedAtMs > 0) this.#unreportedStart = start;
    }
    this.#term = term;
    this.#sleep = undefined;
    this.#isFollowing = false;
    this.#slewedAtMs = monotonicMs;
  }

  /** An applied entry carried this time: log time is at least that, and goes on from there. */
  observeEntry(timeMs: number): void {
    this.#entryMs = Math.max(this.#entryMs, timeMs);
    this.#lastMs = Math.max(this.#lastMs, timeMs);
    this.#offsetMs = Math.max(timeMs - this.#monotonicMs(), this.#offsetMs);
  }

  /**
   * The leader's log time, from one of its frames. A frame may be late, so it tells only how far log time is at least,
   * and this clock slews back toward it. It is set back if it is further ahead than any frame is late, or if it is ahead
   * of a new leader, which may have started the cluster with another time.
   */
  observeLeader(logTimeMs: number, term: Term): void {
    const monotonicMs = this.#monotonicMs();
    const heardMs = logTimeMs - monotonicMs;
    const sinceHeardMs = Math.max(0, monotonicMs - this.#slewedAtMs);
    // A process that stood still finds frames that have waited as long as that.
    const toleratedMs = term > this.#term ? AGREEMENT_MS : FRAME_LATE_MAX_MS + sinceHeardMs;
    if (this.#term === 0 || this.#offsetMs - heardMs > toleratedMs) {
      this.#offsetMs = Math.max(logTimeMs, this.#entryMs) - monotonicMs;
      this.#lastMs = this.#entryMs;
      this.#unreportedStart = undefined;
    } else this.#offsetMs = Math.max(heardMs, this.#offsetMs - sinceHeardMs * SLEW_MAX);
    this.#term = term;
    if (monotonicMs - (this.#sleep?.endedAtMs ?? 0) > FRAME_LATE_MAX_MS) this.#sleep = undefined;
    this.#isFollowing = true;
    this.#slewedAtMs = monotonicMs;
    this.#lastMs = Math.max(this.#lastMs, Math.floor(logTimeMs));
  }

  /**
   * The log time that a peer has from the leader of `term`. A restarted node takes it. A follower that has read only late
   * frames catches up with it, as far as its own wall clock confirms that the time has passed.
   */
  observePeer(logTimeMs: number, term: Term): void {
    if (this.#term === 0) this.observeLeader(logTimeMs, term);
    else if (this.#isFollowing && term >= this.#term) {
      const confirmedMs = Math.min(logTimeMs, this.#clock.wallMs() - this.wallOffsetMs);
      this.#offsetMs = Math.max(confirmedMs - this.#monotonicMs(), this.#offsetMs);
    }
  }

  /** A member's wall clock, from one of its frames. */
  observePeerWall(nodeId: number, wallMs: number): void {
    const nowMs = this.#monotonicMs();
    const peer = this.#peerClocks.get(nodeId);
    if (peer === undefined) this.#peerClocks.set(nodeId, new PeerWallClock(wallMs, nowMs));
    else peer.observe(wallMs, nowMs);
  }

  /** How far the wall clock of a peer is from the one here; undefined when it was not heard lately. */
  peerOffsetMs(nodeId: number): number | undefined {
    const monotonicMs = this.#monotonicMs();
    const peer = this.#peerClocks.get(nodeId);
    if (peer === undefined || monotonicMs - peer.heardAtMs > PEER_CLOCK_MS) return undefined;
    return peer.offsetMs - (this.#clock.wallMs() - monotonicMs);
  }

  forgetPeer(nodeId: number): void {
    this.#peerClocks.get(nodeId)?.expire();
  }

  /** Reads monotonic time, and moves the offset so that log time includes only the confirmed part of a sleep. */
  #monotonicMs(): number {
    const nowMs = this.#clock.monotonicMs();
    const sleptMs = (this.#clock.sleptMs?.() ?? 0) - this.#sleptMs;
    this.#sleptMs += sleptMs;
    if (sleptMs > AGREEMENT_MS && this.#quorum > 1) {
      this.#sleep = { offsetMs: this.#sleep?.offsetMs ?? this.#offsetMs, endedAtMs: nowMs };
      this.#offsetMs -= sleptMs;
      this.#delayedSinceMs = undefined;
      this.#peerClocks.clear();
    }
    if (this.#sleep !== undefined)
      this.#offsetMs = Math.max(this.#offsetMs, Math.min(this.#sleep.offsetMs, this.#quorumRangeMs(nowMs)[0]));
    return nowMs;
  }

  /**
   * The start that this node would make now, by the median of the clocks. An expiry cannot be undone, so of two middle
   * clocks the earlier one counts. A clock that is behind the last entry is ignored. After a recent step back, apparent
   * downtime first counts as the correction of that step.
   */
  #start(monotonicMs: number): ClusterStart {
    const { steps } = this.#members;
    const { stoppedAtMs } = steps;
    const current = this.#readingsMs(monotonicMs);
    // A vote still counts after its voter has gone, and so must that voter's clock.
    const readings = current.length >= this.#quorum ? current : this.#readingsMs(monotonicMs, Number.POSITIVE_INFINITY);
    const candidates = readings.slice((readings.length - 1) >> 1, (readings.length >> 1) + 1);
    const chosenMs = candidates.find((offsetMs) => monotonicMs + offsetMs >= stoppedAtMs - AGREEMENT_MS);
    const apparentMs = Math.max(0, (chosenMs ?? this.#offsetMs) - this.#offsetMs);
    const correctionMs = Math.min(apparentMs, steps.uncorrectedMs());
    return {
      stoppedAtMs,
      startedAtMs: Math.floor(monotonicMs + this.#offsetMs + apparentMs - correctionMs),
      correctionMs: correctionMs > AGREEMENT_MS ? Math.round(correctionMs) : 0,
      undecidedMs: this.#undecidedMs(monotonicMs),
    };
  }

  #undecidedMs(monotonicMs: number): number {
    const [leastMs, mostMs] = this.#quorumRangeMs(monotonicMs);
    return mostMs - leastMs > AGREEMENT_MS ? Math.round(mostMs - leastMs) : 0;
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
    const [leastMs, mostMs] = this.#quorumRangeMs(monotonicMs);
    return Math.min(Math.max(this.#offsetMs, leastMs), mostMs) - this.#offsetMs;
  }

  /** The reading that a quorum has reached, and the one that a quorum has not passed. Without a quorum, log time. */
  #quorumRangeMs(monotonicMs: number): [leastMs: number, mostMs: number] {
    const readings = this.#readingsMs(monotonicMs);
    return [readings.at(-this.#quorum) ?? this.#offsetMs, readings[this.#quorum - 1] ?? this.#offsetMs];
  }

  get #quorum(): number {
    return (this.#members.voters().length >> 1) + 1;
  }

  /** Log time minus monotonic time by the voters' wall clocks, in ascending order. A starting learner has only its own. */
  #readingsMs(monotonicMs: number, ageMsMax = PEER_CLOCK_MS): number[] {
    const { wallOffsetMs } = this;
    const voters = this.#members.voters();
    const hasOwn = this.#term === 0 || voters.includes(this.#members.nodeId);
    const offsets = hasOwn ? [this.#clock.wallMs() - monotonicMs - wallOffsetMs] : [];
    for (const [nodeId, { offsetMs, heardAtMs }] of this.#peerClocks) {
      if (monotonicMs - heardAtMs <= ageMsMax && voters.includes(nodeId)) offsets.push(offsetMs - wallOffsetMs);
    }
    return offsets.sort((a, b) => a - b);
  }
}
