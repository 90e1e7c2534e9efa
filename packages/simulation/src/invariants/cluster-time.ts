import { allThresholds } from '@holdfast/base';
import { sinceVersion } from '@holdfast/protocol';
import type { Replica } from '@holdfast/replica';
import { type MachineClock, WALL_START_MS } from '../cluster/machine-clock.ts';
import { Violation } from './violation.ts';

/** A wall clock is wrong when it is off by more. */
const WRONG_MS = 1_000;
/** The simulator's clocks are this far behind the log at least, where a node can prove that they are. */
const PROVABLY_SLOW_MS = 2_000;
/** Log time runs at most this much faster or slower than real time (`replica/cluster-clock`). */
const SLEW_MAX = 0.1;
/** A first leader takes its time from wall clocks, and a later one from frames, which may be late. */
const AHEAD_MS_MAX = 2 * WRONG_MS;
const BEHIND_MS_MAX = 5_000;
/** The length of a sleep is known to about a second. */
const SLEEP_ERROR_MS = 2_000;

/** A wall offset that the cluster has recorded, and the log time until which the offset is known to have held. */
interface Recorded {
  readonly offsetMs: number;
  untilMs: number;
}

/**
 * Compares log time with true time, by the promises of `docs/operating/clocks.md`. The check is never switched off. A
 * start of the whole cluster widens the permitted range by no more than its wrong clocks explain, and clocks that have
 * only returned to where they recently were explain nothing.
 */
export class ClusterTime {
  #appliedIndex = 0;
  #logTimeMs = 0;
  #current: Recorded = { offsetMs: 0, untilMs: 0 };
  readonly #history = [this.#current];
  #steppedBackAtMs = Number.NEGATIVE_INFINITY;
  /** A state of version 5 stores neither the time of a step nor the offset before the step. */
  #hasRunVersion5 = false;
  /** The permitted range of log time minus true time. */
  #leastMs = Number.POSITIVE_INFINITY;
  #mostMs = Number.NEGATIVE_INFINITY;
  /** The latest measurement of that difference, and the true time of the first. */
  #aheadMs = 0;
  #sinceMs: number | undefined;

  /** Wrong clocks at a start may have moved log time, so a workload cannot tell when its sessions expire. */
  get isInDoubt(): boolean {
    return this.#leastMs < -WRONG_MS || this.#mostMs > WRONG_MS;
  }

