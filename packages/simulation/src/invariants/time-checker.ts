import { allThresholds } from '@holdfast/base';
import { sinceVersion } from '@holdfast/protocol';
import type { NodeId, Term } from '@holdfast/raft';
import type { Replica } from '@holdfast/replica';
import type { Incarnation } from '../cluster/incarnation.ts';
import { type MachineClock, WALL_START_MS } from '../cluster/machine-clock.ts';
import type { FaultKind } from '../faults/kinds.ts';
import { Violation } from './violation.ts';

/** A wall clock counts as wrong if its error exceeds this. */
const WRONG_MS = 1_000;
/** Log time, the clock by which sessions expire, runs at most this fraction faster or slower than real time. */
const SLEW_MAX = 0.1;
/** Replaces `SLEW_MAX` if a machine's clocks may run at twice their speed. */
const DRIFTING_SLEW_MAX = 1.2;
/** How early or late sessions may expire, because leaders take their time from inexact clocks or delayed messages. */
const EARLY_MS_MAX = 2 * WRONG_MS;
const LATE_MS_MAX = 5_000;
/** Extra tolerance if machines are suspended, since nodes measure a suspension only to about a second. */
const SLEEP_ERROR_MS = 2_000;

/** A recorded wall offset (wall time minus log time). It was in force at least until the log time `untilMs`. */
interface Recorded {
  readonly offsetMs: number;
  untilMs: number;
}

interface Process {
  readonly clock: MachineClock;
  readonly incarnation: Incarnation;
  readonly startedAtMs: number;
  /** The processes that had ended when this one started. */
  readonly ended: ReadonlySet<Incarnation>;
  /** The latest term in which it has led or followed, or 0. */
  term: Term;
}

/** A restart of the whole cluster, recorded when it elects its first leader. */
interface Start {
  /** When that leader's process began. */
  readonly sinceMs: number;
  readonly quorum: number;
  /** One list per voter that has run since `sinceMs`: the errors (wall clock minus true time) that it has had since then. */
  clocks: readonly (readonly number[])[];
}

interface Measurement {
  /** Log time minus true time. */
  readonly aheadMs: number;
  readonly atMs: number;
  /** The log time of the last applied entry. `steps` is the number of wall clock offsets recorded so far. */
  readonly entryMs: number;
  readonly steps: number;
  /** The restarts of the whole cluster since this measurement. */
  readonly starts: Start[];
  /** How much of a new leader's suspension since this measurement no majority of the wall clocks has confirmed. */
  unconfirmedSleepMs?: number;
}

/**
 * Checks `docs/reference/clock-rules.md` against the simulator's true time.
 *
 * Sessions and tokens expire by the leader's time. Its difference from true time may change only gradually (slewing).
 * The exception is a restart of the whole cluster, when the leader derives its time from the wall clocks. It may then
 * jump by as much as those clocks are wrong. The checker detects such restarts from which processes ran, and does not
 * rely on what nodes report.
 */
export class TimeChecker {
  readonly #processes = new Map<NodeId, Process>();
  #electedTerm: Term = 0;
  #appliedIndex = 0;
  #logTimeMs = 0;
  #current: Recorded = { offsetMs: 0, untilMs: 0 };
  readonly #history = [this.#current];
  #steppedBackAtMs = Number.NEGATIVE_INFINITY;
  /** State machine version 5 stores neither the time of a clock jump nor the previous offset, so its bounds are looser. */
  #hasRunVersion5 = false;
  #last: Measurement | undefined;
  /** The worst-case time by which a session could now expire early or late, after subtracting the allowed slewing. */
  #earlyMs = 0;
  #lateMs = 0;
  #isInDoubt = false;
  /**
   * Holds a function for the first leader after a full restart, which records the voters' wall clock errors. A clock
   * may still jump before the leader derives log time from it, so the function runs after each event until then.
   */
  readonly #clockReaders = new Map<Replica, () => void>();

  /** Whether wrong clocks at a full restart may have shifted the cluster's time, which makes expiry unpredictable. */
  get isInDoubt(): boolean {
    return this.#isInDoubt;
  }

