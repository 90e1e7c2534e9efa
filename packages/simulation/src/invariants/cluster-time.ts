import { sinceVersion } from '@holdfast/protocol';
import type { Replica } from '@holdfast/replica';
import type { MachineClock } from '../cluster/machine-clock.ts';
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

/** What the wall clocks allow a cluster to know about the time, and what it must make of them. */
export class ClusterTime {
  #appliedIndex = 0;
  /** The latest that any node has applied. */
  #wallOffsetMs = 0;
  readonly #appliedOffsets = new Set([0]);

  #first: { readonly logTimeMs: number; readonly realMs: number } | undefined;

  /** Sessions expire by the leader's clock, so that must keep pace with real time. @throws {Violation} */
  checkPace(logTimeMs: number, realMs: number, maySleep: boolean): void {
    this.#first ??= { logTimeMs, realMs };
    const elapsedMs = realMs - this.#first.realMs;
    const aheadMs = logTimeMs - this.#first.logTimeMs - elapsedMs;
    const slackMs = SLEW_MAX * elapsedMs + (maySleep ? SLEEP_ERROR_MS : 0);
    if (aheadMs <= AHEAD_MS_MAX + slackMs && -aheadMs <= BEHIND_MS_MAX + slackMs) return;
    throw new Violation(
      'sessions expire on time',
      `in ${Math.round(elapsedMs)} ms, log time has gained ${Math.round(aheadMs)} ms`,
    );
  }

  /** After every event on a node. */
  observe({ machine }: Replica): void {
    if (machine.appliedIndex <= this.#appliedIndex) return;
    this.#appliedIndex = machine.appliedIndex;
    this.#wallOffsetMs = machine.wallOffsetMs;
    this.#appliedOffsets.add(machine.wallOffsetMs);
  }

  /**
   * Whether a first leader must measure the downtime correctly. A recorded step makes no clock wrong. With three voters
   * or more, one clock may be fast, or provably slow because it is behind the log.
   */
  canTellDowntime(clocks: readonly MachineClock[], { machine, clusterClock }: Replica): boolean {
    // The leader's log has a step that nobody has applied, and the clocks may have been stepped again.
    if (!this.#appliedOffsets.has(clusterClock.wallOffsetMs)) return false;
    const offsetMs = this.#wallOffsetMs;
    const [wrong, ...others] = clocks.filter(({ wallErrorMs }) => Math.abs(wallErrorMs - offsetMs) > WRONG_MS);
    if (wrong === undefined) return true;
    if (others.length > 0 || machine.conf.voters.length < 3) return false;
    return wrong.wallErrorMs > offsetMs || wrong.wallMs - offsetMs < machine.logTimeMs - PROVABLY_SLOW_MS;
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
