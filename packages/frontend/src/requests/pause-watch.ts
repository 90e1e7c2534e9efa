import { type Clock, Threshold, type Timer } from '@holdfast/base';
import { timeouts } from '@holdfast/protocol';

/** A gap this long between two ticks, not counting CPU time, means that the process was paused. */
const pauseMs = new Threshold('frontend.pauseMs', 350, [150, 300]);
const TICK_MS = 100;
/**
 * A tick is late after this gap, not counting CPU time. The next follows after `AFTER_LATE_TICK_MS`, once the waiting
 * input is read.
 */
const LATE_TICK_MS = 120;
const AFTER_LATE_TICK_MS = 20;
/**
 * While the node catches up after a pause, the tick interval is this share of the pause's length, up to `TICK_MS`. A
 * longer pause leaves more data in transit, which needs more time to arrive.
 */
const CATCH_UP_TICK_SHARE = 0.01;
/**
 * A catch-up (reading the input that piled up in a pause) ends after this many ticks without a backlog. The first tick
 * fires before any input is read, and each later one takes at least one event loop iteration. A connection needs three
 * iterations: one to be resumed, one to be read, and one to be found closed.
 */
const CATCH_UP_TICKS = 5;
/** Ends a catch-up even during a steady flood of connections. A busy host needs seconds to drain a full listen queue. */
const CATCH_UP_MS_MAX = 15_000;
const NEAR_TIMEOUT_MS = 150;
/** If proxies deliver this much in one tick, more of their input is probably waiting, so the catch-up continues. */
const proxyBacklogBytes = new Threshold('frontend.proxyBacklogBytes', 65_536, [16, 1_024]);

/** Whether `waitedMs` is close to the shortest supported client timeout, so the client may be disconnecting right now. */
export function isNearTimeout(waitedMs: number): boolean {
  return Math.abs(waitedMs - timeouts.shortClientMs) < NEAR_TIMEOUT_MS;
}

interface HeldWrite {
  isLate(nowMs: number): boolean;
  /** @param mustRefuse the write must fail, because its client may be about to fail over */
  resume(mustRefuse: boolean): void;
}

interface CatchUp {
  /** When the pause began, at the earliest. */
  readonly sinceMs: number;
  readonly untilMs: number;
  readonly tickMs: number;
  readonly isLong: boolean;
  quietTicks: number;
  /** Bytes received from proxies since the last tick. */
  proxyBytes: number;
}

/**
 * Detects that the process was paused, as by SIGSTOP, swapping or a suspended machine. It measures the gaps between the
 * ticks of a timer, less the time spent computing.
 *
 * During a pause, a client may send a write, time out, and close its connection. The node sees the write before it sees
 * the close. So it first catches up: it holds such writes back until it has read all waiting input.
 *
 * If some clients did give up, all held writes that were never submitted are refused. Their clients may be about to
 * give up too, and log a user out through another node. A held write would then recreate the session.
 */
export class PauseWatch {
  /** The total time for which long computations have kept the node from reading its sockets. */
  computedMs = 0;
  hasPeers = (): boolean => false;
  onCaughtUp: (() => void) | undefined;
  readonly clock: Clock;
  readonly #backlogs: (() => boolean)[] = [];
  #timer: Timer | undefined;
  #tickAtMs = 0;
  #tickCpuMs = 0;
  /**
   * When the tick timer was last set. If the last tick was late, `gapMs` is the time between the last two ticks, not
   * counting CPU time; otherwise 0.
   */
  #armed = { atMs: 0, cpuMs: 0, gapMs: 0 };
  #catchUp: CatchUp | undefined;
  #held: HeldWrite[] = [];

  constructor(clock: Clock) {
    this.clock = clock;
  }

  get isCatchingUp(): boolean {
    return this.#catchUp !== undefined;
  }

  /** The node is catching up after a pause that was, by itself, long enough for clients to time out. */
  get wasLong(): boolean {
    return this.#catchUp?.isLong === true;
  }

  /** Whether the writes held back after a pause will be refused: one client has given up, so others may fail over too. */
  get isRefusing(): boolean {
    const nowMs = this.clock.monotonicMs();
    return this.#held.some((write) => write.isLate(nowMs)) && this.hasPeers();
  }

  /** Starts as if after a pause. A process that inherits its listening socket cannot know how long requests have waited. */
  startAfterPause(): void {
    const nowMs = this.clock.monotonicMs();
    this.#mark(nowMs - timeouts.shortClientMs);
    this.#onGap(nowMs);
    this.start();
  }

