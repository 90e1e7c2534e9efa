import type { SessionMachine } from '@holdfast/sessions';
import type { Clock, Timer } from '../time/clock.ts';
import type { SystemCommands } from '../writes/system-commands.ts';

export interface MaintenancePorts {
  readonly clock: Clock;
  readonly machine: () => SessionMachine;
  readonly commands: SystemCommands;
  readonly isLeader: () => boolean;
}

/** Runs until it is stopped, with a pause before each run. After a failure, the next run tries again. */
export abstract class PeriodicTask {
  protected isStopped = false;
  readonly #clock: Clock;
  readonly #pauseMs: number;
  #timer: Timer | undefined;

  /** @param pauseMs 0 disables the task */
  constructor(clock: Clock, pauseMs: number) {
    this.#clock = clock;
    this.#pauseMs = pauseMs;
  }

  start(): void {
    if (this.#pauseMs <= 0 || this.isStopped) return;
    const again = (): void => this.start();
    this.#timer = this.#clock.after(this.#pauseMs, () => void this.run().then(again, again));
  }

  stop(): void {
    this.isStopped = true;
    this.#timer?.cancel();
  }

  protected abstract run(): Promise<void>;
}
