import { type Clock, Threshold, type Timer } from '@holdfast/base';
import { failoverAfterMs } from '@holdfast/protocol';

/** Long enough for clients to give up on a node, and to write through another. */
const pauseMs = new Threshold('frontend.pauseMs', failoverAfterMs, [500, 1_500]);
const TICK_MS = 100;
/**
 * Ticks without a backlog. The first precedes all input. On a busy host, each of the others is one turn of the event loop,
 * and a connection needs a turn each to be resumed, to be read, and to be found closed.
 */
const CATCH_UP_TICKS = 5;
/** A steady flood of connections must not hold writes back for good. A busy host needs seconds for a full listen queue. */
const CATCH_UP_TICKS_MAX = 150;

interface HeldWrite {
  isLate(nowMs: number): boolean;
  /** @param mustRefuse its client may be about to fail over */
  resume(mustRefuse: boolean): void;
}

/**
 * Detects that the process was paused, as by SIGSTOP, swapping or a suspended machine. Time spent computing is no pause.
 *
 * What clients sent meanwhile waits in the sockets, ahead of the news that they have gone. So the node then catches up: it
 * reads all of that before it proposes a write for any of them. It also finds the leader first. Otherwise a write would wait
 * for that after its connection was last checked, just when its client is about to give up.
 *
 * If some clients did give up, others may be a moment from it, and could log out through a peer before their write has reached
 * the log. All waiting writes are refused then.
 */
export class PauseWatch {
  readonly #clock: Clock;
  readonly #backlogs: (() => boolean)[] = [];
  /** Counts the ticks. A busy or paused node has at most one in each turn of its event loop. */
  ticks = 0;
  /** `findLeader` settles once the node has reached the current leader, or has failed to. */
  cluster = { hasPeers: (): boolean => false, findLeader: (): Promise<void> => Promise.resolve() };
  #timer: Timer | undefined;
  #tickAtMs = 0;
  #tickCpuMs = 0;
  #catchUp: { readonly sinceMs: number; ticks: number; quietTicks: number; isProbed: boolean } | undefined;
  #caughtUpAtMs = Number.NEGATIVE_INFINITY;
  #held: HeldWrite[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isCatchingUp(): boolean {
    return this.#catchUp !== undefined;
  }

  /** Input that was read until then may have waited through a pause. */
  get caughtUpAtMs(): number {
    return this.#caughtUpAtMs;
  }

  start(nowMs = this.#clock.monotonicMs()): void {
    this.#tickAtMs = nowMs;
    this.#tickCpuMs = this.#clock.cpuMs?.() ?? 0;
    this.#timer = this.#clock.after(TICK_MS, () => this.#tick());
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    if (this.#catchUp !== undefined) this.#release();
  }

  /** @param hasBacklog polled while the node catches up: a listener is still accepting or reading what has waited */
  waitFor(hasBacklog: () => boolean): void {
    this.#backlogs.push(hasBacklog);
  }

  /** How long the input that is read now may have waited because of a pause; 0 once the node has caught up. */
  delayMs(nowMs: number): number {
    if (this.#timer === undefined) return 0;
    // The code that the pause interrupted runs before the next tick.
    if (nowMs - this.#tickAtMs >= pauseMs.value) {
      const computedMs = (this.#clock.cpuMs?.() ?? 0) - this.#tickCpuMs;
      if (pauseMs.isReachedBy(nowMs - this.#tickAtMs - computedMs))
        this.#catchUp = { sinceMs: this.#catchUp?.sinceMs ?? this.#tickAtMs, ticks: 0, quietTicks: 0, isProbed: false };
    }
    return this.#catchUp === undefined ? 0 : nowMs - this.#catchUp.sinceMs;
  }

  /** Call only while `delayMs` is positive. */
  afterCatchUp(write: HeldWrite): void {
    this.#held.push(write);
  }

  #tick(): void {
    const nowMs = this.#clock.monotonicMs();
    this.ticks += 1;
    this.delayMs(nowMs);
    this.start(nowMs);
    const catchUp = this.#catchUp;
    if (catchUp === undefined) return;
    const onProbed = (): void => {
      catchUp.isProbed = true;
    };
    if (catchUp.ticks === 0) this.cluster.findLeader().then(onProbed, onProbed);
    catchUp.ticks += 1;
    if (this.#backlogs.filter((hasBacklog) => hasBacklog()).length === 0) catchUp.quietTicks += 1;
    if ((catchUp.isProbed && catchUp.quietTicks >= CATCH_UP_TICKS) || catchUp.ticks === CATCH_UP_TICKS_MAX)
      this.#release();
  }

  #release(): void {
    this.#catchUp = undefined;
    this.#caughtUpAtMs = this.#clock.monotonicMs();
    const mustRefuse = this.cluster.hasPeers() && this.#held.some((write) => write.isLate(this.#caughtUpAtMs));
    for (const write of this.#held.splice(0)) write.resume(mustRefuse);
  }
}
