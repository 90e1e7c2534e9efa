import { describe, type Failure, type Verdict } from '@holdfast/protocol';
import type { Clock } from '@holdfast/replica';

/** Load balancers ask every second or so: a write that takes longer would not be called served. */
const LOOK_MS = 1_000;

export interface ReadinessPorts {
  readonly clock: Clock;
  /** Why this node serves nobody now; undefined when it does. */
  readonly notReady: () => Failure | undefined;
  /** Why sessions are not stored now, though they may be read. */
  readonly storeRefusal: () => Failure | undefined;
  /** Resolves when an entry of this node is committed, and applied here. */
  readonly commit: (timeoutMs: number) => Promise<void>;
  readonly verdict: () => Verdict;
  /** Another node is up, and not about to be stopped. */
  readonly hasOthers: () => boolean;
}

/** Whether requests should be sent to this node: only if a write through it takes less than a second. */
export class Readiness {
  readonly #ports: ReadinessPorts;
  #drainedUntilMs: number | null = null;
  #look: { readonly untilMs: number; readonly problem: Promise<string | undefined> } | undefined;

  constructor(ports: ReadinessPorts) {
    this.#ports = ports;
  }

  /** Null: it is not drained. */
  get drainedUntilMs(): number | null {
    const untilMs = this.#drainedUntilMs;
    return untilMs !== null && this.#ports.clock.wallMs() < untilMs ? untilMs : null;
  }

  /** This node is about to be stopped. It comes back by itself if it is not. @param forMs 0: at once */
  drain(forMs: number): void {
    this.#drainedUntilMs = forMs === 0 ? null : this.#ports.clock.wallMs() + forMs;
  }

  /** It serves, is not drained and reaches a majority. Unlike `problem` it writes nothing, and full disks do not count. */
  get isInService(): boolean {
    const { notReady, hasOthers, verdict } = this.#ports;
    if (notReady() !== undefined || (this.drainedUntilMs !== null && hasOthers())) return false;
    return verdict().findings[0]?.code !== 'no-majority';
  }

  /** One line why not; undefined when it is ready. Whoever asks within a second shares one write. */
  async problem(): Promise<string | undefined> {
    const { clock, notReady, storeRefusal, hasOthers, verdict } = this.#ports;
    const failure = notReady() ?? storeRefusal();
    if (failure !== undefined) return describe(failure);
    // Where all are drained nobody would be left.
    if (this.drainedUntilMs !== null && hasOthers()) return 'this node is drained: it is about to be stopped';
    // Seen as soon as links break. An election, though, is over within a second.
    const { title, findings } = verdict();
    if (findings[0]?.code === 'no-majority') return title;
    const nowMs = clock.monotonicMs();
    if (this.#look === undefined || nowMs >= this.#look.untilMs) {
      this.#look = { untilMs: nowMs + LOOK_MS, problem: this.#write() };
    }
    return this.#look.problem;
  }

  async #write(): Promise<string | undefined> {
    const { commit, verdict } = this.#ports;
    try {
      await commit(LOOK_MS);
      return undefined;
    } catch {
      const { level, title } = verdict();
      return level === 'bad' ? title : 'a write through this node takes longer than a second';
    }
  }
}
