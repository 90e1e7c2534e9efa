/** Code that tests run in simulated time must wait and read the time through a `Clock`. */
export interface Timer {
  /** Has no effect once the timer has fired. */
  cancel(): void;
}

export interface Clock {
  /**
   * Milliseconds since an arbitrary origin; never decreases. It includes machine sleep, during which no timer runs, so
   * a sleep appears as a process pause.
   */
  monotonicMs(): number;
  /** The total time of machine sleep (suspend) that `monotonicMs` includes. */
  sleptMs?(): number;
  /** Apparent machine sleep that `monotonicMs` excludes, because the system uptime jumped but the wall clock did not. */
  unconfirmedSleepMs?(): number;
  /** Milliseconds since 1970 by this machine's clock; may jump. */
  wallMs(): number;
  /**
   * This thread's CPU time, or the whole process's as a fallback. Without this method, execution time limits count all
   * elapsed time as CPU time; pause and latency detection count none.
   */
  cpuMs?(): number;
  /** The time that the event loop has spent waiting for events. If this method is absent, the loop counts as idle. */
  idleMs?(): number;
  /** Calls `run` once, `delayMs` from now, never before this call returned. */
  after(delayMs: number, run: () => void): Timer;
}
