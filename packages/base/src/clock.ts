/** Time as a node sees it. Everything that waits or looks at a clock gets one passed in, so that a test can own time. */
export interface Timer {
  /** Keeps `run` from being called; no effect once it was. */
  cancel(): void;
}

export interface Clock {
  /**
   * Milliseconds since some fixed moment; never goes back. For measuring and waiting. A sleep of the machine counts,
   * though no timer runs meanwhile: to who looks at it, a sleep is a pause of the process.
   */
  monotonicMs(): number;
  /** The sleep that `monotonicMs` has counted. */
  sleptMs?(): number;
  /** The sleep that `monotonicMs` has left out, because the wall clock did not confirm it. */
  unconfirmedSleepMs?(): number;
  /** Milliseconds since 1970 as this machine believes; may jump. */
  wallMs(): number;
  /** CPU time that this thread, or else this process, has used. Without it, all elapsed time counts as CPU time. */
  cpuMs?(): number;
  /** Time that the event loop has spent waiting for events. Without it, the loop counts as idle. */
  idleMs?(): number;
  /** Calls `run` once, `delayMs` from now, never before this call returned. */
  after(delayMs: number, run: () => void): Timer;
}