  start(): void {
    const nowMs = this.clock.monotonicMs();
    const gapMs = this.#lateGapMs(nowMs);
    this.#mark(nowMs);
    this.#armed = { atMs: nowMs, cpuMs: this.#tickCpuMs, gapMs };
    const tickMs = this.#catchUp?.tickMs ?? (gapMs > 0 ? AFTER_LATE_TICK_MS : TICK_MS);
    this.#timer = this.clock.after(tickMs, () => this.#tick());
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    if (this.#catchUp !== undefined) this.#release();
  }

  /** @param hasBacklog polled during a catch-up: whether a listener still has waiting connections or input */
  waitFor(hasBacklog: () => boolean): void {
    this.#backlogs.push(hasBacklog);
  }

  /**
   * Counts the bytes received from a proxy. The catch-up continues while many arrive, because the proxy's cancellation
   * of a held write may be queued behind its other clients' writes.
   */
  onProxyInput(sizeBytes: number): void {
    if (this.#catchUp !== undefined) this.#catchUp.proxyBytes += sizeBytes;
  }

  /** How long the input that is read now may have waited because of a pause; 0 once the node has caught up. */
  delayMs(nowMs: number): number {
    // Check here too, because the code that the pause interrupted resumes before the next tick.
    if (this.#timer !== undefined && nowMs - this.#tickAtMs >= pauseMs.value) this.#onGap(nowMs);
    return this.#catchUp === undefined ? 0 : nowMs - this.#catchUp.sinceMs;
  }

  /** The length of a pause that has just ended, even one shorter than `pauseMs`; otherwise 0. */
  unreadMs(nowMs: number): number {
    return this.#armed.gapMs + this.#lateGapMs(nowMs);
  }

  #lateGapMs(nowMs: number): number {
    const gapMs = nowMs - this.#armed.atMs;
    if (this.#timer === undefined || gapMs < LATE_TICK_MS) return 0;
    const idleMs = gapMs - ((this.clock.cpuMs?.() ?? 0) - this.#armed.cpuMs);
    return idleMs < LATE_TICK_MS ? 0 : idleMs;
  }

  /** Holds a write back until the input that piled up in a pause has been read. Call only while `delayMs` is positive. */
  afterCatchUp(write: HeldWrite): void {
    this.#held.push(write);
  }

  #mark(nowMs: number): void {
    this.#tickAtMs = nowMs;
    this.#tickCpuMs = this.clock.cpuMs?.() ?? 0;
  }

  #onGap(nowMs: number): void {
    const gapMs = nowMs - this.#tickAtMs;
    const computedMs = Math.min(gapMs, (this.clock.cpuMs?.() ?? 0) - this.#tickCpuMs);
    const pausedMs = gapMs - computedMs;
    this.computedMs += computedMs;
    const isLong = pausedMs >= timeouts.shortClientMs - NEAR_TIMEOUT_MS;
    // Only a long pause restarts a running catch-up. A CPU-starved node pauses constantly, and would never finish one.
    if (pauseMs.isReachedBy(pausedMs) && (this.#catchUp === undefined || isLong)) {
      this.#catchUp = {
        sinceMs: this.#catchUp?.sinceMs ?? this.#tickAtMs,
        // Another long pause extends the deadline by its length, to leave time for reading the additional input.
        untilMs: this.#catchUp === undefined ? nowMs + CATCH_UP_MS_MAX : this.#catchUp.untilMs + pausedMs,
        tickMs: Math.min(TICK_MS, pausedMs * CATCH_UP_TICK_SHARE),
        isLong,
        quietTicks: 0,
        proxyBytes: 0,
      };
    }
    this.#mark(nowMs);
  }

  #tick(): void {
    const nowMs = this.clock.monotonicMs();
    const delayMs = this.delayMs(nowMs);
    this.start();
    const catchUp = this.#catchUp;
    if (catchUp === undefined) return;
    const backlogs = this.#backlogs.filter((hasBacklog) => hasBacklog());
    if (backlogs.length === 0 && !proxyBacklogBytes.isReachedBy(catchUp.proxyBytes)) catchUp.quietTicks += 1;
    catchUp.proxyBytes = 0;
    // The clients that have waited since the pause began may be timing out right now. Wait and see, because if one
    // gives up, the held writes must be refused.
    const isUndecided = isNearTimeout(delayMs) && this.#held.length > 0 && this.hasPeers();
    if ((catchUp.quietTicks < CATCH_UP_TICKS || isUndecided) && nowMs < catchUp.untilMs) return;
    this.#release();
    this.onCaughtUp?.();
  }

  #release(): void {
    const mustRefuse = this.isRefusing;
    this.#catchUp = undefined;
    for (const write of this.#held.splice(0)) write.resume(mustRefuse);
  }
}
