import { formatDuration, type Logger, Threshold } from '@holdfast/base';
import type { ClusterClock } from '../time/cluster-clock.ts';
import { PeriodicTask, type UpkeepPorts } from './periodic-task.ts';

const POLL_EVERY_MS = 500;
const COMMAND_TIMEOUT_MS = 5_000;
/** Delayed frames make clocks look slow, so a step must be seen in this many consecutive polls. */
const pollsMin = new Threshold('replica.clockStepPolls', 6, [1, 3]);

interface ClockStepsPorts extends Omit<UpkeepPorts, 'machine'> {
  readonly clusterClock: ClusterClock;
  readonly report: Logger;
}

/** On the leader: records a step of a majority of the wall clocks as a new wall offset. */
export class ClockSteps extends PeriodicTask {
  readonly #ports: ClockStepsPorts;
  #polls = 0;

  constructor(ports: ClockStepsPorts) {
    super(ports.clock, POLL_EVERY_MS);
    this.#ports = ports;
  }

  protected async run(): Promise<void> {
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