  noteProcess(replica: Replica, clock: MachineClock, incarnation: Incarnation, realMs: number): void {
    const ended = new Set(
      [...this.#processes.values()].flatMap((other) => (other.incarnation.isAlive ? [] : other.incarnation)),
    );
    this.#processes.set(replica.raft.id, { clock, incarnation, startedAtMs: realMs, ended, term: 0 });
    if (this.#last !== undefined) return;
    // Take the baseline from the first node's state, because log time continues across a recovery from quorum loss.
    const { logTimeMs: entryMs, wallOffsetMs, stepBack } = replica.machine;
    this.#current = { offsetMs: stepBack?.fromOffsetMs ?? 0, untilMs: 0 };
    this.#history.splice(0, 1, this.#current);
    this.observe(replica);
    const aheadMs = Math.max(entryMs - WALL_START_MS - realMs, clock.wallErrorMs - wallOffsetMs);
    this.#last = { aheadMs, atMs: realMs, entryMs, steps: this.#history.length, starts: [] };
  }

  /**
   * Call when a node learns of a leader. Records a full restart if a quorum of the voters' processes never saw the
   * previous leader.
   */
  noteLeader(replica: Replica, incarnation: Incarnation): void {
    const { raft, machine } = replica;
    const own = this.#processes.get(raft.id);
    if (own?.incarnation !== incarnation) return;
    if (raft.isLeader && own.term === 0) {
      const voters = machine.conf.voters.flatMap((id) => this.#processes.get(id) ?? []);
      const present = voters.filter((voter) => !own.ended.has(voter.incarnation));
      const running = present.filter(
        (voter) => voter.incarnation.isAlive && voter.term >= Math.max(1, this.#electedTerm),
      );
      const quorum = (voters.length >> 1) + 1;
      if (present.length - running.length >= quorum || machine.version < sinceVersion.stepBack) {
        const start: Start = { sinceMs: own.startedAtMs, quorum, clocks: [] };
        const readClocks = (): void => {
          start.clocks = present.map(({ clock }) => clock.wallErrorsSince(own.startedAtMs));
          this.#isInDoubt ||= start.clocks.flat().some((errorMs) => Math.abs(errorMs) > WRONG_MS);
          if (replica.clusterClock.term >= raft.term || !raft.isLeader) this.#clockReaders.delete(replica);
        };
        this.#clockReaders.set(replica, readClocks);
        readClocks();
        this.#last?.starts.push(start);
        this.#isInDoubt ||= this.#history.length > 1;
      }
    }
    if (raft.isLeader) this.#noteUnconfirmedSleep(own.clock, machine.conf.voters);
    own.term = raft.term;
    this.#electedTerm = Math.max(this.#electedTerm, raft.term);
  }

  /** A suspension advances the cluster's time only up to the time that a majority of the voters' clocks has reached. */
  #noteUnconfirmedSleep(leader: MachineClock, voters: readonly NodeId[]): void {
    const last = this.#last;
    const errorsMs = voters.flatMap((id) => this.#processes.get(id)?.clock.wallErrorMs ?? []).sort((a, b) => b - a);
    const majorityMs = errorsMs[voters.length >> 1];
    if (last === undefined || majorityMs === undefined || voters.length === 1) return;
    const behindMs = last.aheadMs + this.#current.offsetMs - majorityMs;
    last.unconfirmedSleepMs = Math.max(
      last.unconfirmedSleepMs ?? 0,
      Math.min(behindMs, leader.sleptMsSince(last.atMs)),
    );
  }

  /** Call after every event that has reached a node. */
  noteEvent(replica: Replica): void {
    this.#clockReaders.get(replica)?.();
  }

  /** Call after a node has applied entries. */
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

  /**
   * @param timeMs a serving leader's current log time, from which it computes TTLs
   * @throws {Violation}
   */
  check(timeMs: number, realMs: number, faults: ReadonlySet<FaultKind>): void {
    const aheadMs = timeMs - WALL_START_MS - realMs;
    if (this.#last !== undefined) {
      const [leastMs, mostMs] = this.#explainedMs(this.#last, realMs);
      const gainMs = aheadMs - Math.min(Math.max(aheadMs, leastMs - (this.#last.unconfirmedSleepMs ?? 0)), mostMs);
      const slewMs = (realMs - this.#last.atMs) * (faults.has('clock-drift') ? DRIFTING_SLEW_MAX : SLEW_MAX);
      this.#earlyMs = Math.max(0, this.#earlyMs + gainMs - slewMs);
      this.#lateMs = Math.max(0, this.#lateMs - gainMs - slewMs);
    }
    this.#last = { aheadMs, atMs: realMs, entryMs: this.#logTimeMs, steps: this.#history.length, starts: [] };
    const hiddenMs = Math.max(...[...this.#processes.values()].map(({ clock }) => clock.hiddenSleepMs));
    const sleepMs = faults.has('sleep') ? SLEEP_ERROR_MS + hiddenMs : 0;
    const isEarly = this.#earlyMs > EARLY_MS_MAX + sleepMs;
    if (!isEarly && this.#lateMs <= LATE_MS_MAX + sleepMs) return;
    const error = isEarly ? `${Math.round(this.#earlyMs)} ms early` : `${Math.round(this.#lateMs)} ms late`;
    throw new Violation('sessions expire on time', `sessions end ${error}, beyond what slewing and the clocks explain`);
  }

  /** The range of log time minus true time that is allowed, given the full restarts since the last measurement. */
  #explainedMs({ aheadMs, entryMs, steps, starts }: Measurement, realMs: number): [leastMs: number, mostMs: number] {
    if (starts.length === 0) return [aheadMs, aheadMs];
    const trueMs = WALL_START_MS + realMs;
    const offsetsMs = this.#history.slice(steps - 1).map(({ offsetMs }) => offsetMs);
    const recentMs = allThresholds().find(({ name }) => name === 'sessions.recentStepMs')?.value ?? 0;
    // Suppose that the clocks recently jumped back an hour. The cluster cannot tell up to an hour of downtime from a
    // correction of that jump, so log time may omit that much downtime.
    const mayForgive = this.#hasRunVersion5 || entryMs - this.#steppedBackAtMs < recentMs;
    const highestMs = Math.max(...offsetsMs, ...(mayForgive ? this.#history.map(({ offsetMs }) => offsetMs) : []));
    let [leastMs, mostMs] = [aheadMs, aheadMs];
    for (const { sinceMs, quorum, clocks } of starts) {
      // If the clocks merely undo a recent jump, that must not count as downtime and expire sessions.
      const recent = this.#history.slice(0, steps).filter(({ untilMs }, index) => {
        return trueMs + mostMs + WRONG_MS - untilMs < recentMs && (index === 0 || !this.#hasRunVersion5);
      });
      const returnMs = Math.max(...recent.map(({ offsetMs }) => offsetMs), Math.min(...offsetsMs));
      // Upper bound: take the `quorum` clocks that are furthest ahead, and use their median. With an even count, use
      // the earlier of the two middle clocks. Use the later one if some clock is behind the last entry's time, because
      // the leader may have ignored that clock.
      const lastEntryMs = Math.min(this.#logTimeMs - WALL_START_MS - sinceMs, mostMs) + Math.max(...offsetsMs);
      const mayIgnore = Math.min(...clocks.flat()) < lastEntryMs - 0.9 * WRONG_MS;
      const fastestMs = clocks.map((errorsMs) => Math.max(...errorsMs)).sort((a, b) => b - a);
      mostMs = Math.max(mostMs, (fastestMs[(mayIgnore ? quorum - 1 : quorum) >> 1] ?? 0) - returnMs);
      // Lower bound: the slowest clock, after ignoring at most one that is behind the last entry's time.
      const dead = clocks.find(
        (errorsMs) => trueMs + Math.max(...errorsMs) - Math.min(...offsetsMs) < entryMs - WRONG_MS,
      );
      const slowMs = Math.min(...clocks.filter((errorsMs) => errorsMs !== dead || clocks.length === 1).flat());
      leastMs = Math.min(leastMs, Math.max(slowMs - highestMs, entryMs - trueMs));
    }
    return [leastMs, mostMs];
  }
}

/**
 * Whether cluster time (log time plus the wall offset) has converged, as it must after the faults end. It has not if
 * some node's cluster time is more than `WRONG_MS` ahead of a majority of the voters' wall clocks, or that far behind a
 * majority.
 */
export function followsClocks(nodes: readonly { readonly clock: MachineClock; readonly replica: Replica }[]): boolean {
  const voters = nodes.filter(({ replica }) => replica.machine.conf.voters.includes(replica.raft.id));
  return nodes.every(({ replica: { machine, clusterClock } }) => {
    const timeMs = clusterClock.nowMs() + machine.wallOffsetMs;
    const isMajority = (side: number): boolean =>
      voters.filter(({ clock }) => side * (clock.wallMs - timeMs) > WRONG_MS).length > voters.length / 2;
    return machine.version < sinceVersion.wallOffset || !(isMajority(1) || isMajority(-1));
  });
}
