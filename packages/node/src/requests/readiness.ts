import type { Probe } from '@holdfast/http';
import { describe, type Failure, responseTo, type Verdict } from '@holdfast/protocol';
import type { Health } from '@holdfast/redis';
import type { Clock, Replica } from '@holdfast/replica';

/** A probe's timeout, and how long its result is reused. Load balancers poll about once a second. */
const PROBE_MS = 1_000;
/**
 * How long a drained node keeps its Redis connections, so that applications can finish sequences such as lock, write,
 * unlock.
 */
const DRAIN_GRACE_MS = 5_000;

export interface ReadinessPorts {
  readonly clock: Clock;
  /** Why this node refuses requests; undefined if it accepts them. */
  readonly notReady: () => Failure | undefined;
  /** Why writes that add data are refused now, although reads may work. */
  readonly storeRefusal: () => Failure | undefined;
  /** Resolves when an entry that this node proposed is committed and applied locally. */
  readonly commit: (timeoutMs: number) => Promise<void>;
  /** Resolves when this node has answered a linearizable read. */
  readonly read: (timeoutMs: number) => Promise<void>;
  readonly hasQuorum: () => boolean;
  readonly isVoter: () => boolean;
  readonly verdict: () => Verdict;
  /** Another node is up, and not about to be stopped. */
  readonly hasOthers: () => boolean;
}

/**
 * Resolves once this node has applied every entry that is committed now. It reads no key, because under a lease that
 * would wait only for the writes of that key. It needs no log entry, so it does not depend on free disk space.
 */
export async function readThrough({ requests }: Pick<Replica, 'requests'>, timeoutMs: number): Promise<void> {
  await responseTo((target) => requests.submitQuery({ type: 'time' }, timeoutMs, target, 0));
}

/** Decides whether this node should get requests. Among other conditions, a test request must succeed within a second. */
export class Readiness {
  readonly #ports: ReadinessPorts;
  /** The end of the drain by both clocks, because the wall clock can be set back, and the other stops during a suspend. */
  #drainEnd: { readonly wallMs: number; readonly monotonicMs: number } | undefined;
  #graceUntilMs = 0;
  readonly #recent = new Map<Probe, { readonly untilMs: number; readonly problem: Promise<string | undefined> }>();

  constructor(ports: ReadinessPorts) {
    this.#ports = ports;
  }

  get drainedUntilMs(): number | null {
    const [end, { clock }] = [this.#drainEnd, this.#ports];
    return end !== undefined && clock.wallMs() < end.wallMs && clock.monotonicMs() < end.monotonicMs
      ? end.wallMs
      : null;
  }

  /** What remains of `DRAIN_GRACE_MS`. Undefined unless `health` is `draining`. */
  get drainGraceMs(): number | undefined {
    return this.health === 'draining' ? Math.max(0, this.#graceUntilMs - this.#ports.clock.monotonicMs()) : undefined;
  }

  /** Takes this node out of load balancing before a shutdown. The drain expires after `forMs`; 0 ends it now. */
  drain(forMs: number): void {
    const { clock } = this.#ports;
    if (this.drainedUntilMs === null) this.#graceUntilMs = clock.monotonicMs() + DRAIN_GRACE_MS;
    this.#drainEnd = { wallMs: clock.wallMs() + forMs, monotonicMs: clock.monotonicMs() + forMs };
  }

  /** Unlike `problem()`, this sends no test request, so it never waits for an election. It ignores full disks. */
  get health(): Health {
    const { notReady, hasQuorum, hasOthers } = this.#ports;
    if (notReady() !== undefined) return 'not_ready';
    if (!hasQuorum()) return 'no_quorum';
    return this.drainedUntilMs !== null && hasOthers() ? 'draining' : 'ready';
  }

  /** Why the node is not ready, or undefined. Callers within one second share a probe. */
  async problem(probe: Probe = 'write', mustVote = false): Promise<string | undefined> {
    const { clock, notReady, storeRefusal, isVoter, hasOthers, verdict } = this.#ports;
    const failure = notReady() ?? (probe === 'write' ? storeRefusal() : undefined);
    if (failure !== undefined) return describe(failure);
    if (mustVote && !isVoter()) return 'this node is not a voter';
    // A drain is ignored if no other node could take the requests.
    if (this.drainedUntilMs !== null && hasOthers()) return 'this node is drained in preparation for shutdown';
    // Skip the test request if a majority is unreachable, since it cannot succeed. During a normal election it is still
    // sent, because the election should end within the request's one-second timeout.
    const { title, findings } = verdict();
    if (findings[0]?.code === 'no-majority') return title;
    const nowMs = clock.monotonicMs();
    const recent = this.#recent.get(probe);
    if (recent !== undefined && nowMs < recent.untilMs) return recent.problem;
    const problem = this.#run(probe);
    this.#recent.set(probe, { untilMs: nowMs + PROBE_MS, problem });
    return problem;
  }

  async #run(probe: Probe): Promise<string | undefined> {
    const { commit, read, verdict } = this.#ports;
    try {
      await (probe === 'write' ? commit : read)(PROBE_MS);
      return undefined;
    } catch {
      const { level, title } = verdict();
      return level === 'bad' ? title : `a ${probe} through this node took longer than one second`;
    }
  }
}
