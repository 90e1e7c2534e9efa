import { type MaintenancePorts, PeriodicTask } from './periodic-task.ts';

const INTERVAL_MS = 500;
const COMMAND_TIMEOUT_MS = 5_000;
/** Freeing this many pages takes a few milliseconds on every node. */
const PAGES_PER_COMMAND = 256;

/** On the leader, frees the pages of deleted and trimmed collections, one bounded command at a time. */
export class PageSweeper extends PeriodicTask {
  readonly #ports: MaintenancePorts;

  constructor(ports: MaintenancePorts) {
    super(ports.clock, INTERVAL_MS);
    this.#ports = ports;
  }

  /** The queue of pages to free is replicated, so after a failure the next sweep or the next leader continues with it. */
  protected async run(): Promise<void> {
    const { machine, commands, isLeader } = this.#ports;
    while (!this.isStopped && isLeader() && machine().hasGarbage) {
      await commands.run({ type: 'reclaim', pages: PAGES_PER_COMMAND }, { timeoutMs: COMMAND_TIMEOUT_MS });
    }
  }
}
