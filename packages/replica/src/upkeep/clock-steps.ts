import { formatDuration, type Logger, Threshold } from '@holdfast/base';
import type { Clock, Timer } from '../time/clock.ts';
import type { ClusterClock } from '../time/cluster-clock.ts';
import type { SystemCommands } from '../writes/system-commands.ts';

const POLL_EVERY_MS = 500;
const COMMAND_TIMEOUT_MS = 5_000;
/** Delayed frames make clocks look slow, so a step must be seen in this many consecutive polls. */
const pollsMin = new Threshold('replica.clockStepPolls', 6, [1, 3]);

interface ClockStepsPorts {
  readonly clock: Clock;
  readonly clusterClock: ClusterClock;
  readonly commands: SystemCommands;
  readonly isLeader: () => boolean;
  readonly report: Logger;
}

/** On the leader: records a step of a majority of the wall clocks as a new wall offset. */
export class ClockSteps {
  readonly #ports: ClockStepsPorts;
  #timer: Timer | undefined;
  #isStopped = false;
  #polls = 0;

  constructor(ports: ClockStepsPorts) {
    this.#ports = ports;
  }

  start(): void {
    if (this.#isStopped) return;
    this.#timer = this.#ports.clock.after(POLL_EVERY_MS, () => {
      // After a failure, the next polls try again.
      const next = (): void => this.start();
      this.#poll().then(next, next);
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  async #poll(): Promise<void> {
    const { clusterClock, commands, isLeader, report } = this.#ports;
    const wallOffsetMs = isLeader() ? clusterClock.steppedWallOffsetMs() : undefined;
    this.#polls = wallOffsetMs === undefined ? 0 : this.#polls + 1;
    if (wallOffsetMs === undefined || !pollsMin.isReachedBy(this.#polls)) return;
    this.#polls = 0;
    const command = { type: 'set-wall-offset', wallOffsetMs } as const;
    const { previousMs } = await commands.run(command, { timeoutMs: COMMAND_TIMEOUT_MS });
    const stepMs = wallOffsetMs - previousMs;
    const step = `${stepMs < 0 ? 'back' : 'forward'} by ${formatDuration(1_000 * Math.round(Math.abs(stepMs) / 1_000))}`;
    const message = `the members' clocks were set ${step}: absolute times now follow them, and remaining TTLs are unchanged`;
    if (stepMs !== 0) report('warn', message, { stepMs, wallOffsetMs });
  }
}