  /** Sessions expire by the leader's clock, so that must keep pace with real time. @throws {Violation} */
  checkPace(logTimeMs: number, realMs: number, maySleep: boolean): void {
    this.#sinceMs ??= realMs;
    const elapsedMs = realMs - this.#sinceMs;
    const aheadMs = logTimeMs - WALL_START_MS - realMs;
    this.#aheadMs = aheadMs;
    const slackMs = SLEW_MAX * elapsedMs + (maySleep ? SLEEP_ERROR_MS : 0);
    if (aheadMs <= this.#mostMs + AHEAD_MS_MAX + slackMs && aheadMs >= this.#leastMs - BEHIND_MS_MAX - slackMs) return;
    const range = `${Math.round(this.#leastMs)} to ${Math.round(this.#mostMs)} ms`;
    throw new Violation(
      'sessions expire on time',
      `in ${Math.round(elapsedMs)} ms, log time has gained ${Math.round(aheadMs)} ms, but the clocks explain only ${range}`,
    );
  }

  /**
   * The check begins anew after a recovery, but log time does not. It continues from the survivor's last entry, however
   * far behind the survivor's clock is.
   */
  noteStart({ machine }: Replica, realMs: number): void {
    if (this.#logTimeMs > 0 || machine.logTimeMs === 0) return;
    this.#logTimeMs = machine.logTimeMs;
    this.#mostMs = Math.max(this.#mostMs, machine.logTimeMs - WALL_START_MS - realMs);
  }

  /** After every event on a node. */
  observe({ machine }: Replica): void {
    this.#hasRunVersion5 ||= machine.version === sinceVersion.wallOffset;
    if (machine.appliedIndex <= this.#appliedIndex) return;
    this.#appliedIndex = machine.appliedIndex;
    this.#logTimeMs = machine.logTimeMs;
    if (machine.wallOffsetMs < this.#current.offsetMs) this.#steppedBackAtMs = machine.logTimeMs;
    if (machine.wallOffsetMs !== this.#current.offsetMs) {
      this.#current = { offsetMs: machine.wallOffsetMs, untilMs: 0 };
      this.#history.push(this.#current);
    }
    this.#current.untilMs = machine.logTimeMs;
  }

  /** A node leads without having been told the time, so only the wall clocks can tell it how much time has passed. */
  noteFirstLeader(clocks: readonly MachineClock[], { machine, clusterClock }: Replica, realMs: number): void {
    const trueMs = WALL_START_MS + realMs;
    // The leader's log may have a step that nobody has applied.
    const isApplied = this.#history.some(({ offsetMs }) => offsetMs === clusterClock.wallOffsetMs);
    const offsetsMs = [this.#current.offsetMs, ...(isApplied ? [] : [clusterClock.wallOffsetMs])];
    const errorsMs = clocks.map(({ wallErrorMs }) => wallErrorMs).sort((a, b) => a - b);
    const [slowestMs = 0, fastestMs = 0] = [errorsMs[0], errorsMs.at(-1)];
    // With three voters or more, one clock may be fast, or provably slow because it is behind the log.
    const isOneOutvoted = machine.conf.voters.length >= 3;
    const isProvablySlow = trueMs + slowestMs - Math.min(...offsetsMs) < machine.logTimeMs - PROVABLY_SLOW_MS;
    const maySeemSlow = slowestMs - Math.max(...offsetsMs) < this.#aheadMs - WRONG_MS / 2;
    const slowMs = (isOneOutvoted && isProvablySlow ? errorsMs[1] : undefined) ?? slowestMs;
    const fastMs = (isOneOutvoted && !maySeemSlow ? errorsMs.at(-2) : undefined) ?? fastestMs;

    const recentMs = allThresholds().find(({ name }) => name === 'sessions.recentStepMs')?.value ?? 0;
    const latestMs = Math.max(this.#logTimeMs, trueMs + this.#aheadMs) + WRONG_MS;
    const recent = this.#history.filter(({ untilMs }, index) => {
      return latestMs - untilMs < recentMs && (index === 0 || !this.#hasRunVersion5);
    });
    const returnMs = Math.max(...recent.map(({ offsetMs }) => offsetMs), Math.min(...offsetsMs));
    this.#mostMs = Math.max(this.#mostMs, fastMs - returnMs);

    // The price: after a recent step back, real downtime may be forgiven, up to the size of the step.
    const mayForgive = !isApplied || this.#hasRunVersion5 || this.#logTimeMs - this.#steppedBackAtMs < recentMs;
    const highestMs = Math.max(...offsetsMs, ...(mayForgive ? this.#history.map(({ offsetMs }) => offsetMs) : []));
    this.#leastMs = Math.min(this.#leastMs, Math.max(slowMs - highestMs, this.#logTimeMs - trueMs));
  }
}

/** Must come true after the faults: no majority of the voters has its clocks on one side of any node's cluster time. */
export function followsClocks(nodes: readonly { readonly clock: MachineClock; readonly replica: Replica }[]): boolean {
  const voters = nodes.filter(({ replica }) => replica.machine.conf.voters.includes(replica.raft.id));
  return nodes.every(({ replica: { machine, clusterClock } }) => {
    const timeMs = clusterClock.nowMs() + machine.wallOffsetMs;
    const isMajority = (side: number): boolean =>
      voters.filter(({ clock }) => side * (clock.wallMs - timeMs) > WRONG_MS).length > voters.length / 2;
    return machine.version < sinceVersion.wallOffset || !(isMajority(1) || isMajority(-1));
  });
}
